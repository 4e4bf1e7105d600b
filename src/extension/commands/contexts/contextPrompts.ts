import type { StreamInfo, StreamListing } from '../../../engine';
import { formatBytes, escapeInvisible } from '../../../engine/helpers';
import type { ContextAccess } from '../../services/runs/contextAccess';
import { pickMany, pickOne, type Choice } from '../../ui/questions/ask';
import { countOf } from '../../ui/format';
import { t } from '../../ui/l10n';
import { withWaiting } from '../../ui/progress';
import { contextChoices, isUsable } from './contextChoices';
import type { ContextConnection } from './contextConnection';

/** Prompts for the contexts and streams that the tree selection does not specify. */
export class ContextPrompts {
  constructor(
    private readonly access: ContextAccess,
    private readonly connection: Pick<ContextConnection, 'allowPrograms'>,
  ) {}

  /**
   * Chooses a context to connect to, like {@link context}, and also asks for consent to run its credential programs.
   */
  async contextToUse(...args: Parameters<ContextPrompts['context']>): Promise<string | undefined> {
    const context = await this.context(...args);
    if (context === undefined || !(await this.connection.allowPrograms(context))) return undefined;
    return context;
  }

  /**
   * Returns the context of the selected tree items, or prompts the user for one.
   *
   * @param preselected Name of the context to preselect. If there is no such context, the first item, which is the selected
   * context, is preselected.
   */
  async context(
    known: string | undefined,
    title: string,
    prompt = t('Which context?'),
    preselected?: string,
  ): Promise<string | undefined> {
    if (known !== undefined) return known;
    const choices = contextChoices(await this.access.known());
    return choices.length === 1 ? choices[0]?.value : await pickOne(title, prompt, choices, preselected);
  }

  /** Returns a different context that appears usable, preferring the selected context. */
  async findOtherContext(context: string): Promise<string | undefined> {
    const others = (await this.access.known()).filter((each) => each.name !== context && isUsable(each));
    return (others.find(({ isSelected }) => isSelected) ?? others[0])?.name;
  }

  /** Prompts for one or more contexts. Returns undefined if the user cancels. */
  async oneOrSeveral(title: string): Promise<string[] | undefined> {
    const choices = contextChoices(await this.access.known());
    if (choices.length === 1) return choices.map(({ value }) => value);
    const several = { label: t('Several contexts…'), value: '' };
    const picked = await pickOne(title, t('Which context?'), [...choices, several]);
    if (picked === several.value) return await pickMany(title, t('Which contexts?'), choices);
    return picked === undefined ? undefined : [picked];
  }

  /**
   * Lists all streams of a context.
   *
   * @throws BackupError if the server is unreachable.
   */
  async listStreams(context: string): Promise<StreamInfo[]> {
    return (await this.listAll(context)).streams;
  }

  /** Lists all streams of a context, including the names of streams for which no server responds. */
  async listAll(context: string): Promise<StreamListing> {
    // A cluster with a lost stream takes several seconds to respond.
    return await withWaiting(t('Reading the streams of {0}', context), this.access.listAll(context));
  }

  /** Prompts for one or more streams of a context. Returns undefined if the user cancels or picks none. */
  async streams(context: string, title: string): Promise<string[] | undefined> {
    const choices = this.access.listStreams(context).then((streams) => streams.map(choiceOf));
    return await pickMany(title, t('Which streams?'), choices);
  }
}

function choiceOf({ config, state }: StreamInfo): Choice<string> {
  const memory = config.storage === 'memory' ? `, ${t('in memory')}` : '';
  const description = `${countOf(state.messages, 'message')}, ${formatBytes(state.bytes)}${memory}`;
  return { label: escapeInvisible(config.name), description, value: config.name };
}
