/**
 * From 2.11 on, a server closes a leaf node connection, for all its clients, if it receives a message above its
 * `max_payload`. API replies are no exception, and no request can limit their size. A reply that may cross such a
 * connection must therefore be known to fit before it is requested.
 */
import { BackupError } from '../../errors';
import type { StreamConfig, StreamInfo } from '../../model';
import { formatBytes } from '../../util/text/format';
import { isServerVersionAtLeast } from '../../util/serverVersion';
import type { JetStreamApi } from './jetstreamApi';
import { mayCrossLeafNode } from './leafNodeRoute';

/** Maximum subject length in bytes, given by the default `max_control_line`. */
export const maxSubjectBytes = 4096;
/** Space reserved in a reply for a subject of escaped characters, the stream's state and its cluster information. */
const replyOverheadBytes = 32 * 1024;
/**
 * Chunk size in bytes for transfers that may cross a leaf node connection. The `max_payload` of other servers is
 * unknown, so this fits into 64 KiB, the chunk size of the NATS CLI, with space for the header of an imported service.
 */
export const leafNodeChunkBytes = 60 * 1024;

/** Returns the number of bytes that a reply from a stream's leader can safely use for messages or lists. */
export async function safeReplyBytes(api: JetStreamApi, info: StreamInfo): Promise<number> {
  const { maxPayload, version } = api.server;
  // The server that receives a reply enforces the limit.
  const isLimited = isServerVersionAtLeast(version, 11) && (await mayCrossLeafNode(api, info));
  return isLimited ? Math.max(maxPayload / 2, maxPayload - replyOverheadBytes) : Infinity;
}

/** Returns the size of the largest message that can safely be requested. Base64 makes a message a third larger. */
export async function safeMessageBytes(api: JetStreamApi, info: StreamInfo): Promise<number> {
  return Math.max(1, Math.floor(((await safeReplyBytes(api, info)) * 3) / 4));
}

/** Returns the size of the largest message that a stream accepts, or infinity if only `max_payload` limits it. */
export function maxMessageBytesOf(config: StreamConfig): number {
  const maxSize = Number(config['max_msg_size'] ?? -1);
  return maxSize > 0 ? maxSize : Infinity;
}

/** Returns whether the stored messages of a stream can be requested without closing a leaf node connection. */
export async function canReadMessages(api: JetStreamApi, info: StreamInfo): Promise<boolean> {
  const safeSize = await safeMessageBytes(api, info);
  const { bytes, messages } = info.state;
  // Lowering `max_msg_size` does not remove larger messages. Only the average size can reveal them.
  const isLimited = maxMessageBytesOf(info.config) <= safeSize && bytes / messages <= safeSize + maxSubjectBytes;
  return bytes <= safeSize || isLimited;
}

/**
 * Checks that the stored messages of a stream can be requested.
 *
 * @throws BackupError `notSupported` if a reply could close a leaf node connection
 */
export async function assertCanReadMessages(api: JetStreamApi, info: StreamInfo): Promise<void> {
  if (!(await canReadMessages(api, info))) throw new BackupError('notSupported', await describeUnreadable(api, info));
}

/** Returns the error message for a stream whose messages must not be requested. */
export async function describeUnreadable(api: JetStreamApi, info: StreamInfo): Promise<string> {
  const risk = describeMessageRisk(await safeMessageBytes(api, info));
  return `Cannot read the messages of stream ${info.config.name}. ${risk}`;
}

/** Explains why messages above `safeSize` bytes must not be requested, and what the user can do. */
export function describeMessageRisk(safeSize: number): string {
  return (
    `The stream may be behind a leaf node connection, and reading a message larger than ${formatBytes(safeSize)} ` +
    `would close that connection. Connect directly to the stream's cluster, or, if it has no larger messages, ` +
    `set its max_msg_size to ${safeSize} or less.`
  );
}
