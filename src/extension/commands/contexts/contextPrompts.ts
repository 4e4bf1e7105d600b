import { formatBytes, visible, type StreamInfo, type StreamListing } from '../../../engine';
import type { ContextAccess } from '../../services/runs/contextAccess';
import { pickMany, pickOne, type Choice } from '../../ui/questions/ask';
import { countOf } from '../../ui/format';
import { t } from '../../ui/l10n';
import { withWaiting } from '../../ui/progress';
import { contextChoices, isUsable } from './contextChoices';
import type { ContextConnection } from './contextConnection';

/** Asks for what a selection in a tree does not already say. */
export class ContextPrompts {
  constructor(
    private readonly access: ContextAccess,
    private readonly connection: Pick<ContextConnection, 'allowPrograms'>,
  ) {}

  /** Like {@link context}, for one that will be connected to: asks also for the programs that this may run. */
  async contextToUse(...asked: Parameters<ContextPrompts['context']>): Promise<string | undefined> {
    const context = await this.context(...asked);
    if (context === undefined || !(await this.connection.allowPrograms(context))) return undefined;
    return context;
  }

  /**
   * The context whose rows are selected, else the one a person picks.
   *
   * @param likely the one that Enter takes, if there is one of that name; else it is the first, which is the selected one
   */
  async context(
    known: string | undefined,
    title: string,
    prompt = t('Which context?'),
    likely?: string,
  ): Promise<string | undefined> {
    if (known !== undefined) return known;
    const choices = contextChoices(await this.access.known());
    return choices.length === 1 ? choices[0]?.value : await pickOne(title, prompt, choices, likely);
  }

  /** Another context that can be used, as it looks: the selected one if that is one. */
  async another(context: string): Promise<string | undefined> {
    const others = (await this.access.known()).filter((each) => each.name !== context && isUsable(each));
    return (others.find(({ isSelected }) => isSelected) ?? others[0])?.name;
  }

  /** One context that a person picks, or several; undefined where they gave up. */
  async oneOrSeveral(title: string): Promise<string[] | undefined> {
    const choices = contextChoices(await this.access.known());
    if (choices.length === 1) return choices.map(({ value }) => value);
    const several = { label: t('Several contexts…'), value: '' };
    const picked = await pickOne(title, t('Which context?'), [...choices, several]);
    if (picked === several.value) return await pickMany(title, t('Which contexts?'), choices);
    return picked === undefined ? undefined : [picked];
  }

  /** All streams of a context. @throws BackupError why the server cannot be reached */
  async listStreams(context: string): Promise<StreamInfo[]> {
    return (await this.listAll(context)).streams;
  }

  /** The same, with the names of those that no server answers for. */
  async listAll(context: string): Promise<StreamListing> {
    // A cluster with a stream that is lost takes seconds to answer.
    return await withWaiting(t('Reading the streams of {0}', context), this.access.listAll(context));
  }

  /** One or more streams of a context; undefined if the person gave up or picked none. */
  async streams(context: string, title: string): Promise<string[] | undefined> {
    const choices = this.access.listStreams(context).then((streams) => streams.map(choiceOf));
    return await pickMany(title, t('Which streams?'), choices);
  }
}

function choiceOf({ config, state }: StreamInfo): Choice<string> {
  const memory = config.storage === 'memory' ? `, ${t('in memory')}` : '';
  const description = `${countOf(state.messages, 'message')}, ${formatBytes(state.bytes)}${memory}`;
  return { label: visible(config.name), description, value: config.name };
}
