import type { ArchiveFormat } from '../../../model';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import { canReadMessages, safeReplyBytes } from '../../../nats/api/leafNodeLimits';
import type { IncrementParent } from '../../../transfer/threads/incrementTasks';
import { bucketOf } from '../../../util/bucketNames';
import { optionName } from '../../../util/userTerms';
import type { BackupRequest } from '../backupRequest';
import type { ListedStream } from '../buildBackupManifest';
import type { Predecessor } from './findPredecessors';

/** Share of new bytes above which an increment saves too little space to be worth its slower transfer. */
const maxNewShare = 0.7;

export const unlistedConsumersReason = 'Not all consumers could be listed.';

interface ReaderConditions {
  api: JetStreamApi;
  isApiImported: boolean;
  request: Pick<BackupRequest, 'settings' | 'checkMessages' | 'memoryStreams' | 'safety'>;
}

type ReadStream = Pick<ListedStream, 'info' | 'offlineConsumers' | 'listingDenial'>;

/** Returns why a run cannot create temporary consumers on any stream, as a sentence, or undefined if it can. */
export function findAccessObstacle({ isApiImported, request: { settings } }: ReaderConditions): string | undefined {
  if (settings.readOnly === true && settings.allowsBackupConsumer !== true) return 'The context is read-only.';
  return isApiImported ? 'The JetStream API is imported from another account.' : undefined;
}

/** Returns why a stream cannot be backed up through a temporary consumer, as a sentence, or undefined if it can. */
export async function findReaderObstacle(
  { info, offlineConsumers = [], listingDenial }: ReadStream,
  conditions: ReaderConditions,
): Promise<string | undefined> {
  const { api, request } = conditions;
  const { retention = 'limits', sources } = info.config;
  if (retention !== 'limits') return `A consumer would affect a stream with ${retention} retention.`;
  const accessObstacle = findAccessObstacle(conditions);
  if (accessObstacle !== undefined) return accessObstacle;
  if (request.checkMessages && info.config.storage !== 'memory') return 'A check reads every message.';
  if (listingDenial !== undefined || offlineConsumers.length > 0) return unlistedConsumersReason;
  // A server adds a header to each sourced message, which can push it above `max_payload`.
  if (sources !== undefined && (await safeReplyBytes(api, info).catch(() => 0)) !== Infinity)
    return 'Reading its sourced messages could close a leaf node connection.';
  return undefined;
}

/** Like {@link findReaderObstacle}, for a memory stream that its server cannot snapshot. */
export async function findMemoryReadObstacle(
  stream: ReadStream,
  conditions: ReaderConditions,
): Promise<string | undefined> {
  const { api, request } = conditions;
  // A safety backup is only of use if the server can put it back, and these servers restore no messages into memory.
  if (request.safety !== undefined) return 'This operation needs a snapshot.';
  if (request.memoryStreams === false) return 'Reading it through a consumer is turned off.';
  const obstacle = await findReaderObstacle(stream, conditions);
  if (obstacle !== undefined || request.memoryStreams === true) return obstacle;
  if (await canReadMessages(api, stream.info).catch(() => false)) return undefined;
  return (
    "Reading a message above the connected server's max_payload could close a leaf node connection. Connect directly to " +
    `the stream's cluster, or, if it has no such message, set the option ${optionName('memoryStreams')}.`
  );
}

/** Returns the format of a full backup of a stream. */
export function fullFormatOf({ rules }: JetStreamApi, { info }: ListedStream): ArchiveFormat {
  return rules.readsArchiveV2 || info.config.storage === 'memory' ? 'v2' : 'v1';
}

/**
 * Returns what a worker needs to continue a predecessor, or a sentence that explains why it should not.
 */
export function planIncrement(
  { stream, entry, sequences }: Predecessor,
  format: ArchiveFormat,
  { ignoresIncrementSize = false }: BackupRequest,
): IncrementParent | string {
  const { ancestors = [] } = stream;
  if (entry.format !== format) return 'The archive format of the server has changed.';
  if (sequences === undefined) return 'The previous backup has too many gaps between its sequences.';
  if (bucketOf(entry.name) !== undefined && sequences.entries === undefined)
    return 'The previous backup did not count the entries of the bucket.';
  const [baseBytes = 0, ...incrementBytes] = [...ancestors, stream].map(({ archiveBytes }) => archiveBytes);
  if (!ignoresIncrementSize && incrementBytes.reduce((sum, bytes) => sum + bytes, 0) > baseBytes)
    return 'The increments have become larger than their base.';
  return {
    ...sequences,
    created: entry.created ?? '',
    lastSeq: BigInt(entry.lastSeq),
    averageMessageBytes: entry.bytes / Math.max(1, entry.messages),
    maxNewShare: ignoresIncrementSize ? 1 : maxNewShare,
  };
}
