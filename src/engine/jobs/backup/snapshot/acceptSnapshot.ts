import type { BackupSetWriter } from '../../../backupSet/write/writeSet';
import { encodeArchiveSample } from '../../../catalog/streamSample';
import { hasPlaceholderSubject, createPlaceholderSubjectError } from '../../../config/names/pausedSubject';
import { formatConfiguration } from '../../../config/text/canonicalJson';
import type { ArchiveSummary, StreamInfo } from '../../../model';
import type { ComparedArchive, StreamBackupResult } from '../../../results/runResults';
import { countOf, formatBytes } from '../../../util/text/format';
import { buildNotRestorableField } from '../../source/notRestorable';
import { getDurableConsumerConfigs, createArchiveResult } from '../backupStreams';
import type { ListedStream, StreamBackup } from '../buildBackupManifest';
import { describeComparison } from '../describeComparison';
import {
  findConsumersPastPending,
  invalidAckFloorError,
  mergeIntoErrorField,
  offlineConsumersError,
  truncatedBlockError,
} from '../incompleteBackup';
import { vanishedMessagesError } from '../vanishedMessages';
import { compareWithServer, type RequestSender, type SnapshotComparison } from './compareWithServer';
import { findRolledBackConsumers, explainMissingMessages } from './completeness';
import { completeSnapshot, removeReadersFromSnapshot, type Snapshot, type TailContext } from './completeSnapshot';
import { findSkippedBlockError } from './skippedBlock';

export interface AcceptSnapshotContext extends TailContext {
  set: BackupSetWriter;
  requests: RequestSender;
  withConsumers: boolean;
}

/** Findings of the failed attempts that preceded a snapshot. */
export interface EarlierAttempts {
  /** Whether a snapshot or an increment was attempted, which may have made the server lose messages. */
  isRetry: boolean;
  /** Consumers whose ack floor had passed a pending message. */
  consumersPastPending?: readonly string[];
}

/**
 * Checks a verified snapshot against the server, adds the messages and consumers that the snapshot omitted, and
 * registers its files with the set. If some cannot be added, the snapshot is kept and the result has an `error`.
 *
 * @throws BackupError if the snapshot must be discarded
 */
export async function acceptSnapshot(
  context: AcceptSnapshotContext,
  backup: ListedStream,
  snapshot: Snapshot,
  { isRetry, consumersPastPending: knownPastPending = [] }: EarlierAttempts,
): Promise<StreamBackup> {
  const { set, requests, api, withConsumers } = context;
  const { name } = backup.info.config;
  // A V1 archive has its own copy of the configuration, which the server reads after sending the snapshot response.
  // Check both copies for the placeholder subject of a replace or deletion in progress.
  if (hasPlaceholderSubject(snapshot.config) || hasPlaceholderSubject(snapshot.summary.config ?? snapshot.config))
    throw createPlaceholderSubjectError(name);
  const comparison = await compareWithServer(requests, api, backup, withConsumers, snapshot, isRetry);
  const { compared, live, missingConsumers, offlineConsumers, vanished } = comparison;
  const tail = await completeSnapshot(context, backup.info, snapshot, live?.state);
  const { summary, files } = tail.rewritten ?? (await removeReadersFromSnapshot(context, snapshot)) ?? snapshot;
  if (isListingOutdated(backup, snapshot, live)) {
    await set.writeConfiguration(
      name,
      snapshot.config,
      getDurableConsumerConfigs([...summary.consumers, ...missingConsumers]),
    );
  }
  for (const file of files) set.addDataFile(name, file);
  const pastPending = new Set([
    ...knownPastPending,
    ...(summary.consumersPastPending ?? []),
    ...findConsumersPastPending(api, missingConsumers, summary.firstSeq),
  ]);
  const rolledBackConsumers = findRolledBackConsumers(summary, backup.consumers ?? []);
  const result: StreamBackupResult = {
    ...createArchiveResult(backup),
    outcome: 'backedUp',
    format: summary.format,
    messages: summary.messages,
    bytes: summary.bytes,
    archiveBytes: summary.archiveBytes,
    uncompressedBytes: summary.uncompressedBytes,
    chunks: snapshot.chunks,
    verified: true,
    takenAt: snapshot.takenAt.toISOString(),
    ...(tail.rewritten === undefined ? compared : updateComparisonAfterTail(comparison, snapshot, summary)),
    ...buildNotRestorableField(name, summary, { config: snapshot.config, maxPayload: api.maxPayload }),
    ...(compared.compared !== 'notCompared' && buildNotCheckedField(backup)),
    ...(rolledBackConsumers.length > 0 && { rolledBackConsumers }),
    missingConsumers: missingConsumers.map((consumer) => consumer.name),
    ...mergeIntoErrorField([
      offlineConsumersError(name, offlineConsumers),
      invalidAckFloorError(name, [...pastPending]),
      findSkippedBlockError(snapshot),
      truncatedBlockError(snapshot.summary),
      vanishedMessagesError(name, vanished),
      tail.error,
    ]),
  };
  logSnapshotResult(context, result, snapshot.seconds);
  return {
    ...backup,
    result,
    summary,
    missingConsumers,
    sample: encodeArchiveSample(
      snapshot.config,
      snapshot.state,
      {
        ...summary,
        outline: snapshot.summary.outline,
        consumers: [...summary.consumers, ...missingConsumers],
      },
      backup.consumers,
    ),
  };
}

function buildNotCheckedField({ info, listingDenial }: ListedStream): Pick<StreamBackupResult, 'notChecked'> {
  if (listingDenial === undefined) return {};
  const text = `The consumers of stream ${info.config.name} were counted, but their names and positions were not compared with the server.`;
  return { notChecked: `${text} ${listingDenial}` };
}

/** Returns whether the files in `config/`, which were written from the listing, may differ from the snapshot. */
function isListingOutdated(
  { info, offlineConsumers = [], listingDenial }: ListedStream,
  { config }: Snapshot,
  live: StreamInfo | undefined,
): boolean {
  const hasNewCreationTime = live !== undefined && live.created !== info.created;
  const isUpdated = formatConfiguration('stream', config) !== formatConfiguration('stream', info.config);
  return hasNewCreationTime || isUpdated || offlineConsumers.length > 0 || listingDenial !== undefined;
}

function updateComparisonAfterTail(
  { compared, vanished }: SnapshotComparison,
  snapshot: Snapshot,
  summary: ArchiveSummary,
): ComparedArchive {
  if (compared.compared === 'notCompared') return compared;
  const missingCount = compared.announced - summary.messages;
  const differsBecause =
    missingCount > 0
      ? explainMissingMessages(snapshot.config, missingCount, vanished !== undefined)
      : `${snapshot.summary.openBatch ? 'the snapshot ended inside an atomic batch' : 'messages were overwritten during the snapshot'}, so it was extended to sequence ${summary.lastSeq}`;
  return { ...compared, differsBecause };
}

function logSnapshotResult({ log }: AcceptSnapshotContext, result: StreamBackupResult, seconds: number): void {
  const { name, archiveBytes, chunks, uncompressedBytes, takenAt, missingConsumers: missing } = result;
  const receivedMessage =
    `Received ${formatBytes(archiveBytes)} of compressed data in ${chunks} ${chunks === 1 ? 'chunk' : 'chunks'} ` +
    `for stream "${name}" in ${seconds.toFixed(1)} s, ${formatBytes(uncompressedBytes)} uncompressed; ` +
    `snapshot taken at ${takenAt}`;
  const brief = `Saved ${name}: ${countOf(result.messages, 'message')}, ${formatBytes(result.bytes)}`;
  log('info', receivedMessage, { brief });
  for (const text of [describeComparison(result), result.notRestorable, result.notChecked])
    if (text !== undefined) log('warning', text);
  if (result.error !== undefined) log('error', result.error.message);
  if (missing.length === 0) return;
  const manifestNote = 'Their configuration and position are in the manifest.';
  log('warning', `Stream ${name}: these consumers are not in the snapshot: ${missing.join(', ')}. ${manifestNote}`);
}
