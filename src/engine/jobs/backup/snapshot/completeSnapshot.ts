import { join } from 'node:path';
import { archiveFileNameOf } from '../../../backupSet/layout/layout';
import type { Encryption } from '../../../encryption/fileKeys';
import type { PlainError } from '../../../errors';
import type { ConnectionSettings, StreamConfig, StreamInfo, StreamState } from '../../../model';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import { describeMessageRisk, maxMessageBytesOf, safeMessageBytes } from '../../../nats/api/leafNodeLimits';
import { numberOf, toStreamState } from '../../../nats/api/replies';
import type { ServerRules } from '../../../nats/api/serverRules';
import { isBackupConsumerName } from '../../../nats/connection/readOnly';
import type { LogMessage } from '../../../progress';
import type {
  BackupTaskResult,
  SnapshotRewriteResult,
  SnapshotToRewrite,
  TailTask,
} from '../../../transfer/threads/transferTasks';
import type { WorkerPool } from '../../../transfer/threads/workerPool';
import type { Semaphore } from '../../../util/async/semaphore';
import { parseTimeToNanoseconds } from '../../../util/serverTime';
import { countOf } from '../../../util/text/format';

/**
 * Minimum time limit for reading the tail, the messages published during a snapshot. A longer snapshot leaves a longer
 * tail, so the limit is twice the snapshot's duration if that is greater.
 */
const minTimeLimitMs = 60_000;

const cannotExtendV1Error: PlainError = {
  code: 'changedMeanwhile',
  message: 'Adding them requires nats-server 2.15 or later. Back up the stream again when it is less busy.',
};

/** A snapshot on disk. */
export interface Snapshot extends BackupTaskResult {
  folder: string;
  takenAt: Date;
}

export interface TailContext {
  api: JetStreamApi;
  pool: WorkerPool;
  settings: ConnectionSettings;
  /** Undefined if the backup is not encrypted. */
  encryption: Encryption | undefined;
  /** Whether increments may continue the backup. */
  recordsSequences: boolean;
  /**
   * Limit on how many streams concurrently read the messages published during their snapshot, because each read queues
   * many requests on the server.
   */
  tailReadSemaphore: Semaphore;
  log: (level: LogMessage['level'], text: string, options?: Pick<LogMessage, 'brief' | 'affectsResult'>) => void;
  signal: AbortSignal;
}

/**
 * Appends the messages published during a snapshot to its archive, if the archive may lack subjects or ends inside an
 * atomic batch. If they cannot be appended, the snapshot is unchanged and `error` reports what may be missing.
 *
 * @param after The stream's state after the snapshot, if known.
 * @throws BackupError in the same cases as `appendTail`.
 */
export async function completeSnapshot(
  context: TailContext,
  info: StreamInfo,
  snapshot: Snapshot,
  after: StreamState | undefined,
): Promise<SnapshotRewriteResult> {
  const subjectsAtRisk = countSubjectsAtRisk(snapshot, after, context.api.rules);
  const { config, summary } = snapshot;
  if (subjectsAtRisk === 0 && !mayCompleteBatch(snapshot)) return {};
  // A message of the batch may have been overwritten too.
  const shouldCatchUp =
    subjectsAtRisk > 0 || config['allow_rollup_hdrs'] === true || hasOverwritingSubjectLimit(config);
  const blockingError =
    summary.format === 'v1' ? cannotExtendV1Error : await findLeafNodePayloadError(context.api, info, config);
  const result =
    blockingError === undefined ? await runTailTask(context, info, snapshot, shouldCatchUp) : { error: blockingError };
  if (result.error === undefined) return result;
  if (subjectsAtRisk === 0 || wereExpiredOrConsumed(snapshot, after)) {
    if (!mayCompleteBatch(snapshot) || !mayHaveCutBatch(snapshot, after)) return {};
    const text = `The backup of stream ${config.name} ends inside an atomic batch, whose remaining messages could not be added.`;
    return { error: { ...result.error, message: `${text} ${result.error.message}` } };
  }
  const message =
    `Up to ${countOf(subjectsAtRisk, 'subject')} of stream ${config.name} may be missing or outdated in the backup. ` +
    `Messages may have been overwritten during the snapshot, and their replacements could not be added. ` +
    result.error.message;
  return { error: { ...result.error, message } };
}

/**
 * Removes the temporary consumers of other backups from a snapshot. Only a V2 snapshot includes them, because they have
 * memory storage. Returns undefined if the snapshot is unchanged.
 *
 * @throws BackupError in the same cases as `omitReaders`.
 */
export async function removeReadersFromSnapshot(
  context: TailContext,
  snapshot: Snapshot,
): Promise<SnapshotRewriteResult['rewritten']> {
  const task = { kind: 'omitReaders' as const, ...toSnapshotToRewrite(context, snapshot) };
  if (task.readerCount === 0 || snapshot.summary.format === 'v1') return undefined;
  const { rewritten, error } = await context.pool.run(task, () => undefined, context.signal);
  if (error !== undefined) {
    const text =
      `The backup of stream ${task.stream} includes the temporary consumer of another backup, which expires after ` +
      `a restore. It could not be removed: ${error.message}`;
    context.log('warning', text, { affectsResult: true });
  }
  return rewritten;
}

/** Returns whether {@link completeSnapshot} or {@link removeReadersFromSnapshot} may need a worker for a snapshot. */
export function mayNeedRewrite(context: TailContext, snapshot: Snapshot): boolean {
  const { readerCount } = toSnapshotToRewrite(context, snapshot);
  return (
    readerCount > 0 || mayCompleteBatch(snapshot) || countSubjectsAtRisk(snapshot, undefined, context.api.rules) > 0
  );
}

function toSnapshotToRewrite(
  { encryption, recordsSequences }: TailContext,
  { config, state, summary, folder, key }: Snapshot,
): SnapshotToRewrite {
  return {
    stream: config.name,
    config,
    state,
    folder,
    archivePath: join(folder, archiveFileNameOf('v2', key !== undefined)),
    key,
    encryption,
    recordsSequences,
    readerCount: summary.consumers.filter(({ name }) => isBackupConsumerName(name)).length,
  };
}

async function runTailTask(
  context: TailContext,
  { created }: StreamInfo,
  snapshot: Snapshot,
  shouldCatchUp: boolean,
): Promise<SnapshotRewriteResult> {
  const { pool, settings, tailReadSemaphore, log, signal } = context;
  const { config, summary, seconds } = snapshot;
  const task: TailTask = {
    kind: 'tail',
    ...toSnapshotToRewrite(context, snapshot),
    settings,
    created,
    after: summary.lastSeq,
    openBatch: summary.openBatch,
    shouldCatchUp,
    timeLimitMs: Math.max(minTimeLimitMs, 2000 * seconds),
  };
  log('info', `Stream ${config.name} changed during its snapshot. Adding the newer messages.`);
  return await tailReadSemaphore.run(() => pool.run(task, () => undefined, signal));
}

/** Returns an error if reading a newly published message could close a leaf node connection for all its clients. */
async function findLeafNodePayloadError(
  api: JetStreamApi,
  info: StreamInfo,
  config: StreamConfig,
): Promise<PlainError | undefined> {
  const safeSize = await safeMessageBytes(api, info);
  if (maxMessageBytesOf(config) <= safeSize) return undefined;
  return { code: 'notSupported', message: describeMessageRisk(safeSize) };
}

type TakenSnapshot = Pick<BackupTaskResult, 'config' | 'state' | 'summary'>;

/** A V1 archive cannot be extended, so its restore ends before a cut batch. */
function mayCompleteBatch({ config, summary }: TakenSnapshot): boolean {
  return config['allow_atomic'] === true && summary.format === 'v2' && summary.openBatch !== undefined;
}

/**
 * Returns whether the stream may have more of the atomic batch that its snapshot ends in. A server stores a batch message by
 * message, and does not hold a snapshot back until the last.
 *
 * @param after The stream's state after the snapshot, if known.
 */
export function mayHaveCutBatch({ summary: { openBatch } }: TakenSnapshot, after: StreamState | undefined): boolean {
  return openBatch !== undefined && (after === undefined || after.lastSeq > openBatch.seq);
}

/**
 * Returns how many subjects a snapshot may lack although the stream had them throughout. A server omits a message that is
 * overwritten before it is read, and the replacement can lie beyond the snapshot's last sequence.
 *
 * @param after the stream's state after the snapshot, if it is known
 */
function countSubjectsAtRisk(
  { config, state, summary }: TakenSnapshot,
  after: StreamState | undefined,
  { snapshotSuspendsLimits }: ServerRules,
): number {
  if (after !== undefined && after.lastSeq <= summary.lastSeq) return 0;
  const announced = toStreamState(state);
  const missingCount = announced.messages - summary.messages - (summary.uncounted ?? 0);
  const hasRollups = config['allow_rollup_hdrs'] === true;
  const capAtSubjectCount = (omitted: number): number =>
    Math.max(0, Math.min(omitted, numberOf(state['num_subjects']) || omitted));
  if (summary.format === 'v2')
    return hasRollups || hasOverwritingSubjectLimit(config) ? capAtSubjectCount(missingCount) : 0;
  // A V1 archive keeps messages that a per-subject limit overwrites, so only rollups matter. It also includes some
  // newer messages, which can mask omitted messages in the count.
  if (!hasRollups) return 0;
  if (snapshotSuspendsLimits) return capAtSubjectCount(missingCount + Number(summary.lastSeq - announced.lastSeq));
  return config['max_age'] || config['allow_msg_ttl'] === true ? 0 : capAtSubjectCount(missingCount);
}

function hasOverwritingSubjectLimit(config: StreamConfig): boolean {
  return Number(config['max_msgs_per_subject'] ?? 0) > 0 && config['discard_new_per_subject'] !== true;
}

/**
 * Returns whether normal operation explains the omitted messages: they were consumed from a work queue or interest
 * stream, or only the oldest are missing and the first of them has reached `max_age`.
 */
export function wereExpiredOrConsumed(
  { config, state, summary }: TakenSnapshot,
  after: StreamState | undefined,
): boolean {
  const announced = toStreamState(state);
  if ((config.retention ?? 'limits') !== 'limits') return announced.consumerCount > 0;
  const maxAge = BigInt(Number(config['max_age'] ?? 0));
  const hasGaps = summary.lastSeq - summary.firstSeq + 1n > summary.messages;
  if (maxAge <= 0n || hasGaps || after === undefined) return false;
  // The time of the last message stands in for the server's clock.
  return parseTimeToNanoseconds(announced.firstTime) + maxAge <= parseTimeToNanoseconds(after.lastTime);
}
