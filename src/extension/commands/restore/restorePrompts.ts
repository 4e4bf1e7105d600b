import { workspace } from 'vscode';
import {
  identifySource,
  type JsonObject,
  type PlannedStream,
  type RestorePlan,
  type RestoreResult,
} from '../../../engine';
import { escapeInvisible, groupBy } from '../../../engine/helpers';
import type { BackupSets } from '../../services/backups/backupSets';
import type { WritePermit } from '../../services/contexts/contextGuard';
import type { ResultPages } from '../../services/documents/resultPages';
import type { Transfers } from '../../services/runs/transfers';
import { countOf, joinNames, joinWithAnd } from '../../ui/format';
import { t } from '../../ui/l10n';
import type { Notifier } from '../../ui/notify';
import { runPromptSteps } from '../../ui/questions/ask';
import { createTypedConfirmationSteps } from '../../ui/questions/typedName';
import type { ContextPrompts } from '../contexts/contextPrompts';
import type { WritePrompts } from '../contexts/writePrompts';
import { getSingleContext, type Selection } from '../options/selection';
import type { ConfigurationPrompts } from '../plan/configurationPrompts';
import { chooseBeforeOrAfterReset } from './chooseRestorePoint';
import { chooseRestoreSources } from './chooseSources';
import { confirmAssumedLost } from './confirmAssumedLost';
import type { RestoreSource } from './restoreSource';
import type { RestorePreset } from './review/reviewRow';
import type { ReviewScreen } from './review/reviewScreen';
import { summarizeRestore } from './summarizeRestore';

/** Prompts the user before a restore, shows the review screen, and reports the result. */
export class RestorePrompts {
  constructor(
    private readonly transfers: Transfers,
    private readonly sets: BackupSets,
    private readonly contexts: ContextPrompts,
    private readonly screen: ReviewScreen,
    private readonly configurations: ConfigurationPrompts,
    private readonly writes: WritePrompts,
    private readonly pages: ResultPages,
    private readonly notifier: Notifier,
  ) {}

  async restore(selection: Selection): Promise<void> {
    const selected = getSingleContext(selection);
    if (selected !== undefined) this.writes.assertWritable(selected);
    const sources = await chooseRestoreSources(selection, this.sets);
    const [first] = sources ?? [];
    if (sources === undefined || first === undefined) return;
    const title = t('Restore from {0}', joinWithAnd(sources.map(({ name }) => name)));
    // Do not suggest the manifest's context in an untrusted workspace, because a third party may have written the
    // manifest.
    const suggestedContext = workspace.isTrusted ? (await identifySource(first.source)).set?.context : undefined;
    const context = await this.contexts.chooseContextToConnect(
      selected,
      title,
      t('Into which context?'),
      suggestedContext,
    );
    if (context === undefined) return;
    await this.restoreInto(context, sources);
  }

  /**
   * Restores the backups that the Recovery view proposes. If a stream lost its messages (a reset) and the user has not
   * accepted the loss, first prompts for the backup from before or after the reset.
   */
  async restoreProposed(context: string, proposed: RestoreSource[]): Promise<void> {
    const sources = await chooseBeforeOrAfterReset(this.sets, context, proposed);
    if (sources !== undefined) await this.restoreInto(context, sources);
  }

  /**
   * Shows the review screen, and runs its plan if the user confirms.
   *
   * @returns Undefined if no restore ran.
   */
  async restoreInto(
    context: string,
    sources: readonly RestoreSource[],
    preset: RestorePreset = {},
  ): Promise<RestoreResult | undefined> {
    this.writes.assertWritable(context);
    return await this.screen.show({
      ...{ context, sources, preset },
      // A configuration plan has its own confirmations.
      confirm: async ({ plan }) => (plan === undefined ? null : await this.confirm(context, plan)),
      run: async ({ plan, updates }, permit) => {
        const result = plan && permit ? await this.run(permit, plan, sources) : undefined;
        for (const [source, rows] of groupBy(updates, ({ from }) => from.source)) {
          const streams = rows.map(({ stream }) => stream);
          await this.configurations.review({ context, source, streams, updateStreams: true, confirmed: [] });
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
  ): Promise<RestoreResult | undefined> {
    return await this.restoreInto(context, [source], { as: renameTo, config: overrides.config ?? {} });
  }

  /** Opens the review for a stored draft. See `createEditedRestorePlanner`. */
  async restoreFrom(...args: Parameters<RestorePrompts['restoreInto']>): Promise<RestoreResult | undefined> {
    return await this.restoreInto(...args);
  }

  /** Prompts for everything that a plan needs confirmed. Returns undefined if the user declines. */
  private async confirm(context: string, { streams }: RestorePlan): Promise<WritePermit | undefined> {
    if (!(await confirmAssumedLost(context, listAssumedLostStreams(streams)))) return undefined;
    const permit = await this.writes.requestPermit(context, t('Restore streams'));
    return permit !== undefined && (await confirmStreamReplacement(context, streams)) ? permit : undefined;
  }

  private async run(permit: WritePermit, plan: RestorePlan, sources: readonly RestoreSource[]): Promise<RestoreResult> {
    const { context } = permit;
    const cleanUp = listReplacedStreams(plan.streams);
    // The plan already contains the effects of each stream's options.
    const request = { context, source: plan.source, existing: 'fail' as const, overrides: {}, cleanUp };
    const result = await this.transfers.restore(permit, { ...request, assumeLost: cleanUp }, plan);
    await this.reportResult(context, joinNames(sources.map(({ name }) => name)), result);
    return result;
  }

  private async reportResult(context: string, from: string, result: RestoreResult): Promise<void> {
    const restored = result.streams.filter((stream) => stream.outcome === 'restored');
    const problemStreams = [
      ...result.streams.filter((stream) => stream.error !== undefined || stream.differences.length > 0),
      ...restored.filter((stream) => stream.compared === 'notCompared' || stream.replaced?.warnings !== undefined),
      ...restored.filter((stream) => stream.nextSteps !== undefined),
    ];
    const page = restored.length === 0 ? undefined : this.pages.open(context, from, result);
    const showResultActions =
      page === undefined ? [] : [{ title: t('Show Result'), run: async () => this.pages.show(await page) }];
    const summary = summarizeRestore(context, result, (path) => workspace.asRelativePath(path));
    if (problemStreams.length === 0) this.notifier.info(summary, ...showResultActions, this.notifier.showLogAction());
    else this.notifier.warn(summary, ...showResultActions, this.notifier.showLogAction());
    // The outcome of the restore has already been reported, even if the result document fails to open.
    await page?.catch((error: unknown) => this.notifier.error(t('showing the result of a restore'), error));
  }
}

function listReplacedStreams(streams: readonly PlannedStream[]): string[] {
  return streams.flatMap(({ name, action }) => (action === 'replace' ? [name] : []));
}

/** Returns the names of the streams that would be deleted although the cluster does not report them as lost. */
function listAssumedLostStreams(streams: readonly PlannedStream[]): string[] {
  return streams.flatMap(({ name, lossEvidence }) =>
    lossEvidence === undefined || lossEvidence === 'peersOffline' ? [] : [name],
  );
}

/**
 * Prompts the user to type the names of the streams that will be replaced, or their count.
 *
 * @returns Whether the user confirmed.
 */
async function confirmStreamReplacement(context: string, streams: readonly PlannedStream[]): Promise<boolean> {
  const replaced = listReplacedStreams(streams);
  const lacksSafetyBackup = (name: string) => streams.some((each) => each.name === name && each.unanswered === true);
  const formatPrompt = (name: string) =>
    lacksSafetyBackup(name)
      ? t('{0} will be deleted without a backup and replaced. Type its name to confirm.', escapeInvisible(name))
      : t('{0} will be deleted and replaced. Type its name to confirm.', escapeInvisible(name));
  const steps = createTypedConfirmationSteps(
    replaced,
    formatPrompt,
    t('{0} will be deleted and replaced.', countOf(replaced.length, 'stream')),
  );
  return steps.length === 0 || (await runPromptSteps(t('Replace streams in {0}', context), () => steps));
}
