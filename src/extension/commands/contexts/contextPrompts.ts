import { ThemeIcon } from 'vscode';
import { BackupError, isBackupError, type Deployment, type StreamInfo, type StreamListing } from '../../../engine';
import { formatBytes, escapeInvisible } from '../../../engine/helpers';
import type { ContextAccess, KnownContext } from '../../services/runs/contextAccess';
import { countOf, joinWithDots } from '../../ui/format';
import { t } from '../../ui/l10n';
import { withWaitingIndicator } from '../../ui/progress';
import { hasOnlyChoice, pickIfSeveral, pickMany, pickOne, promptForText, type Choice } from '../../ui/questions/ask';
import type { ContextConnectionPrompts } from './contextConnection';

/** Prompts for the contexts and streams that the tree selection does not specify. */
export class ContextPrompts {
  constructor(
    private readonly access: ContextAccess,
    private readonly connection: Pick<ContextConnectionPrompts, 'allowPrograms'>,
  ) {}

  /**
   * Chooses a context to connect to, like {@link context}, and also asks for consent to run its credential programs.
   */
  async chooseContextToConnect(...args: Parameters<ContextPrompts['context']>): Promise<string | undefined> {
    const context = await this.context(...args);
    if (context === undefined || !(await this.connection.allowPrograms(context))) return undefined;
    return context;
  }

  /**
   * Returns the context of the selected tree items, or prompts the user for one.
   *
   * @param preselected Name of the context to preselect in the quick pick. If there is no such context, the first item
   * (the default context) is preselected.
   */
  async context(
    selectedContext: string | undefined,
    title: string,
    prompt = t('Which context?'),
    preselected?: string,
  ): Promise<string | undefined> {
    if (selectedContext !== undefined) return selectedContext;
    return await pickIfSeveral(title, prompt, await this.listChoices(), preselected);
  }

  /**
   * Prompts for a context to connect to even if there is only one, because it may not be the intended one.
   *
   * @param isLikely Selects the contexts that are listed first.
   */
  async chooseExplicitly(
    title: string,
    prompt: string,
    isLikely: (context: string) => boolean,
  ): Promise<string | undefined> {
    const choices = await this.listChoices();
    choices.sort((a, b) => Number(isLikely(b.value)) - Number(isLikely(a.value)));
    const context = await pickOne(title, prompt, choices);
    return context === undefined ? undefined : await this.chooseContextToConnect(context, title);
  }

  /** Prompts for the context of a cluster's system account, and lists the likely ones first. */
  async chooseSystemContext(context: string, title: string): Promise<string | undefined> {
    const known = await this.access.listKnownContexts();
    const servers = known.find(({ name }) => name === context)?.address?.split(/,\s*/) ?? [];
    const likelihoodOf = (name: string) => {
      const { address } = known.find((each) => each.name === name) ?? {};
      const sharesServer = address?.split(/,\s*/).some((url) => servers.includes(url)) ?? false;
      return name === context ? -1 : 2 * Number(sharesServer) + Number(/sys/i.test(name));
    };
    const choices = buildContextChoices(known).sort((a, b) => likelihoodOf(b.value) - likelihoodOf(a.value));
    const system = await pickIfSeveral(title, t('Which context?'), choices);
    return system === undefined ? undefined : await this.chooseContextToConnect(system, title);
  }

  /** Returns a quick pick item for each context. */
  async listChoices(): Promise<Choice<string>[]> {
    return buildContextChoices(await this.access.listKnownContexts());
  }

  /** Returns a context other than `context` that appears usable, preferring the default context. */
  async findOtherContext(context: string): Promise<string | undefined> {
    const others = (await this.access.listKnownContexts()).filter((each) => each.name !== context && isUsable(each));
    return (others.find(({ isSelected }) => isSelected) ?? others[0])?.name;
  }

  /** Prompts for one or more contexts. Returns undefined if the user cancels. */
  async chooseContexts(title: string): Promise<string[] | undefined> {
    const choices = await this.listChoices();
    if (hasOnlyChoice(choices)) return choices.map(({ value }) => value);
    const multipleContextsChoice = { label: t('Several contexts…'), value: '' };
    const picked = await pickOne(title, t('Which context?'), [...choices, multipleContextsChoice]);
    if (picked === multipleContextsChoice.value) return await pickMany(title, t('Which contexts?'), choices);
    return picked === undefined ? undefined : [picked];
  }

  /** Returns whether a context is known to have a standalone server. A cluster without a leader may not respond. */
  async isStandalone(context: string): Promise<boolean> {
    const isClustered = this.access.isClustered(context).catch(() => true);
    return !(await withWaitingIndicator(t('Connecting to {0}', context), isClustered));
  }

  /** Returns the highest replica count that the cluster appears to have servers for, if that is known and below `wanted`. */
  async findMaxReplicas(context: string, wanted: number): Promise<number | undefined> {
    const title = t('Reading the streams of {0}', context);
    return await withWaitingIndicator(title, this.access.findMaxReplicas(context, wanted));
  }

  /** Returns the server or cluster that a context leads to, or undefined if it does not respond. */
  async identifyDeployment(context: string): Promise<Deployment | undefined> {
    return await this.access.identifyDeployment(context).catch(() => undefined);
  }

  /**
   * Lists all streams of a context.
   *
   * @throws BackupError if the server is unreachable.
   */
  async listStreams(context: string): Promise<StreamInfo[]> {
    return (await this.readStreamListing(context)).streams;
  }

  /** Lists all streams of a context, including the names of streams for which no server responds. */
  async readStreamListing(context: string): Promise<StreamListing> {
    // Show a waiting indicator, because a cluster with a lost stream takes several seconds to respond.
    return await withWaitingIndicator(t('Reading the streams of {0}', context), this.access.readStreamListing(context));
  }

  /** Returns the only stream of a context, or prompts for one. Returns undefined if the user cancels. */
  async chooseStream(context: string, title: string): Promise<string | undefined> {
    const names = (await this.listStreams(context)).map(({ config }) => config.name);
    const choices = names.map((name) => ({ label: escapeInvisible(name), value: name }));
    return await pickIfSeveral(title, t('Which stream?'), choices);
  }

  /**
   * Prompts for one or more streams of a context, or for one name if the user may not list them. Returns undefined if
   * the user cancels or picks none.
   */
  async streams(context: string, title: string): Promise<string[] | undefined> {
    const choices = this.access.listStreams(context).then((streams) => streams.map(buildStreamChoice));
    try {
      return await pickMany(title, t('Which streams?'), choices);
    } catch (error) {
      if (!isBackupError(error) || error.code !== 'permissionDenied') throw error;
      return await promptForStreamName(title);
    }
  }
}

async function promptForStreamName(title: string): Promise<string[] | undefined> {
  const entered = await promptForText(title, {
    prompt: t('This user may not list streams. Enter the name of the stream.'),
    validate: (text) => (text.trim() === '' ? t('Enter a stream name.') : undefined),
  });
  return entered === undefined ? undefined : [entered.trim()];
}

function buildStreamChoice({ config, state }: StreamInfo): Choice<string> {
  const memorySuffix = config.storage === 'memory' ? `, ${t('in memory')}` : '';
  const description = `${countOf(state.messages, 'message')}, ${formatBytes(state.bytes)}${memorySuffix}`;
  return { label: escapeInvisible(config.name), description, value: config.name };
}

/**
 * Builds the quick pick items for choosing a context. The selected context comes first regardless of its state, because
 * Enter picks the first item. Other contexts that appear unusable come last.
 *
 * @throws BackupError `contextNotFound` if there are no contexts.
 */
function buildContextChoices(knownContexts: readonly KnownContext[]): Choice<string>[] {
  if (knownContexts.length === 0) {
    throw new BackupError('contextNotFound', t('There are no contexts yet. Add a context, then try again.'));
  }
  const rank = (context: KnownContext) => (context.isSelected ? 0 : isUsable(context) ? 1 : 2);
  return knownContexts.toSorted((a, b) => rank(a) - rank(b)).map(buildContextChoice);
}

function buildContextChoice(context: KnownContext): Choice<string> {
  const { name, isSelected, address, connection, protection } = context;
  const unusableReason = unusableReasonOf(context);
  const protectionLabel = { none: '', protected: t('protected'), readOnly: t('read-only') }[protection];
  const state = unusableReason ?? (connection === 'connected' ? t('connected') : '');
  return {
    label: name,
    description: joinWithDots(isSelected ? t('selected') : '', protectionLabel, state, address),
    iconPath: new ThemeIcon(unusableReason !== undefined ? 'warning' : protection === 'none' ? 'plug' : 'lock'),
    value: name,
  };
}

function isUsable(context: KnownContext): boolean {
  return unusableReasonOf(context) === undefined;
}

/** Returns the reason why a context cannot be used, based on its last known state. */
function unusableReasonOf({ address, connection }: KnownContext): string | undefined {
  if (address === undefined) return t('damaged file');
  if (connection === 'failed') return t('not connected');
  return connection === 'disconnected' ? t('connection lost') : undefined;
}
