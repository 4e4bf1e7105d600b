import type { SourceStream } from '../../../backupSet/read/source';
import { inactiveThresholdMsOf, isOnHold } from '../../../config/fields/consumerSettings';
import { listTemporaryValues } from '../../../config/fields/marks';
import { createPlaceholderSubjectError, findUploadEnd } from '../../../config/names/pausedSubject';
import { isUsersDurableConsumer } from '../../../config/names/serverOwned';
import { skipUnlessCanceled } from '../../../errors';
import type { ArchiveSummary, StreamConfig, StreamInfo } from '../../../model';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import { stepsFieldOf, type NextStep, type RestoreStep } from '../../../nextStep';
import type { Difference } from '../../../results/runResults';
import { hasLoadingSubject } from '../../../util/loadingSubject';
import { countOf, groupDigits, joinFirstNames } from '../../../util/text/format';
import { findClosedStreamError } from '../../journal/closedStreams';
import { findUnfinishedRestoreError } from '../../journal/unfinishedRestores';
import { findMergeObstacle } from '../../repairPlan/findMergeObstacle';
import { createConsumerStep } from '../../repairPlan/listRepairSteps';
import { findConsumersAhead } from '../../server/consumersAhead';
import { isUnusedStream } from '../../server/emptyStreams';
import { unavailableStreamError } from '../../server/findAssignedStream';
import { readAvailability } from '../../server/streamAvailability';
import type { OpenedBackup } from '../../source/openBackup';
import { holdsOnlyArchiveData, parseTimeMs, startsWithArchiveData } from './archiveData';
import { findNewerMessages } from './effects/messagesLost';
import type { FinishedRestores } from './effects/finishedRestores';
import { findBucket } from './merge/mergePlanning';
import {
  findBackupPath,
  rejectPlannedStream,
  type PlannedStream,
  type PlannedUpload,
  type RestoreRequest,
} from './restorePlan';

/** A stream of a backup, as its archive or its manifest describes it. */
interface SavedStream {
  source: Pick<SourceStream, 'manifestEntry' | 'missingConsumers'>;
  summary: Pick<ArchiveSummary, 'format' | 'lastSeq' | 'lastTime'>;
}

/**
 * Reports a skipped stream that ends before its backup, or lacks the consumers that follow an upload. Both are differences if a
 * killed restore can have caused them. Otherwise, an older backup was restored or a consumer was deleted, which gets a warning.
 */
export async function checkSkippedStream(
  api: JetStreamApi,
  planned: PlannedStream,
  live: StreamInfo,
  { filter, backup, finished }: Pick<RestoreRequest, 'filter'> & { backup: OpenedBackup; finished: FinishedRestores },
): Promise<PlannedStream> {
  const { upload, renamedFrom } = planned;
  if (findUploadEnd(live.config) !== undefined) return await rejectClosedStream(api, planned, live);
  if (upload === undefined || hasLoadingSubject(live.config)) return planned;
  const lacking = await countLackingMessages(api, live, upload);
  const canRepeat = renamedFrom === undefined && filter === undefined;
  const source = findBackupPath({ source: backup.path, backups: [backup] }, upload);
  if (lacking === 0) {
    const names = planned.skipWarning ? [] : await listUnfinishedConsumers(api, live, upload).catch(skipUnlessCanceled);
    if (!names?.length) return warnOfTemporaryValues(planned, live.config);
    const text =
      `The skipped stream lacks these consumers of its backup, or they are still paused for their restore: ${joinFirstNames(names, 10)}. ` +
      'A restore may not have finished. Restore them, unless they were deleted on purpose.';
    const steps = canRepeat ? names.map((name) => createConsumerStep(planned.name, name, source)) : [];
    const differences = names.map((name): Difference => ({
      kind: 'missingConsumer',
      what: `consumer ${name}`,
      expected: 'present',
      actual: 'missing or paused',
    }));
    return withSkipWarning(planned, text, steps, (await mayBeLeftover(live, upload, finished)) ? differences : []);
  }
  const isUnfinished = await isUnfinishedUpload(api, live, upload).catch(skipUnlessCanceled);
  if (isUnusedStream(live) && !isUnfinished) return planned;
  const { messages, firstSeq, lastSeq } = upload.summary;
  const isExact = filter === undefined && BigInt(messages) === lastSeq - firstSeq + 1n;
  const cause = isUnfinished
    ? 'Its upload did not finish.'
    : 'An upload may not have finished, or an older backup was restored.';
  const text =
    `The skipped stream lacks ${isExact ? '' : 'up to '}${groupDigits(lacking)} of the ${countOf(messages, 'message')} in its backup. ${cause}` +
    (canRepeat ? '' : ' To complete it, replace it.');
  const steps = canRepeat ? [createCompletionStep(source, live.config)] : [];
  const difference = {
    kind: 'lastSeq' as const,
    what: 'lastSeq',
    expected: String(lastSeq),
    actual: String(live.state.lastSeq),
  };
  const isDifference = isUnfinished || (mayBePartial(live, upload) && (await mayBeLeftover(live, upload, finished)));
  return withSkipWarning(planned, text, steps, isDifference ? [difference] : []);
}

/** Returns whether an unfinished restore of a backup can have left a stream. */
export async function mayBeLeftover(
  live: StreamInfo,
  saved: SavedStream,
  finished: FinishedRestores,
): Promise<boolean> {
  return !isOlderThanBackup(live, saved) && !(await finished.includes(live, backupTimeOf(saved)));
}

function warnOfTemporaryValues(planned: PlannedStream, live: StreamConfig): PlannedStream {
  const error = findUnfinishedRestoreError(live);
  if (error === undefined) return planned;
  const differences = listTemporaryValues(live).map(({ field, planned: own, relaxed }): Difference => ({
    kind: 'configuration',
    what: field,
    expected: String(own),
    actual: String(relaxed),
  }));
  return withSkipWarning(planned, error.message, error.steps ?? [], differences);
}

/** Returns the time of a backup in milliseconds since 1970, or else that of its last message. */
function backupTimeOf({ source, summary }: SavedStream): number {
  return parseTimeMs(source.manifestEntry?.takenAt ?? summary.lastTime);
}

/** Returns whether a stream provably existed before its backup. A V1 upload keeps the creation time, so that proves nothing. */
function isOlderThanBackup({ created }: StreamInfo, upload: SavedStream): boolean {
  const isOriginal = created === upload.source.manifestEntry?.sample?.['created'];
  return upload.summary.format === 'v2' && (isOriginal || Date.parse(created) < backupTimeOf(upload));
}

/** Only a V2 upload can leave a part. An emptied stream whose last message is newer than the backup shows no trace of one. */
function mayBePartial({ state }: StreamInfo, upload: PlannedUpload): boolean {
  return upload.summary.format === 'v2' && (state.messages > 0 || parseTimeMs(state.lastTime) <= backupTimeOf(upload));
}

function withSkipWarning(
  planned: PlannedStream,
  text: string,
  advised: NextStep[],
  differences: Difference[],
): PlannedStream {
  const steps = stepsFieldOf([{ steps: advised }]);
  return {
    ...planned,
    ...steps,
    skipWarning: text,
    shortfall: { differences, advice: [{ text, ...steps }], ...steps },
  };
}

/** Returns the durable consumers that a restore creates after the upload, and that are missing or on hold. Most streams need no request. */
export async function listUnfinishedConsumers(
  api: JetStreamApi,
  { config, state }: StreamInfo,
  { source, summary }: SavedStream,
): Promise<string[]> {
  const late = source.missingConsumers.filter((each) => isUsersDurableConsumer(each.config) && !isOnHold(each.config));
  if (late.length === 0 || state.lastSeq < summary.lastSeq) return [];
  const { consumers, missing: unresponsive } = await api.readConsumerListing(config.name);
  const live = new Map(consumers.map((each) => [each.name, each.config]));
  return late.flatMap(({ name, config: saved }) => {
    const found = live.get(name);
    if (found !== undefined) return isOnHold(found) ? name : [];
    // The server deletes a consumer with an inactive_threshold by itself, so its absence is no sign of a killed restore.
    return unresponsive.includes(name) || inactiveThresholdMsOf(saved) < Infinity ? [] : name;
  });
}

/** Rejects a repeated restore unless the closed upload of the earlier one holds only messages of the same archive. */
export async function checkEarlierUpload(api: JetStreamApi, planned: PlannedStream): Promise<PlannedStream> {
  const { name, action, upload } = planned;
  if (action !== 'restore' || upload === undefined) return planned;
  const found = await readAvailability(api, name);
  if ('info' in found)
    return holdsOnlyArchiveData(found.info.state, upload)
      ? planned
      : await rejectClosedStream(api, planned, found.info);
  // Only the reply "not found" shows that the name has no data.
  const hasNoData = await api.findStream(name).then((info) => info === undefined, skipUnlessCanceled);
  return hasNoData ? planned : rejectPlannedStream(planned, unavailableStreamError(name));
}

async function rejectClosedStream(api: JetStreamApi, planned: PlannedStream, live: StreamInfo): Promise<PlannedStream> {
  const { name } = planned;
  return rejectPlannedStream(
    planned,
    (await findClosedStreamError(api, name, live)) ?? createPlaceholderSubjectError(name),
  );
}

/** Returns the step that completes a stream which has only the first part of a backup. */
export function createCompletionStep(
  source: string,
  config: StreamConfig,
  { canPause = true, condition = '' } = {},
): RestoreStep & { goal: string } {
  // A merge in place does not apply the deletion of a key whose earlier value is in the stream.
  const hasKeyHistory = findBucket(config)?.kind === 'kv' && config['max_msgs_per_subject'] !== 1;
  const canMerge = canPause && !hasKeyHistory && findMergeObstacle(config) === undefined;
  return {
    kind: 'restore',
    source,
    streams: [config.name],
    existing: canMerge ? 'merge' : 'replace',
    goal: `complete ${config.name}${condition}${hasKeyHistory ? ', and set any newer values aside' : ''}`,
  };
}

/** Returns an upper bound for the backup's messages after the part that a stream has received. */
async function countLackingMessages(api: JetStreamApi, live: StreamInfo, upload: PlannedUpload): Promise<number> {
  const { state, created } = live;
  const { lastSeq, messages } = upload.summary;
  if (!startsWithArchiveData(state, upload)) return 0;
  // Publishers continue a restored part at the sequences of the missing messages.
  const isRestored = state.messages > 0 && Date.parse(state.firstTime) < Date.parse(created);
  const newer = isRestored ? await findNewerMessages(api, live, upload) : undefined;
  const reusedCount = newer?.hasReusedSequences ? newer.count : 0;
  return Math.max(0, Math.min(messages, Number(lastSeq - state.lastSeq) + reusedCount));
}

/** A V2 archive starts with its consumers, so only a part of it leaves them ahead of a restored stream. */
async function isUnfinishedUpload(api: JetStreamApi, live: StreamInfo, upload: PlannedUpload): Promise<boolean> {
  const { config, state, created } = live;
  const isOriginal = created === upload.source.manifestEntry?.sample?.['created'];
  if (upload.summary.format !== 'v2' || isOriginal || state.consumerCount === 0) return false;
  return (await findConsumersAhead(api, live, await api.listConsumers(config.name))).length > 0;
}
