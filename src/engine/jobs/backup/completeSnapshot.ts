import { join } from 'node:path';
import { archiveNames } from '../../backupSet/layout/layout';
import type { PlainError } from '../../errors';
import type { ConnectionSettings, StreamConfig, StreamInfo, StreamState } from '../../model';
import type { JetStreamApi } from '../../nats/api/jetstreamApi';
import { numberOf, toStreamState } from '../../nats/api/replies';
import type { BackupTaskResult, TailTask, TailTaskResult } from '../../transfer/threads/transferTasks';
import type { WorkerPool } from '../../transfer/threads/workerPool';
import type { AtMost } from '../../util/atMost';
import { countOf } from '../../util/countOf';
import { formatBytes } from '../../util/formatBytes';

/** A longer snapshot leaves a longer tail, so the limit is twice its duration if that is more. */
const minTimeLimitMs = 60_000;
/** Room in a `STREAM.MSG.GET` reply for the subject, which may be 4 KiB of escaped characters, and the other fields. */
const replyOverheadBytes = 32 * 1024;

const cannotExtendV1: PlainError = {
  code: 'changedMeanwhile',
  message: 'That needs nats-server 2.15 or later. Back up the stream again at a quieter time.',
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
  /** Limits how many streams are read on at once, since each has many requests in the server's queue. */
  tails: AtMost;
  log: (level: 'info' | 'warning' | 'error', text: string) => void;
  signal: AbortSignal;
}

/**
 * Whether a snapshot may lack subjects that the stream had throughout. A snapshot can omit a message that is overwritten
 * before the server reads it, and the message that replaced it lies beyond the snapshot's last sequence.
 *
 * @param after the stream's state after the snapshot, if it is known
 */
export function mayLackSubjects({ config, state, summary }: Snapshot, after: StreamState | undefined): boolean {
  const hasTail = after === undefined || after.lastSeq > summary.lastSeq;
  if (!hasTail || countOmitted({ state, summary }) <= 0) return false;
  const hasRollups = config['allow_rollup_hdrs'] === true;
  // A V1 snapshot keeps what a per-subject limit replaces. It cannot be extended, so expiry must not be mistaken for a loss.
  if (summary.format === 'v1') return hasRollups && !config['max_age'] && config['allow_msg_ttl'] !== true;
  return hasRollups || (Number(config['max_msgs_per_subject'] ?? 0) > 0 && config['discard_new_per_subject'] !== true);
}

function countOmitted({ state, summary }: Pick<Snapshot, 'state' | 'summary'>): number {
  return toStreamState(state).messages - summary.messages - (summary.uncounted ?? 0);
}

/**
 * Adds the messages that were published during a snapshot to its archive. If they cannot be read, the snapshot stays as it
 * is, and `error` says how many subjects may be missing.
 *
 * @throws BackupError as `appendTail`
 */
export async function completeSnapshot(
  { api, pool, settings, tails, log, signal }: TailContext,
  info: StreamInfo,
  snapshot: Snapshot,
): Promise<TailTaskResult> {
  const { config, state, summary, folder, seconds } = snapshot;
  const obstacle = summary.format === 'v1' ? cannotExtendV1 : leafLinkRisk(api, info, config);
  if (obstacle !== undefined) return { error: subjectsMissing(snapshot, obstacle) };
  const task: TailTask = {
    kind: 'tail',
    settings,
    stream: config.name,
    created: info.created,
    config,
    state,
    folder,
    archivePath: join(folder, archiveNames.v2),
    after: summary.lastSeq,
    timeLimitMs: Math.max(minTimeLimitMs, 2000 * seconds),
  };
  log('info', `Messages of stream ${config.name} were overwritten during the snapshot. Adding their replacements.`);
  const result = await tails.run(() => pool.run(task, () => undefined, signal));
  return result.error === undefined ? result : { error: subjectsMissing(snapshot, result.error) };
}

/** A reply above `max_payload` closes a leaf node connection for all its clients, and base64 makes a message a third larger. */
function leafLinkRisk(api: JetStreamApi, { cluster }: StreamInfo, config: StreamConfig): PlainError | undefined {
  const { clusterName, maxPayload } = api.server;
  if (api.answersItself && (!cluster?.name || cluster.name === clusterName)) return undefined;
  const safeSize = Math.max(1, Math.floor((Math.max(maxPayload / 2, maxPayload - replyOverheadBytes) * 3) / 4));
  const maxSize = Number(config['max_msg_size'] ?? -1);
  if (maxSize > 0 && maxSize <= safeSize) return undefined;
  const message =
    `The stream may be behind a leaf node connection, which reading a message above ${formatBytes(safeSize)} would close. ` +
    `Connect directly to the stream's cluster, or set its max_msg_size to ${safeSize} or less.`;
  return { code: 'notSupported', message };
}

function subjectsMissing({ config, state, summary }: Snapshot, cause: PlainError): PlainError {
  const omitted = countOmitted({ state, summary });
  const subjects = Math.min(omitted, numberOf(state['num_subjects']) || omitted);
  const message =
    `Up to ${countOf(subjects, 'subject')} of stream ${config.name} may be missing or outdated in the backup. ` +
    `Messages were overwritten during the snapshot, and their replacements could not be added. ${cause.message}`;
  return { ...cause, message };
}
