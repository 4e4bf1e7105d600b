import { BackupError } from '../../errors';
import type { JsonObject, SequenceRange, StreamInfo, StreamState } from '../../model';
import { isLeaderless } from '../../util/isLeaderless';
import { appendRange, countSequences } from '../../util/sequenceRanges';
import type { ServerConnection } from '../connection/serverConnection';
import { apiRequest } from '../api/apiRequest';
import { listOf, numberOf, objectOf, toStreamInfo } from '../api/replies';

const defaultMaxPayload = 1024 * 1024;
/** Approximate size of the protocol line with which a consumer delivers a message. */
const deliveryBytes = 125;

/** A stream at one moment. */
export interface LiveSequences extends StreamInfo {
  /** The state as the server sent it, without the list of deleted sequences. */
  stateJson: JsonObject;
  /** The sequences of the messages. Undefined if the server cannot list them. */
  ranges: SequenceRange[] | undefined;
}

/**
 * Reads a stream's configuration and state together with the sequences of its messages.
 *
 * @throws BackupError as `apiRequest`; `serverError` if the stream has no leader
 */
export async function readLiveSequences(connection: ServerConnection, stream: string): Promise<LiveSequences> {
  const live = await readStreamMoment(connection, stream);
  const shouldList = live.ranges === undefined && canListGaps(live.state, connection.info.maxPayload);
  return shouldList ? await readStreamMoment(connection, stream, { deleted_details: true }) : live;
}

/** Like {@link readLiveSequences}, with one request. Without `deleted_details`, a stream with gaps has no ranges. */
export async function readStreamMoment(
  connection: ServerConnection,
  stream: string,
  body?: JsonObject,
): Promise<LiveSequences> {
  const reply = await apiRequest(connection, ['STREAM', 'INFO', stream], `Reading stream ${stream}`, body, 30_000);
  const { deleted, ...stateJson } = objectOf(reply['state']);
  const info = toStreamInfo(reply);
  if (isLeaderless(info)) throw new BackupError('serverError', `Stream ${stream} has no leader.`);
  return { ...info, stateJson, ranges: buildRanges(info, listOf(deleted).map(numberOf)) };
}

/** Estimates the size of a stream's messages above a sequence from their average size. */
export function estimateBytesAfter({ bytes, messages, lastSeq }: StreamState, seq: bigint): number {
  return Math.round(bytes * Math.min(1, Math.max(0, Number(lastSeq - seq)) / Math.max(1, messages)));
}

/** Estimates the bytes that a scan must read because a server with default limits cannot list the gaps. */
export function estimateScanBytes(state: StreamState): number {
  return canListGaps(state, defaultMaxPayload) ? 0 : state.bytes + state.messages * deliveryBytes;
}

/** The list has no pages, and a reply above `max_payload` would close a leaf node connection. */
function canListGaps({ firstSeq, lastSeq, messages }: StreamState, maxPayload: number): boolean {
  return (Number(lastSeq - firstSeq) + 1 - messages) * `${lastSeq},`.length <= maxPayload / 2;
}

/** Returns undefined if the list does not explain the message count. Server 2.9.10 returns incomplete lists. */
function buildRanges({ state }: StreamInfo, deleted: number[]): SequenceRange[] | undefined {
  if (state.lastSeq > Number.MAX_SAFE_INTEGER) return undefined;
  if (state.messages === 0) return [];
  const ranges: SequenceRange[] = [];
  const lastSeq = Number(state.lastSeq);
  let next = Number(state.firstSeq);
  for (const seq of [...deleted.filter((each) => each <= lastSeq).sort((a, b) => a - b), lastSeq + 1]) {
    if (seq > next) appendRange(ranges, next, seq - 1);
    next = Math.max(next, seq + 1);
  }
  return countSequences(ranges) === state.messages ? ranges : undefined;
}
