import { isDamageCode } from '../../errors';
import { collectSteps, createRepairStep, type NextStep } from '../../nextStep';
import type { StreamRepair } from '../../results/recoveryResults';
import type { RepairResult } from '../../results/repairResults';
import type { MergeReport, StreamRestoreResult } from '../../results/runResults';
import type { StreamSelection } from '../../util/streamSelection';
import { countOf, joinFirstNames } from '../../util/text/format';
import {
  listAcceptanceSteps,
  listAlternativesToMerge,
  listMemoryStreamSteps,
  listMismatchSteps,
  listOfferSteps,
  listRepairSteps,
} from '../repairPlan/listRepairSteps';
import { adviseOnUsedFollowers } from '../repairPlan/usedFollowers';
import { assessRestore } from '../restore/assessRestore';
import { countSuperseded } from '../restore/plan/merge/describeMerge';
import { createAssessment, toFindings, type Assessment, type Finding } from '../run/assessment';
import type { RunStatus } from '../run/exitCodes';
import { isOutage } from '../server/outages';
import { hasTooManyReplicas } from '../restore/standaloneReplicas';

const maxListedStreams = 10;

/** Assesses a repair or its dry run. The status is `ok` only if no selected stream still needs a repair. */
export function assessRepair(context: string, result: RepairResult): Assessment {
  const { plan, streams, remaining, gaps, unfinished, finished = [], absences = [], preview } = result;
  const restored =
    streams.length === 0
      ? undefined
      : assessRestore(context, { ...result, streams: streams.map((each) => withRepairSteps(each, plan)) });
  const open = new Set(remaining.map(({ name }) => name));
  const others = plan.filter(({ name }) => !open.has(name));
  const leftOut = others.filter(({ action }) => action === 'none');
  const shortfalls = [
    ...findUnchangedBuckets(result),
    ...plan.flatMap(findFallback),
    ...others.flatMap(findOffers).filter(({ severity }) => severity === 'error'),
  ];
  const lacking = new Set(absences.map(({ stream }) => stream));
  const mqtt = remaining.find(({ reason }) => reason === 'mqtt');
  const mismatches = remaining.filter(({ reason }) => reason === 'mismatch');
  const losses = remaining.filter(({ reason }) => reason !== 'mismatch');
  // Once a loss is accepted, prune can delete the backup that another attempt needs.
  const failed = new Set(streams.flatMap(({ name, error }) => (error === undefined ? [] : name)));
  const lostAgain = new Set(losses.flatMap((each) => (isLostAgain(each, result) ? each.name : [])));
  // One finding explains all of these, and the summary names them.
  const replicated = new Set(streams.filter(hasTooManyReplicas).map(({ name }) => name));
  const followers = adviseOnUsedFollowers(remaining);
  const findings = [
    ...toFindings('note', finished),
    ...shortfalls,
    ...(restored?.findings ?? []),
    ...unfinished.map((advice): Finding => ({ severity: 'urgent', ...advice })),
    ...others.flatMap(findOffers).filter(({ severity }) => severity !== 'error'),
    ...absences.map(({ isIncomplete, ...absence }): Finding => ({
      severity: isIncomplete ? 'error' : 'warning',
      ...absence,
    })),
    ...toFindings(
      'note',
      describeLeftOut(leftOut.filter(({ name, reason }) => reason !== 'intact' || !lacking.has(name))),
      { isPlanned: true },
    ),
    ...(result.unreached ?? []).map(({ text, steps }): Finding => ({
      severity: 'warning',
      text,
      ...(steps && { steps }),
    })),
    ...findMismatch(mismatches),
    ...joinRepeatedRepairs(
      losses
        .filter((each) => each.reason !== 'mqtt' && !each.usedFollower && !replicated.has(each.name))
        .map((repair) => findRemainingLoss(repair, result)),
      failed,
    ),
    ...followers.map((advice): Finding => ({ severity: 'error', ...advice })),
    ...remaining.filter(({ usedFollower }) => usedFollower).flatMap(findOffers),
    ...toFindings('error', [mqtt?.why], { steps: mqtt ? listRepairSteps(mqtt) : [] }),
    ...toFindings('error', gaps),
  ];
  const isComplete =
    remaining.length + gaps.length + unfinished.length + shortfalls.length === 0 &&
    !absences.some(({ isIncomplete }) => isIncomplete);
  const status = statusOf(restored?.status ?? 'ok', isComplete);
  const conclusion =
    losses.length > 0
      ? `Still to be repaired: ${joinFirstNames(
          losses.map(({ name }) => name),
          maxListedStreams,
        )}.`
      : !isComplete && mismatches.length === 0 && 'Some messages may still be missing.';
  const ended =
    finished.length === 0 ? undefined : `Ended ${countOf(finished.length, 'interrupted operation')} in ${context}.`;
  const work = preview === undefined ? (restored?.summary ?? ended) : summarizeDryRun(result);
  const idle =
    isComplete && lacking.size === 0
      ? `Nothing was changed, because no selected stream in ${context} needs a repair${leftOut.some(({ reason }) => reason !== 'intact') ? ' by default' : ''}.`
      : 'Nothing was changed.';
  const assessment = createAssessment(status, [work ?? idle, conclusion].filter(Boolean).join(' '), findings);
  const furtherSteps = [
    ...listPostponedSteps(result),
    ...offerReplacement(streams),
    ...leftOut.slice(0, maxListedStreams).flatMap(listRepairSteps),
    ...listAcceptanceSteps(
      losses.filter(({ name, needsFileStorage }) => (needsFileStorage ?? !failed.has(name)) && !lostAgain.has(name)),
    ),
  ];
  return {
    ...assessment,
    ...(preview && { details: [...preview, ...[...unfinished, ...absences, ...followers].map(({ text }) => text)] }),
    steps: collectSteps([assessment, { steps: furtherSteps }]),
  };
}

/** Returns one finding for all streams that are left out because they do not seem to be the ones that were backed up. */
function findMismatch(repairs: readonly StreamRepair[]): Finding[] {
  const mismatch = repairs[0]?.mismatch;
  if (mismatch === undefined) return [];
  const names = joinFirstNames(
    repairs.map(({ name }) => name),
    maxListedStreams,
  );
  const origins = repairs.flatMap(({ cautions }) => cautions).find(({ kind }) => kind === 'otherServer');
  const advice = mismatch.kind === 'otherServer' && 'Check which server the connection leads to.';
  const rule = `${names} ${repairs.length === 1 ? 'is' : 'are'} repaired only if selected by name.`;
  const overlapping = repairs.flatMap(({ name, overlap }) => (overlap === 'certain' ? name : []));
  const obstacle =
    overlapping.length > 0 &&
    `Both servers wrote to ${joinFirstNames(overlapping, maxListedStreams)} in the same period, and a merge cannot order such messages.`;
  return toFindings('error', [[mismatch.text, origins?.text ?? advice, rule, obstacle].filter(Boolean).join(' ')], {
    steps: repairs.some(({ otherAccount }) => otherAccount) ? [] : listMismatchSteps(repairs),
  });
}

function listPostponedSteps({ plan, streams }: RepairResult): NextStep[] {
  const postponed = streams.flatMap(({ name, error }) => (error?.code === 'postponed' ? name : []));
  if (postponed.length === 0) return [];
  const isReplaced = plan.some(({ name, action }) => action === 'replace' && postponed.includes(name));
  const goal = 'repair the postponed streams afterward';
  return [{ ...createRepairStep({ streams: postponed }), ...(isReplaced && { existing: 'replace' }), goal }];
}

/** Returns one line for each reason why a plan leaves streams as they are. An account can have thousands of deleted ones. */
export function describeLeftOut(repairs: readonly StreamRepair[]): string[] {
  // The result has the advice for followers.
  const explain = ({ usedFollower, why }: StreamRepair) =>
    usedFollower ? 'It copies another stream, and is in use again.' : why;
  return [...Map.groupBy(repairs, explain)].map(([why, group]) => {
    const names = group.map(({ name }) => name);
    return `${names.length === 1 ? '' : 'Each of '}${joinFirstNames(names, maxListedStreams)} is left out. ${why}`;
  });
}

/**
 * Returns the alternative to merges in which newer values win. After a wipe, those may be an application's defaults.
 *
 * @param selection The streams to replace. Default: those of such merges.
 */
export function offerReplacement(
  merges: readonly { name: string; merged?: MergeReport | undefined }[],
  selection?: StreamSelection,
): NextStep[] {
  const streams = merges.flatMap(({ name, merged }) => (merged && countSuperseded(merged) > 0 ? name : []));
  const goal =
    selection !== undefined && streams.length < merges.length
      ? 'get the backed-up values instead, and remove the newer messages of all these streams'
      : 'get the backed-up values instead of the newer ones, which move to a safety backup';
  return streams.length === 0 ? [] : [{ ...createRepairStep(selection ?? { streams }), existing: 'replace', goal }];
}

/** Turns the corrected restore that a refusal advises into the corresponding repair. */
function withRepairSteps(result: StreamRestoreResult, plan: readonly StreamRepair[]): StreamRestoreResult {
  const { name, error } = result;
  if (error?.steps === undefined) return result;
  const isReplaced = plan.some((each) => each.name === name && each.action === 'replace');
  const steps = error.steps.map((step): NextStep =>
    step.kind === 'restore' && (step.config ?? step.replicas)
      ? {
          kind: 'repair',
          streams: [name],
          ...(step.config ? { config: step.config } : { replicas: 1 }),
          ...(isReplaced && { existing: 'replace' }),
        }
      : step,
  );
  return { ...result, error: { ...error, steps } };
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
  const { name: stream, action, reason, offers, usedFollower } = repair;
  const texts = offers.flatMap(({ kind, text }) => (kind === 'regular' ? [] : text));
  if (texts.length === 0 || (action === 'none' && reason !== 'intact' && !usedFollower)) return [];
  const severity = offers.some(({ kind }) => kind === 'kept') ? 'error' : 'warning';
  return [
    {
      severity,
      stream,
      text: `${stream}: ${texts.join(' ')}`,
      steps: listOfferSteps(repair),
      isPlanned: action !== 'none',
    },
  ];
}

/** Returns whether a stream has lost what this repair uploaded, as after a restart. A merge can also omit messages on purpose. */
function isLostAgain({ name, backup, actionIfNamed, loss }: StreamRepair, { plan, streams }: RepairResult): boolean {
  const attempt = streams.find((each) => each.name === name);
  const isSameBackup = plan.find((each) => each.name === name)?.backup?.directory === backup?.directory;
  if (attempt?.actual === undefined || !isSameBackup || actionIfNamed === 'none') return false;
  if (actionIfNamed === 'restore' || actionIfNamed === 'replaceEmpty') return true;
  return attempt.error === undefined && loss?.isUnrecorded === true && !attempt.merged?.omitted.filtered;
}

/** Gives the failed streams one step that repeats their repair. The repair of any other stream is a decision of its own. */
function joinRepeatedRepairs(findings: readonly Finding[], failed: ReadonlySet<string>): Finding[] {
  const repetitions = findings
    .flatMap(({ stream = '', steps = [] }) => (failed.has(stream) ? steps : []))
    .flatMap((step) => (step.kind === 'repair' && step.goal === undefined ? step : []));
  const joined = new Map<NextStep, NextStep[]>();
  for (const group of Map.groupBy(repetitions, ({ existing }) => existing).values()) {
    const streams = group.flatMap((step) => step.streams ?? []);
    // A copy for each of thousands of streams would need quadratic memory.
    for (const step of group) joined.set(step, step === group[0] ? [{ ...step, streams }] : []);
  }
  return findings.map((each) => ({ ...each, steps: each.steps?.flatMap((step) => joined.get(step) ?? step) }));
}

/** Explains a loss that remains. */
function findRemainingLoss(repair: StreamRepair, result: RepairResult): Finding {
  const { plan, streams, absences = [] } = result;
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
  if (isLostAgain(repair, result))
    return report(`${text} It has lost messages again since its upload.`, listRepairSteps(repair));
  if (error === undefined) return report(`${text} Not every message of the backup has returned.`, []);
  // A read-only location cannot record the damage, so the next plan would choose the same backup.
  if (isSameBackup && isDamageCode(error.code)) {
    const goal = `repair ${stream} from the backup before the damaged one`;
    const existing = repair.isUnmergeable ? 'replace-empty' : 'merge';
    return report(text, [{ kind: 'restore', streams: [stream], before: backup.takenAt, existing, goal }]);
  }
  if (repair.needsFileStorage && error.code === 'notSupported')
    return report(text, listMemoryStreamSteps(repair, backup));
  const isMergeRejected = tried?.action === 'merge' && actionIfNamed === 'merge' && error.code === 'notSupported';
  if (isMergeRejected) {
    // An interest stream keeps returning messages only if their consumers exist.
    const consumerSteps =
      error.option === 'consumers' ? collectSteps(absences.filter((each) => each.stream === stream)) : [];
    return report(
      text,
      consumerSteps.length > 0
        ? [...consumerSteps, ...listRepairSteps(repair)]
        : listAlternativesToMerge(stream, backup),
    );
  }
  const isTransient = isOutage(error) || error.code === 'cancelled' || error.code === 'storageUnavailable';
  const isRepetition = isSameBackup && tried?.action === actionIfNamed && !isTransient;
  return report(text, isRepetition ? [] : listRepairSteps(repair));
}
