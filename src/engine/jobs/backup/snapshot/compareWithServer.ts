import { messageOf } from '../../../errors';
import type { ArchiveSummary, StreamConfig, StreamInfo, StreamState } from '../../../model';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import { toStreamState } from '../../../nats/api/replies';
import type { ComparedArchive } from '../../../results/runResults';
import type { BackupTaskResult } from '../../../transfer/threads/transferTasks';
import { countOf } from '../../../util/text/countOf';
import type { ServerWatch } from '../../server/serverWatch';
import { hasLostLastSequence, countRemovedMessages } from '../../source/announcedState';
import type { ListedStream } from '../buildBackupManifest';
import { findVanishedMessages, type VanishedMessages } from '../vanishedMessages';
import { checkCompleteness, explainMissingMessages } from './completeness';
import { findOmittedConsumers, type OmittedConsumers } from './omittedConsumers';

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
  server: ServerWatch,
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
    server.requestWithRetry(sendRequest).catch((error: unknown) => void requestErrors.push(messageOf(error)));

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
