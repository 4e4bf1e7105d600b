import { join } from 'node:path';
import { archiveNames } from '../../backupSet/layout/layout';
import type { PlainError } from '../../errors';
import type { ConnectionSettings, StreamConfig, StreamInfo, StreamState } from '../../model';
import type { JetStreamApi } from '../../nats/api/jetstreamApi';
import type { BackupTaskResult, TailTask, TailTaskResult } from '../../transfer/threads/transferTasks';
import type { WorkerPool } from '../../transfer/threads/workerPool';
import type { Semaphore } from '../../util/semaphore';
import { countOf } from '../../util/countOf';
import { formatBytes } from '../../util/formatBytes';
import { countSubjectsAtRisk, wereExpiredOrConsumed } from './omittedSubjects';

/**
 * Minimum time limit for reading the tail, the messages published during a snapshot. A longer snapshot leaves a longer
 * tail, so the limit is twice the snapshot's duration if that is greater.
 */
const minTimeLimitMs = 60_000;
/**
 * Space reserved in a `STREAM.MSG.GET` reply for the subject, which may be 4 KiB of escaped characters, and the other
 * fields.
 */
const replyOverheadBytes = 32 * 1024;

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
  /**
   * Limit on how many streams concurrently read the messages published during their snapshot, because each read queues
   * many requests on the server.
   */
  tailReadSemaphore: Semaphore;
  log: (level: 'info' | 'warning' | 'error', text: string) => void;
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
): Promise<TailTaskResult> {
  const subjectsAtRisk = countSubjectsAtRisk(snapshot, after, context.api.rules);
  if (subjectsAtRisk === 0) return {};
  const { config, summary } = snapshot;
  const blockingError =
    summary.format === 'v1' ? cannotExtendV1Error : findLeafNodePayloadError(context.api, info, config);
  const result = blockingError === undefined ? await runTailTask(context, info, snapshot) : { error: blockingError };
  if (result.error === undefined) return result;
  if (wereExpiredOrConsumed(snapshot, after)) return {};
  const message =
    `Up to ${countOf(subjectsAtRisk, 'subject')} of stream ${config.name} may be missing or outdated in the backup. ` +
    `Messages may have been overwritten during the snapshot, and their replacements could not be added. ` +
    result.error.message;
  return { error: { ...result.error, message } };
}

async function runTailTask(
  { pool, settings, tailReadSemaphore, log, signal }: TailContext,
  { created }: StreamInfo,
  { config, state, summary, folder, seconds }: Snapshot,
): Promise<TailTaskResult> {
  const task: TailTask = {
    kind: 'tail',
    settings,
    stream: config.name,
    created,
    config,
    state,
    folder,
    archivePath: join(folder, archiveNames.v2),
    after: summary.lastSeq,
    timeLimitMs: Math.max(minTimeLimitMs, 2000 * seconds),
  };
  log('info', `Stream ${config.name} changed during its snapshot. Adding the newer messages.`);
  return await tailReadSemaphore.run(() => pool.run(task, () => undefined, signal));
}

/**
 * Returns an error if reading a message could close a leaf node connection for all its clients. That happens if a reply
 * exceeds `max_payload`, and base64 makes a message a third larger.
 */
function findLeafNodePayloadError(
  api: JetStreamApi,
  { cluster }: StreamInfo,
  config: StreamConfig,
): PlainError | undefined {
  const { clusterName, maxPayload } = api.server;
  if (api.isHandledLocally && (!cluster?.name || cluster.name === clusterName)) return undefined;
  const safeSize = Math.max(1, Math.floor((Math.max(maxPayload / 2, maxPayload - replyOverheadBytes) * 3) / 4));
  const maxSize = Number(config['max_msg_size'] ?? -1);
  if (maxSize > 0 && maxSize <= safeSize) return undefined;
  const message =
    `The stream may be behind a leaf node connection, and reading a message larger than ${formatBytes(safeSize)} ` +
    `would close that connection. Connect directly to the stream's cluster, or set its max_msg_size to ${safeSize} or less.`;
  return { code: 'notSupported', message };
}
