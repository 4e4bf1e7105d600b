import { assessRepair, BackupError, isOvertaken, type RepairResult, type StreamRepair } from '../../../engine';
import { isStreamSelected } from '../../../engine/helpers';
import type { Services } from '../../createServices';
import type { DataLossCheck } from '../../services/backups/dataLosses';
import { summarizeJudgement } from '../../ui/describeFindings';
import { formatFirstNames } from '../../ui/format';
import { t } from '../../ui/l10n';
import { createCommandAction, createStepActions, type Notifier } from '../../ui/notify';
import { withWaitingIndicator } from '../../ui/progress';
import type { ContextPrompts } from '../contexts/contextPrompts';
import type { RowCommand } from '../options/command';
import { getSingleContext } from '../options/selection';
import { groupByBackup } from './groupByBackup';
import type { RestorePrompts } from './restorePrompts';

const maxNames = 10;

type RepairServices = Pick<Services, 'losses' | 'backupSets' | 'notifier'>;

/** Creates the command that opens the review with the repair plan of a context, or of the selected streams. */
export function createRestoreLostStreamsCommand(
  services: RepairServices,
  contexts: ContextPrompts,
  restores: RestorePrompts,
): RowCommand {
  return async (selection) => {
    const [affected, ...others] = services.losses.listContexts();
    const known = getSingleContext(selection) ?? (others.length === 0 ? affected : undefined);
    const context = await contexts.chooseContextToConnect(known, t('Restore lost streams'), undefined, affected);
    const exclude = selection.step?.kind === 'repair' ? selection.step.exclude : undefined;
    if (context !== undefined) await reviewRepair(services, restores, context, selection.contexts[0]?.streams, exclude);
  };
}

async function reviewRepair(
  services: RepairServices,
  restores: RestorePrompts,
  context: string,
  streams: string[] | undefined,
  exclude?: string[],
): Promise<void> {
  const { losses, backupSets, notifier } = services;
  backupSets.remote.reload();
  const check = await withWaitingIndicator(t('Checking {0} for data loss', context), losses.check(context, streams));
  const { plan, doubts, catalog } = check;
  const listed = plan.filter(({ name, reason }) => reason !== 'intact' && isStreamSelected(name, { exclude }));
  // Without a loss, a review would show only streams that it skips.
  if (listed.every(({ action, loss, reason }) => action === 'none' && loss === undefined && reason !== 'unmergeable'))
    return reportNoRepair(notifier, context, { plan: listed, doubts });
  const sources = groupByBackup(listed);
  const unrestorable = describeUnrestorable(listed);
  if (sources.length === 0) {
    const showHistory = createCommandAction(t('Show Backup History'), 'showBackupHistory', { context });
    return notifier.error('restoreLostStreams', new BackupError('archiveDamaged', unrestorable.join(' ')), showHistory);
  }
  const planAgain = async () => (await losses.check(context, streams)).plan;
  let reviewed = plan;
  const repair = { plan, planAgain: async () => (reviewed = await planAgain()) };
  const result = await restores.restoreInto(context, sources, {
    repair,
    warnings: [...doubts, ...unrestorable],
    catalog,
  });
  if (result === undefined) return;
  const overtaken = result.streams.filter(isOvertaken).map(({ name }) => name);
  reportRemainder(notifier, context, { ...result, plan: reviewed }, await planAgain());
  if (overtaken.length > 0) await reviewRepair(services, restores, context, overtaken);
}

/** Reports what the repaired streams still lack. The restore has already reported its own failures. */
function reportRemainder(
  notifier: Notifier,
  context: string,
  result: Pick<RepairResult, 'plan' | 'streams' | 'seconds'>,
  planAfterward: readonly StreamRepair[],
): void {
  const streams = result.streams.filter(({ name, restoredAs, error }) => name === restoredAs && error === undefined);
  const repaired = new Set(streams.map(({ name }) => name));
  const remaining = planAfterward.filter(({ name, loss }) => loss !== undefined && repaired.has(name));
  const {
    status,
    findings,
    steps = [],
  } = assessRepair(context, { ...result, streams, remaining, gaps: [], unfinished: [] });
  const losses = findings.filter(
    ({ severity, stream }) => severity === 'error' && remaining.some(({ name }) => name === stream),
  );
  if (losses.length > 0)
    notifier.report(summarizeJudgement({ status, findings: losses }), ...createStepActions(losses, context));
  const entrySteps = steps.filter((step) => step.kind === 'restoreEntries');
  if (entrySteps.length === 0) return;
  const buckets = formatFirstNames(
    entrySteps.map(({ stream }) => stream),
    maxNames,
  );
  const text = t('The entries of {0} that have a delete or purge marker were not restored.', buckets);
  notifier.info(text, ...createStepActions([{ steps: entrySteps }], context));
}

function reportNoRepair(
  notifier: Notifier,
  context: string,
  { plan, doubts }: Pick<DataLossCheck, 'plan' | 'doubts'>,
): void {
  if (doubts.length > 0) {
    const text = t('Could not determine whether {0} has lost data. {1}', context, doubts.join(' '));
    return notifier.warn(text, createCommandAction(t('Try Again'), 'restoreLostStreams', { context }));
  }
  const unresponsive = plan.flatMap(({ name, reason }) => (reason === 'unresponsive' ? name : []));
  if (unresponsive.length > 0) {
    const text = t(
      'No response from {0}. Recover the servers first, because they may still have the messages.',
      formatFirstNames(unresponsive, maxNames),
    );
    return notifier.warn(text, createCommandAction(t('Open Runbook'), 'openRunbook', { context }));
  }
  const streams = plan.flatMap(({ name, actionIfNamed }) => (actionIfNamed === 'none' ? [] : name));
  const text = t('There is no data loss to repair in {0}.', context);
  if (streams.length === 0)
    return notifier.info(text, ...createStepActions([{ steps: [{ kind: 'restore' }] }], context));
  const offer = t('Backups have deleted messages of {0}.', formatFirstNames(streams, maxNames));
  notifier.info(`${text} ${offer}`, ...createStepActions([{ steps: [{ kind: 'repair', streams }] }], context));
}

/** Returns the warning about the lost streams that have no good backup from before the loss, if there are any. */
function describeUnrestorable(plan: readonly StreamRepair[]): string[] {
  const names = plan.flatMap(({ name, loss, backup }) => (loss !== undefined && backup === undefined ? name : []));
  if (names.length === 0) return [];
  return [t('The backups of {0} from before the loss are damaged or unverified.', formatFirstNames(names, maxNames))];
}
