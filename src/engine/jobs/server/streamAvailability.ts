import { toBackupError } from '../../errors';
import type { StreamInfo } from '../../model';
import { apiRequest, serverCodes } from '../../nats/api/apiRequest';
import type { JetStreamApi } from '../../nats/api/jetstreamApi';
import { toStreamInfo } from '../../nats/api/replies';
import { offlineReasonOf } from '../../nats/api/serverTexts';
import { raceWithAbort } from '../../util/async/abort';
import { poll } from '../../util/async/retry';
import { isMetaLeaderMissing, leaderlessStreamError } from './findAssignedStream';

/** Time to wait for a leader. An election takes up to 9 s, and a replica without a leader replies only after 10 s. */
export const electionTimeoutMs = 12_000;
const replyTimeoutMs = 2000;
const pollIntervalMs = 500;

/**
 * The reason why a stream cannot be backed up. `peersOffline` (10118) can also be caused by a restart, and `noReply`
 * by an election, a network partition or a crash in the last four minutes. `noQuorum` means that a
 * replica is still running. An `unlisted` stream replies but cannot be backed up, and is a partial stream left by a
 * failed restore (2.15+).
 */
export type LossEvidence = 'peersOffline' | 'noReply' | 'noQuorum' | 'unlisted';

/** A stream that cannot be backed up, and that may be lost. */
export type UnreachableStream =
  | { kind: 'peersOffline' | 'noReply' }
  | { kind: 'noQuorum' | 'unlisted'; info: StreamInfo };

/** Whether a stream can be read, and if not, why. */
export type StreamAvailability =
  | { kind: 'available'; info: StreamInfo }
  | { kind: 'deleted' }
  | { kind: 'keptOffline'; reason: string }
  | UnreachableStream;

/**
 * Polls a stream until it has a leader or an election would have ended, and returns the last result.
 *
 * @param deadline End of the wait, on the `performance.now()` clock. The stream is queried at least once.
 * @throws BackupError `cancelled`, or an error of `apiRequest` that is unrelated to the stream's availability.
 */
export async function awaitStreamLeader(
  api: JetStreamApi,
  stream: string,
  signal: AbortSignal,
  deadline = performance.now() + electionTimeoutMs,
): Promise<StreamAvailability> {
  const description = `Waiting for stream ${stream}`;
  const availability = await poll(() => raceWithAbort(readAvailability(api, stream), signal, description), {
    delayMs: pollIntervalMs,
    abort: { signal, what: description },
    isDone: (each) => !isUnreachable(each) || performance.now() >= deadline,
  });
  const isMissingFromListing =
    availability.kind === 'available' && (await raceWithAbort(isUnlisted(api, availability.info), signal, description));
  return isMissingFromListing ? { kind: 'unlisted', info: availability.info } : availability;
}

export function isUnreachable(availability: StreamAvailability): availability is UnreachableStream {
  return availability.kind !== 'available' && availability.kind !== 'deleted' && availability.kind !== 'keptOffline';
}

/**
 * Queries a stream's availability once.
 *
 * @throws BackupError from `apiRequest`, if the error is unrelated to the stream's availability.
 */
export async function readAvailability(api: JetStreamApi, stream: string): Promise<StreamAvailability> {
  try {
    const tokens = ['STREAM', 'INFO', stream];
    const reply = await apiRequest(api.connection, tokens, `Reading stream ${stream}`, undefined, replyTimeoutMs);
    const info = toStreamInfo(reply);
    return { kind: leaderlessStreamError(info) === undefined ? 'available' : 'noQuorum', info };
  } catch (thrown) {
    const error = toBackupError(thrown);
    const { code, serverCode } = error;
    if (serverCode === serverCodes.allPeersOffline) return { kind: 'peersOffline' };
    if (serverCode === serverCodes.keptOffline) return { kind: 'keptOffline', reason: offlineReasonOf(error) };
    if (isMetaLeaderMissing(thrown)) return { kind: 'noReply' };
    if (code !== 'streamNotFound') throw thrown;
    return await classifyNotFoundStream(api, stream);
  }
}

/**
 * Returns whether the stream has a leader and no other replicas, as a partially restored stream does regardless of its
 * configuration.
 */
export function isLeaderOnlyReplica({ cluster }: StreamInfo): boolean {
  return cluster?.leader !== undefined && cluster.replicas.length === 0;
}

/** Returns whether a stream is the partial leftover of a failed restore, which is always listed under `missing`. */
async function isUnlisted(api: JetStreamApi, info: StreamInfo): Promise<boolean> {
  if (!api.rules.failedRestoreLeavesPartialStream || !isLeaderOnlyReplica(info)) return false;
  return (await api.listStreams()).missing.includes(info.config.name);
}

/**
 * Checks the stream names to distinguish a deleted stream from an unresponsive one. A server also replies "not found"
 * for an assigned stream that it is still loading or cannot open.
 */
async function classifyNotFoundStream(api: JetStreamApi, stream: string): Promise<StreamAvailability> {
  return { kind: (await api.streamNames()).includes(stream) ? 'noReply' : 'deleted' };
}
