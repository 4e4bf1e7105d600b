import { isTemporaryReader } from '../../../config/names/isTemporaryReader';
import { messageOf } from '../../../errors';
import type {
  ArchiveSummary,
  ConsumerListing,
  ConsumerPosition,
  ConsumerSnapshot,
  SequencePair,
  StreamConfig,
  StreamInfo,
  StreamState,
} from '../../../model';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import { toStreamState } from '../../../nats/api/replies';
import type { ComparedArchive } from '../../../results/runResults';
import type { BackupTaskResult } from '../../../transfer/threads/transferTasks';
import { minBigint } from '../../../util/bigintBounds';
import { countOf } from '../../../util/text/format';
import { countRemovedMessages, hasLostLastSequence } from '../../source/announcedState';
import type { ListedStream } from '../buildBackupManifest';
import { findVanishedMessages, type VanishedMessages } from '../vanishedMessages';
import { checkCompleteness, explainMissingMessages } from './completeness';

export interface RequestSender {
  /** Sends a request about a stream, and repeats it after an outage. */
  requestWithRetry<T>(send: () => Promise<T>, stream: string): Promise<T>;
}

/** Result of comparing a snapshot with the live stream. */
export interface SnapshotComparison extends OmittedConsumers {
  compared: ComparedArchive;
  /** The live stream. Absent if it was deleted or the server did not respond. */
  live?: StreamInfo;
  vanished?: VanishedMessages;
}

/**
 * Compares a verified archive with the live stream. If the server does not respond, the archive is kept as "not
 * compared".
 *
 * @param isRetry Whether an earlier attempt failed. The server may have lost messages during that attempt.
 * @throws BackupError `archiveMismatch`
 */
export async function compareWithServer(
  requests: RequestSender,
  api: JetStreamApi,
  backup: ListedStream,
  withConsumers: boolean,
  { summary, config, state }: BackupTaskResult,
  isRetry = false,
): Promise<SnapshotComparison> {
  const { name } = backup.info.config;
  const announced = toStreamState(state);
  const requestErrors: string[] = [];
  const query = <T>(sendRequest: () => Promise<T>) =>
    requests.requestWithRetry(sendRequest, name).catch((error: unknown) => void requestErrors.push(messageOf(error)));

  const after = await query(async () => ({ stream: await api.findStream(name) }));
  const live = after?.stream;
  if (after !== undefined) checkCompleteness(name, summary, announced, live?.state);

  const isStreamDeleted = after !== undefined && live === undefined;
  const { listingDenial } = backup;
  const omitted =
    isStreamDeleted || !withConsumers || listingDenial !== undefined
      ? { missingConsumers: [], offlineConsumers: [] }
      : await findOmittedConsumers(backup, summary, live, () => query(() => api.readConsumerListing(name)));
  const before = isRetry ? backup.info.state : announced;
  const vanished =
    live?.created === backup.info.created ? findVanishedMessages(config, summary, before, live.state) : undefined;
  const found = { ...omitted, ...(live && { live }), ...(vanished && { vanished }) };

  const [notComparedBecause = explainUnlistedConsumers(api, backup, summary, live)] = requestErrors;
  const statistics = { announced: announced.messages };
  if (notComparedBecause !== undefined) {
    return { ...found, compared: { ...statistics, compared: 'notCompared', notComparedBecause } };
  }
  if (vanished !== undefined) {
    const missingCount = Math.max(vanished.count, announced.messages - summary.messages);
    const differsBecause = explainMissingMessages(config, missingCount, true);
    return { ...found, compared: { announced: summary.messages + missingCount, compared: 'differs', differsBecause } };
  }
  const differsBecause = explainDifference(config, summary, announced);
  if (differsBecause === undefined) return { ...found, compared: { ...statistics, compared: 'equal' } };
  return { ...found, compared: { ...statistics, compared: 'differs', differsBecause } };
}

/**
 * Explains why an archive may lack consumers that the user may not list. Returns undefined if the count of a standalone
 * server shows that none is missing. A cluster's count is unreliable.
 */
function explainUnlistedConsumers(
  api: JetStreamApi,
  { listingDenial, info }: ListedStream,
  { consumers }: ArchiveSummary,
  live: StreamInfo | undefined,
): string | undefined {
  const { consumerCount } = (live ?? info).state;
  if (listingDenial === undefined || (!api.clustered && consumerCount <= consumers.length)) return undefined;
  return (
    `Only its messages were checked, and consumers may be missing: the backup has ${countOf(consumers.length, 'consumer')}, ` +
    `and the stream's leader reports ${consumerCount}. ${listingDenial}`
  );
}

/**
 * Explains how an archive differs from the stream state in the snapshot response. Returns undefined if both have the
 * same message count and continue from the same sequence.
 */
function explainDifference(config: StreamConfig, summary: ArchiveSummary, announced: StreamState): string | undefined {
  const extraCount = summary.messages + (summary.uncounted ?? 0) - announced.messages;
  if (extraCount < 0 && summary.truncated !== undefined) return 'the server still counts messages that it has lost';
  if (extraCount < 0) return explainMissingMessages(config, -extraCount);
  if (hasLostLastSequence(summary, announced)) {
    return `the server saved ${summary.lastSeq} as the last sequence, but the stream was at ${announced.lastSeq}`;
  }
  const reappearedCount = countRemovedMessages(summary, announced);
  const causes = [
    ...(extraCount > reappearedCount
      ? [`${countOf(extraCount - reappearedCount, 'more message')} arrived during the snapshot`]
      : []),
    ...(reappearedCount > 0
      ? [`${countOf(reappearedCount, 'message')} had been removed, but the server did not record which`]
      : []),
  ];
  return causes.length === 0 ? undefined : causes.join(', and ');
}

/** Consumers of a stream that are missing from its archive. */
interface OmittedConsumers {
  /** Consumers that responded before or after the snapshot. They are saved in the manifest. */
  missingConsumers: ConsumerSnapshot[];
  /** Consumers that never responded and are therefore missing from the backup. */
  offlineConsumers: string[];
}

/**
 * Finds the consumers that a snapshot omitted, except temporary readers and those that have since been deleted.
 *
 * @param live The stream after the snapshot, if the server responded.
 * @param listConsumers Lists the consumers. Returns undefined if the server does not respond.
 */
async function findOmittedConsumers(
  { info, consumers: before = [], offlineConsumers: offlineBefore = [] }: ListedStream,
  summary: ArchiveSummary,
  live: StreamInfo | undefined,
  listConsumers: () => Promise<ConsumerListing | undefined>,
): Promise<OmittedConsumers> {
  const saved = new Set(summary.consumers.map(({ name }) => name));
  const known = new Set(before.map(({ name }) => name));
  const mayLackConsumers =
    [...known, ...offlineBefore].some((name) => !saved.has(name)) || (live?.state.consumerCount ?? 0) > saved.size;
  if (!mayLackConsumers) return { missingConsumers: [], offlineConsumers: [] };

  // Without a response, use the earlier listing. Saving a deleted consumer is better than losing an existing one.
  const after = (await listConsumers()) ?? { consumers: before, missing: offlineBefore };
  const offline = new Set(after.missing);
  const missingConsumers = [...after.consumers, ...before.filter(({ name }) => offline.has(name))]
    .filter(({ name, config }) => !saved.has(name) && (known.has(name) || config.durable_name !== undefined))
    .filter(({ config }) => !isTemporaryReader(config, info.config))
    .map(({ name, config, position }) => ({ name, config, position: clampPosition(summary.lastSeq, position) }));
  return { missingConsumers, offlineConsumers: after.missing.filter((name) => !saved.has(name) && !known.has(name)) };
}

/**
 * Clamps a position to the archive's last sequence. A position read after the snapshot may be beyond it, which would
 * make the consumer skip new messages after a restore.
 */
function clampPosition(lastSeq: bigint, position: ConsumerPosition): ConsumerPosition {
  const clampPair = (pair: SequencePair): SequencePair => ({
    ...pair,
    stream: minBigint(pair.stream, lastSeq),
  });
  return { ...position, delivered: clampPair(position.delivered), ackFloor: clampPair(position.ackFloor) };
}
