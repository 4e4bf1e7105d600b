import { isDamageCode } from '../../errors';
import { collectSteps, type NextStep } from '../../nextStep';
import type { StreamRepair } from '../../results/recoveryResults';
import type { RepairResult } from '../../results/repairResults';
import { groupBy } from '../../util/groupBy';
import { countOf, joinFirstNames } from '../../util/text/format';
import {
  listAcceptanceSteps,
  listAlternativesToMerge,
  listOfferSteps,
  listRepairSteps,
} from '../repairPlan/listRepairSteps';
import { assessRestore } from '../restore/assessRestore';
import { createAssessment, toFindings, type Assessment, type Finding } from '../run/assessment';
import type { RunStatus } from '../run/exitCodes';

const maxListedStreams = 10;

/** Assesses a repair or its dry run. The status is `ok` only if no selected stream still needs a repair. */
export function assessRepair(context: string, result: RepairResult): Assessment {
  const { plan, streams, remaining, gaps, unfinished, finished = [], preview } = result;
  const restored = streams.length === 0 ? undefined : assessRestore(context, result);
  const open = new Set(remaining.map(({ name }) => name));
  const others = plan.filter(({ name }) => !open.has(name));
  const leftOut = others.filter(({ action }) => action === 'none');
  const shortfalls = [...findUnchangedBuckets(result), ...plan.flatMap(findFallback)];
  const findings = [
    ...toFindings('note', finished),
    ...shortfalls,
    ...(restored?.findings ?? []),
    ...unfinished.map((advice): Finding => ({ severity: 'urgent', ...advice })),
    ...others.flatMap(findOffers),
    ...toFindings('note', describeLeftOut(leftOut)),
    ...remaining.map((repair) => findRemainingLoss(repair, result)),
    ...toFindings('error', gaps),
  ];
  const isComplete = remaining.length + gaps.length + unfinished.length + shortfalls.length === 0;
  const status = statusOf(restored?.status ?? 'ok', isComplete);
  const conclusion =
    open.size > 0
      ? `Still to be repaired: ${joinFirstNames([...open], maxListedStreams)}.`
      : !isComplete && 'Some messages may still be missing.';
  const ended =
    finished.length === 0 ? undefined : `Ended ${countOf(finished.length, 'interrupted operation')} in ${context}.`;
  const work = preview === undefined ? (restored?.summary ?? ended) : summarizeDryRun(result);
  const idle = isComplete
    ? `Nothing was changed, because no selected stream in ${context} needs a repair${leftOut.some(({ reason }) => reason !== 'intact') ? ' by default' : ''}.`
    : 'Nothing was changed.';
  const assessment = createAssessment(status, [work ?? idle, conclusion].filter(Boolean).join(' '), findings);
  const furtherSteps = [
    ...leftOut.slice(0, maxListedStreams).flatMap(listRepairSteps),
    ...listAcceptanceSteps(remaining),
  ];
  return {
    ...assessment,
    ...(preview && { details: [...preview, ...unfinished.map(({ text }) => text)] }),
    steps: collectSteps([assessment, { steps: furtherSteps }]),
  };
}

/** Returns one line for each reason why a plan leaves streams as they are. An account can have thousands of deleted ones. */
export function describeLeftOut(repairs: readonly StreamRepair[]): string[] {
  return [...groupBy(repairs, ({ why }) => why)].map(([why, group]) => {
    const names = group.map(({ name }) => name);
    return `${names.length === 1 ? '' : 'Each of '}${joinFirstNames(names, maxListedStreams)} is left out. ${why}`;
  });
}

/** Reports the buckets to which nothing returned, because every lost entry has a newer value or a marker. */
function findUnchangedBuckets({ plan, streams }: RepairResult): Finding[] {
  return streams.flatMap(({ name: stream, merged }): Finding[] => {
    const source = plan.find(({ name }) => name === stream)?.backup?.directory;
    if (merged === undefined || merged.unit === 'message' || source === undefined) return [];
    if (merged.returned > 0 || merged.omitted.superseded === 0) return [];
    const text = `${stream} was not repaired, because a merge never overrides a newer value or a deletion.`;
    const goal = `give every ${merged.unit} of ${stream} its backed-up value, which overwrites newer ones`;
    return [
      { severity: 'error', stream, text, steps: [{ kind: 'restoreEntries', stream, source, keys: ['*'], goal }] },
    ];
  });
}

/** A repair whose every restore failed still has a result: the losses that remain. */
function statusOf(restoreStatus: RunStatus, isComplete: boolean): RunStatus {
  return restoreStatus === 'failed' || (restoreStatus === 'ok' && !isComplete) ? 'incomplete' : restoreStatus;
}

function summarizeDryRun({ plan, streams: rejected }: RepairResult): string {
  const count = plan.filter(({ action }) => action !== 'none').length - rejected.length;
  if (count + rejected.length === 0) return 'Dry run: nothing was changed.';
  return `Dry run: ${countOf(count, 'stream')} would be repaired. Nothing was changed.`;
}

function findFallback({ name: stream, action, cautions }: StreamRepair): Finding[] {
  const caution = action === 'none' ? undefined : cautions.find(({ kind }) => kind === 'olderBackup');
  return toFindings('error', [caution && `${stream}: ${caution.text}`], { stream });
}

/** Names the other backups of a stream that was repaired or named. */
function findOffers(repair: StreamRepair): Finding[] {
  const { name: stream, action, reason, offers } = repair;
  const texts = offers.flatMap(({ kind, text }) => (kind === 'regular' ? [] : text));
  if (texts.length === 0 || (action === 'none' && reason !== 'intact')) return [];
  return [{ severity: 'warning', stream, text: `${stream}: ${texts.join(' ')}`, steps: listOfferSteps(repair) }];
}

/** Explains a loss that remains. */
function findRemainingLoss(repair: StreamRepair, { plan, streams }: RepairResult): Finding {
  const { name: stream, backup, why, actionIfNamed, offers } = repair;
  const report = (text: string, steps: NextStep[]): Finding => ({
    severity: 'error',
    stream,
    text: [`${stream}: ${text}`, ...offers.map((offer) => offer.text)].join(' '),
    steps: [...steps, ...listOfferSteps(repair)],
  });
  const tried = plan.find(({ name }) => name === stream);
  const attempt = streams.find(({ name }) => name === stream);
  const isSameBackup = tried?.backup?.directory === backup?.directory;
  if (backup === undefined || attempt === undefined) return report(why, listRepairSteps(repair));
  const { error } = attempt;
  if (error === undefined && !isSameBackup) {
    const contents = `The backup from ${backup.startedAt} has ${countOf(backup.messages, 'message')} from before it.`;
    return report(`Another data loss is still open. ${contents}`, listRepairSteps(repair));
  }
  const text = 'Its data loss is still open.';
  if (error === undefined) return report(`${text} Not every message of the backup has returned.`, []);
  // A read-only location cannot record the damage, so the next plan would choose the same backup.
  if (isSameBackup && isDamageCode(error.code)) {
    const goal = `repair ${stream} from the backup before the damaged one`;
    const existing = repair.isUnmergeable ? 'replace-empty' : 'merge';
    return report(text, [{ kind: 'restore', streams: [stream], before: backup.takenAt, existing, goal }]);
  }
  const isMergeRejected = tried?.action === 'merge' && actionIfNamed === 'merge' && error.code === 'notSupported';
  if (isMergeRejected) return report(text, listAlternativesToMerge(stream, backup));
  const isRepetition = isSameBackup && tried?.action === actionIfNamed && error.code !== 'cancelled';
  const goal = `repair ${stream} once you have removed the cause of its error`;
  return report(text, isRepetition ? [{ kind: 'repair', streams: [stream], goal }] : listRepairSteps(repair));
}
