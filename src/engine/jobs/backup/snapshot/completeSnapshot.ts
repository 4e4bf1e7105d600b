import { join } from 'node:path';
import { archiveFileNameOf } from '../../../backupSet/layout/layout';
import type { Encryption } from '../../../encryption/fileKeys';
import type { PlainError } from '../../../errors';
import type { ConnectionSettings, StreamConfig, StreamInfo, StreamState } from '../../../model';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import { describeMessageRisk, maxMessageBytesOf, safeMessageBytes } from '../../../nats/api/leafNodeLimits';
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
import { countOf } from '../../../util/text/countOf';
import { countSubjectsAtRisk, wereExpiredOrConsumed } from './omittedSubjects';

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
 * Appends the messages published during a snapshot to its archive, if the archive may lack subjects. If they cannot be
 * appended, the snapshot is unchanged and `error` reports how many subjects may be missing.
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
  if (subjectsAtRisk === 0) return {};
  const { config, summary } = snapshot;
  const blockingError =
    summary.format === 'v1' ? cannotExtendV1Error : await findLeafNodePayloadError(context.api, info, config);
  const result = blockingError === undefined ? await runTailTask(context, info, snapshot) : { error: blockingError };
  if (result.error === undefined) return result;
  if (wereExpiredOrConsumed(snapshot, after)) return {};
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
): Promise<SnapshotRewriteResult> {
  const { pool, settings, tailReadSemaphore, log, signal } = context;
  const { config, summary, seconds } = snapshot;
  const task: TailTask = {
    kind: 'tail',
    ...toSnapshotToRewrite(context, snapshot),
    settings,
    created,
    after: summary.lastSeq,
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
