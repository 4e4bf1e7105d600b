import { basename } from 'node:path';
import { workspace } from 'vscode';
import {
  assessRestore,
  isOnlyMerged,
  mayRemoveMessages,
  collectSteps,
  findEntryDeletion,
  compareWithBackedUpServer,
  needsConfirmation,
  openBackup,
  readLiveAccount,
  restoredNamesOf,
  sortBySeverity,
  type Finding,
  type JsonObject,
  type NextStep,
  type PlannedStream,
  type RestorePlan,
  type RestoreRequest,
  type RestoreResult,
  type RunStep,
  type ServerComparison,
} from '../../../engine';
import { escapeInvisible } from '../../../engine/helpers';
import type { Services } from '../../createServices';
import type { WritePermit } from '../../services/contexts/contextGuard';
import { isDisposableContext } from '../../services/disposableContexts';
import { joinFirstStreams, joinNames, joinWithAnd } from '../../ui/format';
import { t } from '../../ui/l10n';
import { createStepActions } from '../../ui/notify';
import { withWaitingIndicator } from '../../ui/progress';
import { showModal } from '../../ui/questions/dialogs';
import type { ContextPrompts } from '../contexts/contextPrompts';
import type { Confirmation, WritePrompts } from '../contexts/writePrompts';
import { getSingleContext, type Selection } from '../options/selection';
import type { ConfigurationPrompts } from '../plan/configurationPrompts';
import { chooseRestoreSources, listGaps, readStepSources } from './chooseSources';
import { confirmAssumedLost } from './confirmAssumedLost';
import { describeLateEffects } from './describeLateEffects';
import type { RestoreSource } from './restoreSource';
import type { ReviewOptions, ReviewScreen } from './review/reviewScreen';
import { copyDeleteCommands } from './review/copyDeleteCommands';
import { summarizeRestore } from './summarizeRestore';

/** Maximum number of streams that a sentence of the confirmation names. */
const maxNames = 3;

/** The data that a server still lacks after a repair, and the alternatives to that repair. */
export interface Remainder {
  findings: Finding[];
  steps: NextStep[];
}

export interface RestoreOptions extends ReviewOptions {
  /** Starts the command again. It is offered after a rollback. */
  retry?: () => Promise<void>;
  /** Prompts before the other confirmations. Resolves to false if the user declines. */
  confirmFirst?: (plan: RestorePlan) => Promise<boolean>;
  /** Returns the losses that the latest repair plan has found. */
  listUnrecordedLosses?: () => RestoreRequest['unrecordedLosses'];
  /** Checks the server before the result is reported. It must not throw. */
  findRemainder?: (result: RestoreResult) => Promise<Remainder>;
}

/** Prompts the user before a restore, shows the review screen, and reports the result. */
export class RestorePrompts {
  constructor(
    private readonly services: Pick<
      Services,
      'transfers' | 'backupSets' | 'pages' | 'notifier' | 'access' | 'connections' | 'operations' | 'runningRestores'
    >,
    private readonly contexts: ContextPrompts,
    private readonly screen: ReviewScreen,
    private readonly configurations: ConfigurationPrompts,
    private readonly writes: WritePrompts,
  ) {}

  async restore(selection: Selection): Promise<void> {
    const selected = getSingleContext(selection);
    if (selected !== undefined) this.writes.assertWritable(selected);
    if (selected !== undefined && selection.runSteps !== undefined) {
      const { runSteps: steps, runWarnings: warnings = [] } = selection;
      return void (await this.restoreInto(selected, await readStepSources(steps), { steps, warnings }));
    }
    const sources = await chooseRestoreSources(selection, this.services.backupSets);
    if (sources === undefined) return;
    const title = t('Restore from {0}', joinWithAnd(sources.map(({ name }) => name)));
    // Do not suggest the manifest's context in an untrusted workspace, because a third party may have written the
    // manifest.
    const sets = workspace.isTrusted
      ? await Promise.all(
          sources.map(async ({ backup, source }) => (await openBackup(backup ?? source).identify()).set),
        )
      : [];
    const suggestedContext = sets[0]?.context;
    const isOwnBackup = sets.every((set) => set?.context === suggestedContext);
    const disposable = isOwnBackup && (await this.isFreelyReplaced(suggestedContext)) ? suggestedContext : undefined;
    const context = await this.contexts.chooseContextToConnect(
      // Only the rows of the Backups view have paths. They are listed under the name of their context.
      selected ?? (selection.paths.length > 0 ? disposable : undefined),
      title,
      t('Into which context?'),
      suggestedContext,
    );
    if (context === undefined) return;
    const { config, fromMirror, renameTo, keepsOutputs } = selection.step?.kind === 'restore' ? selection.step : {};
    const isReturn = context === disposable && selection.restoreAction === undefined && selection.step === undefined;
    const directories = sets.flatMap((set) => set?.path ?? []);
    const comparison = isReturn ? await this.compareServer(context, directories) : undefined;
    await this.restoreInto(context, sources, {
      replacesAll: comparison?.looksLikeOtherServer === false,
      warnings: comparison?.contradictions ?? [],
      action: selection.restoreAction,
      gaps: listGaps(sources),
      config,
      preset: { fromMirror, ...(keepsOutputs && renameTo !== undefined && { as: renameTo }) },
      retry: () => this.restore(selection),
    });
  }

  /**
   * Shows the review screen, and runs its plan if the user confirms.
   *
   * @returns Undefined if no restore ran.
   */
  async restoreInto(
    context: string,
    sources: readonly RestoreSource[],
    options: RestoreOptions = {},
  ): Promise<RestoreResult | undefined> {
    this.writes.assertWritable(context);
    return await this.screen.show({
      ...options,
      context,
      sources,
      // A configuration plan has its own confirmations.
      confirm: async ({ plan }) => {
        if (plan === undefined) return null;
        if ((await options.confirmFirst?.(plan)) === false) return undefined;
        return await this.confirm(context, plan, options.repair !== undefined);
      },
      run: async ({ plan, updates, sourceNames }, permit) => {
        if (options.steps !== undefined) await this.forgetSkipped(context, options.steps, plan);
        const result = plan && permit ? await this.run(permit, plan, sourceNames, options) : undefined;
        if (result !== undefined && assessRestore(context, result).status === 'cancelled') return result;
        for (const [source, rows] of Map.groupBy(updates, ({ from }) => from.source)) {
          const streams = rows.map(({ stream }) => stream);
          await this.configurations.review({ context, source, streams });
        }
        return result;
      },
    });
  }

  /** Restores one stream under a fixed name with other fields, and replaces any existing stream of that name. */
  async restoreAs(
    context: string,
    source: RestoreSource,
    { renameTo, overrides }: { renameTo: string; overrides: { config?: JsonObject } },
    options: RestoreOptions = {},
  ): Promise<RestoreResult | undefined> {
    return await this.restoreInto(context, [source], {
      ...options,
      preset: { as: renameTo, config: overrides.config ?? {} },
    });
  }

  /**
   * Merges a safety backup into its stream, which the user has already confirmed. Opens the review instead if the plan has an
   * obstacle or a caution. Never throws.
   *
   * @returns Whether the stream now has the backup's messages.
   */
  async mergeSafetyBackup(
    permit: WritePermit,
    { stream, source }: { stream: string; source: string },
  ): Promise<boolean> {
    const { context } = permit;
    const name = basename(source);
    try {
      const request = {
        context,
        source,
        streams: [stream],
        existing: 'merge' as const,
        overrides: {},
        confirmedDeletions: [stream],
      };
      const plan = await this.services.transfers.planRestore(request);
      const result = plan.streams.every(isPlainMerge)
        ? await this.run(permit, plan, [name], {})
        : await this.restoreInto(context, [{ source, name, streams: [stream] }], { action: 'merge' });
      return result !== undefined && assessRestore(context, result).status === 'ok';
    } catch (error) {
      this.services.notifier.error(t('merging {0} into {1}', name, stream), error);
      return false;
    }
  }

  /** Removes the streams that the user has left out from the note of their interrupted restore, unless they reject publishers. */
  private async forgetSkipped(
    context: string,
    steps: readonly RunStep[],
    plan: RestorePlan | undefined,
  ): Promise<void> {
    const { operations, runningRestores } = this.services;
    const closed = operations.closedStreamsOf(context);
    const chosen = new Set(plan?.streams.flatMap(({ action, name }) => (action === 'skip' ? [] : name)));
    const skipped = steps.flatMap(restoredNamesOf).filter((name) => !chosen.has(name) && !closed.has(name));
    await runningRestores.removeStreams(context, skipped);
  }

  /** Returns whether a context exists, is disposable and is not protected. */
  private async isFreelyReplaced(context: string | undefined): Promise<boolean> {
    if (context === undefined || !isDisposableContext(context)) return false;
    const known = await this.services.access.listKnownContexts();
    return known.some(({ name, protection }) => name === context && protection === 'none');
  }

  /** Compares a context's server with that of the sets. Returns undefined if the server or the sets cannot be read. */
  private async compareServer(context: string, directories: readonly string[]): Promise<ServerComparison | undefined> {
    const check = async () => {
      const live = await this.services.connections.use(context, readLiveAccount);
      const { catalog } = await this.services.backupSets.readCatalog(context);
      return await compareWithBackedUpServer(catalog, live, directories);
    };
    return await withWaitingIndicator(
      t('Reading the streams of {0}', context),
      check().catch(() => undefined),
    );
  }

  /** Prompts for everything that a plan needs confirmed. Returns undefined if the user declines. */
  private async confirm(
    context: string,
    { streams, nameChange }: RestorePlan,
    isRepair: boolean,
  ): Promise<WritePermit | undefined> {
    if (!(await confirmAssumedLost(context, listAssumedLostStreams(streams)))) return undefined;
    const confirmed = streams.filter(isRepair ? mayRemoveMessages : needsConfirmation);
    const lateEffects = await withWaitingIndicator(
      t('Reading the streams of {0}', context),
      describeLateEffects(this.services.access, context, confirmed),
    );
    const effects = [...lateEffects, ...describeEffects(confirmed)];
    const requestPermit = (title: string, confirmation?: Confirmation) =>
      this.writes.requestPermit(context, title, confirmation, nameChange && escapeInvisible(nameChange));
    if (isRepair) return await requestPermit(t('Restore lost streams'), { effects });
    if (confirmed.length === 0) return await requestPermit(t('Restore streams'));
    const mergeTitle = confirmed.every(isOnlyMerged) ? t('Merge streams') : t('Merge and replace streams');
    return await requestPermit(confirmed.some(isOnlyMerged) ? mergeTitle : t('Replace streams'), {
      effects,
      stream: confirmed.length === 1 ? confirmed[0]?.name : undefined,
    });
  }

  private async run(
    permit: WritePermit,
    plan: RestorePlan,
    sourceNames: readonly string[],
    options: RestoreOptions,
  ): Promise<RestoreResult> {
    const { context } = permit;
    const confirmedDeletions = listStreamsToConfirm(plan.streams);
    // The plan already contains the effects of each stream's options.
    const request = { context, source: plan.source, existing: 'fail' as const, overrides: {}, confirmedDeletions };
    const result = await this.services.transfers.restore(
      permit,
      {
        ...request,
        assumeLost: confirmedDeletions,
        confirmDamaged: confirmDamagedReplacement,
        unrecordedLosses: options.listUnrecordedLosses?.(),
      },
      plan,
    );
    await this.reportResult(context, joinNames(sourceNames), result, options);
    return result;
  }

  private async reportResult(
    context: string,
    from: string,
    result: RestoreResult,
    { gaps = [], retry, findRemainder }: RestoreOptions,
  ): Promise<void> {
    const { findings = [], steps = [] } = (await findRemainder?.(result)) ?? {};
    const restored = result.streams.filter((stream) => stream.outcome === 'restored');
    const withGaps = { ...result, gaps: [...gaps] };
    const page = restored.length === 0 ? undefined : this.services.pages.open(context, from, withGaps);
    const summary = summarizeRestore(context, withGaps, (path) => workspace.asRelativePath(path), findings);
    const failed = result.streams.filter(({ error }) => error !== undefined);
    const canRetry = retry !== undefined && failed.some(({ replaced }) => replaced?.now === 'putBack');
    const deletions = collectSteps(result.streams.flatMap(({ advice = [] }) => advice)).filter(findEntryDeletion);
    this.services.notifier.report(
      summary,
      ...createStepActions([...failed, ...sortBySeverity(findings), ...result.streams, { steps }], context),
      ...(deletions.length > 0
        ? [{ title: t('Copy Delete Commands'), run: () => copyDeleteCommands(deletions, context) }]
        : []),
      ...(canRetry ? [{ title: t('Try Again'), run: retry }] : []),
    );
    // The outcome of the restore has already been reported, even if the result document fails to open.
    await page?.catch((error: unknown) => this.services.notifier.error(t('showing the result of a restore'), error));
  }
}

/** Returns whether a merge has only the effects that the plan of an undo states. */
function isPlainMerge({ merge, warnings }: PlannedStream): boolean {
  const stated = ['detail', 'pause', 'deletedReturn'];
  return merge !== undefined && warnings.every((each) => typeof each !== 'string' && stated.includes(each.kind));
}

function listStreamsToConfirm(streams: readonly PlannedStream[]): string[] {
  return streams.filter(needsConfirmation).map(({ name }) => name);
}

/** Returns the names of the streams that would be deleted without a backup, because they do not respond. */
function listAssumedLostStreams(streams: readonly PlannedStream[]): string[] {
  return streams.flatMap(({ name, lossEvidence }) => (lossEvidence === undefined ? [] : name));
}

/** Returns the sentences of the prompt that confirms replaces and merges. */
function describeEffects(streams: readonly PlannedStream[]): string[] {
  const replaced = streams.filter((each) => !isOnlyMerged(each));
  const lacksSafetyBackup = ({ unanswered, emptyOriginal }: PlannedStream) =>
    unanswered === true || emptyOriginal !== undefined;
  const about = (group: readonly PlannedStream[], describe: (names: string) => string) =>
    group.length === 0
      ? []
      : describe(
          joinFirstStreams(
            group.map(({ name }) => name),
            maxNames,
          ),
        );
  return [
    about(replaced.filter(lacksSafetyBackup), (names) =>
      t('{0} will be deleted without a backup and replaced.', names),
    ),
    about(
      replaced.filter((each) => !lacksSafetyBackup(each)),
      (names) => t('{0} will be deleted and replaced.', names),
    ),
    about(streams.filter(isOnlyMerged), (names) =>
      t('{0} will be paused, backed up and recreated with the merged messages.', names),
    ),
  ].flat();
}

/** Prompts the user whether to replace a stream whose safety backup failed. `copy` is the folder of its unverified copy. */
async function confirmDamagedReplacement(stream: string, copy: string): Promise<boolean> {
  const button = t('Replace Without Safety Backup');
  const text = t(
    'The safety backup of {0} failed, because the stream may be damaged on the server. Replace it anyway?',
    escapeInvisible(stream),
  );
  const detail = t(
    "The backup that you are restoring is intact. What the server sent of the existing stream is kept in {0}, but it is unverified and may lack messages, so the replacement cannot be rolled back. If you need the newer messages, copy the server's data directory before you continue.",
    copy,
  );
  return (await showModal('warning', text, detail, button)) === button;
}
