import { basename } from 'node:path';
import { formatSetFolderName } from '../../../backupSet/layout/layout';
import { formatScope } from '../../../catalog/backupScope';
import type { Catalog } from '../../../catalog/catalog';
import type { JobRecord } from '../../../catalog/jobs/jobLog';
import { findPointWithNewerMessages } from '../../../catalog/judgement/findPointWithNewerMessages';
import { selectPartialLoss, supersededReason } from '../../../catalog/judgement/partialLosses';
import { selectReset, type Reset, type StreamHistory } from '../../../catalog/judgement/streamHistory';
import { adviseOnRepairedQueue } from '../../../catalog/queries/adviseOnRepairedQueue';
import { describeServerChange } from '../../../catalog/queries/describeServerChange';
import { sumStoredBytes, type RestorePoint } from '../../../catalog/restorePoint';
import type { StreamMismatch } from '../../../results/recoveryResults';
import { countOf, formatAge } from '../../../util/text/format';
import type { ProblemKind, StreamBackupState, StreamFindings, StreamStatus } from './backupStatus';

const stateByProblem: Readonly<Record<ProblemKind, StreamBackupState>> = {
  damaged: 'damaged',
  reset: 'reset',
  salvaged: 'reset',
  lostSet: 'overdue',
  noBackup: 'overdue',
  tooOld: 'overdue',
  failed: 'failed',
  archived: 'archived',
};

/**
 * Determines the state of a stream's backups.
 *
 * @param maxAgeMs Maximum age of the latest good restore point. Default: any age.
 * @param jobWithLostSet The job whose last backup of the stream is missing or unreadable, if any.
 * @param archivedManifests Directories of the location's sets whose manifest is archived, newest first.
 */
export function assessStream(
  catalog: Catalog,
  name: string,
  mismatch: StreamMismatch | undefined,
  maxAgeMs = Infinity,
  jobWithLostSet?: JobRecord,
  archivedManifests: readonly string[] = [],
): StreamFindings & { status: StreamStatus } {
  const {
    points = [],
    resets = [],
    salvaged = [],
    partialLosses = [],
    latest: latestWithData,
    missingSince,
  } = catalog.histories.get(name) ?? {};
  const regularPoints = points.filter(({ set }) => set.safety === undefined);
  const failedSet = catalog.findLastFailedSet(name);
  // A stream that is backed up without messages on purpose is evaluated by its configuration.
  const isConfigurationOnly = regularPoints.every(({ set }) => !set.scope.data) && failedSet?.scope.data !== true;
  const latest: RestorePoint | undefined = isConfigurationOnly
    ? regularPoints.findLast((point) => point.isComplete && catalog.isGood(point))
    : latestWithData;
  const partialLoss =
    missingSince === undefined ? selectPartialLoss(partialLosses.filter((loss) => !loss.salvaged)) : undefined;
  const status = {
    name,
    ...(latest && { directory: latest.set.directory, takenAt: latest.takenAt }),
    ...(latest?.sample && { messages: latest.sample.messages }),
    storedBytes: sumStoredBytes(points),
    hasOpenReset: resets.length > 0,
    ...(mismatch && { mismatch }),
    ...(partialLoss && { hasPartialLoss: true as const }),
    ...(partialLoss?.reason === supersededReason && { isMerged: true as const }),
  };
  const findings: [kind: ProblemKind, text: string, takenAt?: string][] = [];
  const isNewerThanLatest = (time: number) => time > (latest?.time ?? 0);
  const damaged = regularPoints.findLast((point) => isNewerThanLatest(point.time) && catalog.isDamaged(point));
  if (damaged !== undefined) findings.push(['damaged', describeDamage(catalog, damaged)]);
  for (const reset of resets)
    findings.push(['reset', describeReset(reset, latest, reset === resets.at(-1) ? mismatch : undefined)]);
  const newer = resets.length === 0 ? undefined : findPointWithNewerMessages(salvaged, resets.at(-1)?.before);
  if (newer !== undefined) findings.push(['salvaged', `A salvaged set has newer messages: ${newer.set.directory}`]);
  // Only the job's record shows which streams a set with an archived manifest has.
  const savedAt = jobWithLostSet?.lastSet?.started;
  const hiddenSet =
    savedAt === undefined
      ? undefined
      : archivedManifests.findLast((set) => basename(set) >= formatSetFolderName(new Date(savedAt)));
  if (jobWithLostSet !== undefined && hiddenSet === undefined)
    findings.push(['lostSet', describeLostSet(jobWithLostSet)]);
  const isMissing = regularPoints.length > 0 && resets.length === 0 && missingSince !== undefined;
  if (!isMissing) {
    const latestTime = hiddenSet === undefined ? latest?.time : savedAt;
    if (latestTime === undefined) {
      if (resets.length === 0) findings.push(['noBackup', 'It has no good backup.']);
    } else if (catalog.input.now - latestTime > maxAgeMs) {
      const text = `Its latest good backup is ${formatAge(catalog.input.now - latestTime)} old.`;
      findings.push(['tooOld', text, new Date(latestTime).toISOString()]);
    }
    if (failedSet !== undefined && isNewerThanLatest(failedSet.started))
      findings.push(['failed', `Its last backup did not complete: ${failedSet.failures.get(name)?.message}`]);
    const archived = hiddenSet ?? (latest && catalog.listArchivedSets(latest)[0]);
    if (archived !== undefined)
      findings.push(['archived', `Its latest good backup needs files that are archived in ${archived}.`]);
  }
  const state = findings[0] ? stateByProblem[findings[0][0]] : isMissing ? 'missing' : 'ok';
  return {
    status: { ...status, state, problems: findings.map(([, text]) => text) },
    streamNotes: findings.map(([kind, text, takenAt]) => ({
      kind,
      stream: name,
      text: `${name}: ${text}`,
      ...(takenAt && { takenAt }),
    })),
    losses: listLossFigures(catalog.histories.get(name)).map((figures) => ({ ...figures, mismatch })),
  };
}

/** Returns one entry for all open resets of a stream, or none. */
function listLossFigures(history: StreamHistory | undefined): StreamFindings['losses'] {
  const reset = history && (selectReset(history) ?? history.resets.at(-1));
  if (history === undefined || reset === undefined) return [];
  const { stream, reason, before, after } = reset;
  return [
    {
      stream,
      reason,
      count: history.resets.length,
      isMissing: history.missingSince !== undefined,
      backup: before && { startedAt: new Date(before.set.started).toISOString(), messages: before.sample.messages },
      serverChange: describeServerChange(before?.set, after?.set.verdict?.deployment),
    },
  ];
}

function describeDamage(catalog: Catalog, point: RestorePoint): string {
  const { damaged, drillFailures } = catalog.input;
  const { directory } = point.set;
  const problem = drillFailures.get(point);
  if (damaged.has(point)) return `Its backup in ${directory} is damaged. Run verify on that set for details.`;
  if (problem !== undefined) return `Its backup in ${directory} failed a drill. ${problem}`;
  const ancestor = catalog.findDamagedAncestor(point);
  return ancestor === undefined
    ? `Its increment in ${directory} needs a backup that is missing. Run verify on that set for details.`
    : `Its increment in ${directory} needs an earlier backup. ${describeDamage(catalog, ancestor)}`;
}

function describeLostSet({ scope, lastSet }: JobRecord): string {
  const job = `backup ${formatScope(scope)}`.trim();
  const time = new Date(lastSet?.started ?? 0).toISOString();
  return `The job "${job}" saved it at ${time}, but that set is missing or unreadable. Run the job again.`;
}

function describeReset(
  { reason, before, after, seenAt }: Reset,
  latest: RestorePoint | undefined,
  mismatch: StreamMismatch | undefined,
): string {
  const backup =
    before === undefined
      ? 'It has no good backup from before the loss.'
      : `Its last good backup before ${mismatch ? 'that' : 'the loss'} has ${countOf(before.sample.messages, 'message')}: ${before.set.directory}`;
  const serverChange = describeServerChange(before?.set, after?.set.verdict?.deployment);
  const loss = `It lost data: ${reason} (as of ${new Date(seenAt).toISOString()}).`;
  const advice = mismatch ? undefined : adviseOnRepairedQueue('reset', before, latest?.sample);
  return [mismatch?.text ?? loss, serverChange, advice, backup].filter(Boolean).join(' ');
}
