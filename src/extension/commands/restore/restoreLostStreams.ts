import {
  assessRepair,
  assessRestore,
  BackupError,
  compareWithBackups,
  isOvertaken,
  listSecondAttempts,
  listStillReserved,
  messageOf,
  type RepairComparison,
  type RepairRequest,
  type RepairResult,
  type RestorePlan,
  type RunOptions,
  type StreamRepair,
} from '../../../engine';
import { escapeInvisible } from '../../../engine/helpers';
import type { Services } from '../../createServices';
import { summarizeJudgement } from '../../ui/describeFindings';
import { formatFirstNames } from '../../ui/format';
import { t } from '../../ui/l10n';
import { createCommandAction, createStepActions, hideDataLossAlarm, type Notifier } from '../../ui/notify';
import { confirm, hasOnlyChoice } from '../../ui/questions/ask';
import type { ContextPrompts } from '../contexts/contextPrompts';
import type { RowCommand } from '../options/command';
import { getSingleContext } from '../options/selection';
import { groupByBackup } from './groupByBackup';
import { promptToFinish, type FinishServices } from './promptToFinish';
import type { Remainder, RestorePrompts } from './restorePrompts';

const maxNames = 10;

type RepairServices = FinishServices & Pick<Services, 'losses' | 'backupSets'>;

/** Creates the command that opens the review with the repair plan of a context, or of the selected streams. */
export function createRestoreLostStreamsCommand(
  services: RepairServices,
  contexts: ContextPrompts,
  restores: RestorePrompts,
): RowCommand {
  return async (selection) => {
    const affected = services.losses.listContexts();
    const known = getSingleContext(selection) ?? (hasOnlyChoice(affected) ? affected[0] : undefined);
    const context = await contexts.chooseContextToConnect(known, t('Restore lost streams'), undefined, affected[0]);
    const step = selection.step?.kind === 'repair' ? selection.step : undefined;
    if (context === undefined) return;
    if (services.losses.of(context).size > 0) await hideDataLossAlarm();
    await reviewRepair(services, restores, context, { ...step, streams: selection.contexts[0]?.streams });
  };
}

async function reviewRepair(
  services: RepairServices,
  restores: RestorePrompts,
  context: string,
  choices: Pick<RepairRequest, 'streams' | 'exclude' | 'existing'> & { config?: string; options?: RunOptions },
): Promise<void> {
  const { config, options: runOptions, ...options } = choices;
  const { losses, backupSets, transfers, notifier } = services;
  const retry = () => reviewRepair(services, restores, context, choices);
  const work = await promptToFinish(services, context, options, { title: t('Restore Lost Streams…'), run: retry });
  const { obstacles } = work;
  const compare = async (isFollowUp: boolean) => {
    const request = { ...options, obstacles, isFollowUp, readBackups: () => backupSets.readForRestore(context) };
    const title = t('Checking {0} for data loss', context);
    const found = await transfers.run(context, { title }, (target, ctx) =>
      compareWithBackups({ ...request, ...target }, ctx),
    );
    await losses.check(context);
    return found;
  };
  const comparison = await compare(false);
  const { plan, gaps, unfinished, absences = [], catalog } = comparison;
  const listUnfinished = (results: RepairResult['streams']) => [...unfinished, ...listStillReserved(work, results)];
  const listed = plan.filter(({ reason }) => reason !== 'intact');
  const isReviewed = ({ action, loss, reason, configuration }: StreamRepair) =>
    action !== 'none' ||
    reason === 'unmergeable' ||
    reason === 'possibleLoss' ||
    (loss !== undefined && reason !== 'mqtt' && !configuration);
  // Without a loss, a review would show only streams that it skips.
  if (!listed.some(isReviewed))
    return reportNoRepair(notifier, context, { ...comparison, unfinished: listUnfinished([]) });
  const sources = groupByBackup(listed);
  const unrestorable = describeUnrestorable(listed);
  if (sources.length === 0) {
    const showHistory = createCommandAction(t('Show Backup History'), 'showBackupHistory', { context });
    return notifier.error('restoreLostStreams', new BackupError('archiveDamaged', unrestorable.join(' ')), showHistory);
  }
  const mismatches = new Set(
    listed.flatMap(({ reason, mismatch }) => (reason === 'mismatch' && mismatch ? mismatch.text : [])),
  );
  let reviewed = comparison;
  const result = await restores.restoreInto(context, sources, {
    repair: { plan, planAgain: async () => (reviewed = await compare(true)).plan },
    gaps,
    warnings: [...mismatches, ...[...unfinished, ...absences].map(({ text }) => text), ...unrestorable],
    catalog,
    config,
    steps: runOptions && [{ kind: 'repair', streams: plan.map(({ name }) => name), options: runOptions }],
    retry,
    confirmFirst: (approved) => confirmOtherAccount(context, reviewed.plan, approved),
    listUnrecordedLosses: () => reviewed.unrecordedLosses,
    findRemainder: (restored) =>
      compare(true).then(
        (afterward) =>
          findRemainder(
            context,
            { ...restored, plan: reviewed.plan, unfinished: listUnfinished(restored.streams), absences },
            afterward.plan,
          ),
        (error: unknown) => {
          const text = t('Could not check {0} for remaining data loss. {1}', context, messageOf(error));
          return { findings: [{ severity: 'warning', text }], steps: [] };
        },
      ),
  });
  if (result === undefined) return;
  const overtaken = listSecondAttempts(
    result.streams,
    result.streams.filter(isOvertaken).map(({ name }) => name),
  );
  if (overtaken.length > 0)
    await reviewRepair(services, restores, context, { ...options, ...(config && { config }), streams: overtaken });
}

/** Prompts if a repair would give the messages of one account to another. */
async function confirmOtherAccount(
  context: string,
  repairs: readonly StreamRepair[],
  { streams }: RestorePlan,
): Promise<boolean> {
  const chosen = new Set(streams.map(({ name, renamedFrom = name }) => renamedFrom));
  const reason = repairs.find(({ name, otherAccount }) => chosen.has(name) && otherAccount)?.otherAccount;
  if (reason === undefined) return true;
  const detail = t('{0} Check the credentials of {1}.', reason, context);
  return await confirm(t('Restore into another account?'), escapeInvisible(detail), t('Restore into Other Account'));
}

/** Returns what the server still lacks, without the findings of the restore itself. */
function findRemainder(
  context: string,
  result: Omit<RepairResult, 'remaining' | 'gaps'>,
  planAfterward: readonly StreamRepair[],
): Remainder {
  const streams = result.streams.filter(({ name, restoredAs, error }) => name === restoredAs && error === undefined);
  const repaired = new Set(streams.map(({ name }) => name));
  // The user has chosen to skip the other streams of the review. Followers can be replaced only now.
  const remaining = planAfterward.filter(
    ({ name, loss, reason, configuration, usedFollower }) =>
      reason === 'mqtt' || usedFollower?.isReplaceable || (loss !== undefined && (repaired.has(name) || configuration)),
  );
  const reported = new Set(assessRestore(context, { ...result, streams }).findings.map(({ text }) => text));
  const plan = result.plan.filter(({ name, reason }) => repaired.has(name) || reason === 'intact');
  const { findings: all, steps = [] } = assessRepair(context, { ...result, plan, streams, remaining, gaps: [] });
  const findings = all.filter(({ severity, text }) => severity !== 'note' && !reported.has(text));
  const replacements = steps.filter(
    (step) => step.kind === 'repair' && step.existing && step.streams?.every((name) => repaired.has(name)),
  );
  return { findings, steps: replacements };
}

function reportNoRepair(notifier: Notifier, context: string, comparison: RepairComparison): void {
  const { plan, gaps } = comparison;
  const { findings } = findRemainder(context, { ...comparison, streams: [], seconds: 0 }, plan);
  const hasFindings = findings.length > 0;
  if (hasFindings)
    notifier.warn(summarizeJudgement({ status: 'incomplete', findings }), ...createStepActions(findings, context));
  if (gaps.length > 0) {
    const text = t('Could not determine whether {0} has lost data. {1}', context, gaps.join(' '));
    return notifier.warn(text, createCommandAction(t('Try Again'), 'restoreLostStreams', { context }));
  }
  const unresponsive = plan.flatMap(({ name, reason }) => (reason === 'unresponsive' ? name : []));
  if (unresponsive.length > 0) {
    const offline = plan.find(({ isKeptOffline }) => isKeptOffline);
    const text = offline
      ? `${offline.name}: ${offline.why}`
      : t(
          'No response from {0}. Recover the servers first, because they may still have the messages.',
          formatFirstNames(unresponsive, maxNames),
        );
    return notifier.warn(text, createCommandAction(t('Open Runbook'), 'openRunbook', { context }));
  }
  const streams = plan.flatMap(({ name, actionIfNamed }) => (actionIfNamed === 'none' ? [] : name));
  if (hasFindings && streams.length === 0) return;
  const text = t('There is no data loss to repair in {0}.', context);
  if (streams.length === 0)
    return notifier.info(text, ...createStepActions([{ steps: [{ kind: 'restore' }] }], context));
  const offer = t('Backups have deleted messages of {0}.', formatFirstNames(streams, maxNames));
  notifier.info(`${text} ${offer}`, ...createStepActions([{ steps: [{ kind: 'repair', streams }] }], context));
}

/** Returns the warning about the lost streams that have no good backup from before the loss, if there are any. */
function describeUnrestorable(plan: readonly StreamRepair[]): string[] {
  const names = plan.flatMap(({ name, loss, backup, configuration }) =>
    loss && !backup && !configuration ? name : [],
  );
  if (names.length === 0) return [];
  return [t('No good backup has the messages of {0} from before the loss.', formatFirstNames(names, maxNames))];
}
