import { isDeepStrictEqual } from 'node:util';
import type { ArchivedConsumer } from '../../../archive/bytes/consumerState';
import { encodeArchiveSample, encodeIncrementSample } from '../../../catalog/streamSample';
import { resumeAfterSequence } from '../../../config/fields/consumerSettings';
import { hasRestoreMark } from '../../../config/fields/marks';
import { isTemporaryReader } from '../../../config/names/isTemporaryReader';
import { createPlaceholderSubjectError, hasPlaceholderSubject } from '../../../config/names/pausedSubject';
import { endsBackupSet, toBackupError } from '../../../errors';
import type { ArchiveFormat, ConsumerInfo, JsonObject } from '../../../model';
import { toStreamState } from '../../../nats/api/replies';
import { estimateBytesAfter, estimateScanBytes } from '../../../nats/messages/readLiveSequences';
import type { TransferProgress } from '../../../progress';
import type { StreamBackupResult } from '../../../results/runResults';
import type { IncrementParent, ReadStreamTask, StreamArchiveWritten } from '../../../transfer/threads/incrementTasks';
import { countOf, formatBytes } from '../../../util/text/format';
import { hasNoConsumers } from '../../server/hasNoConsumers';
import { isFailedDial, isOutage } from '../../server/outages';
import { buildNotRestorableField } from '../../source/notRestorable';
import type { DataBackupRun } from '../backupRequest';
import { createArchiveResult, getDurableConsumerConfigs } from '../backupStreams';
import type { ListedStream, StreamBackup } from '../buildBackupManifest';
import { findConsumersPastPending, invalidAckFloorError, mergeIntoErrorField } from '../incompleteBackup';
import type { SizeClass } from '../sizeClass';
import { mayHaveLostMessages } from '../vanishedMessages';
import { unlistedConsumersReason } from './planIncrement';

export interface StreamRead {
  backup: ListedStream;
  /** Format in which the restore point is restored. */
  format: ArchiveFormat;
  /** Undefined for a full backup. */
  parent: IncrementParent | undefined;
  /** The catalog's sample of the previous backup. */
  previousSample?: JsonObject | undefined;
}

/** The backup, and the sequence after which its archive starts. */
export interface CompletedRead {
  saved: StreamBackup;
  after: number;
}

/** Estimates the bytes that a consumer must read. */
export function estimateNewBytes({ backup, parent }: StreamRead): number {
  const { state } = backup.info;
  return estimateBytesAfter(state, parent?.lastSeq ?? 0n) + estimateScanBytes(state);
}

/**
 * Backs up a stream through a temporary consumer, and adds its files to the set without flushing them.
 *
 * @param isRetry Whether an earlier attempt failed.
 * @returns The backup, or a sentence that explains why there is none.
 * @throws BackupError if no other kind of backup should be attempted
 */
export async function backUpThroughConsumer(
  read: StreamRead,
  run: DataBackupRun,
  sizeClass: SizeClass,
  isRetry: boolean,
): Promise<CompletedRead | string> {
  const what = `The backup of stream ${read.backup.info.config.name}`;
  run.server.assertCanStart(what);
  const { connectionId } = run.reconnection;
  const outcome = await readAndAccept(read, run, sizeClass, isRetry).catch(async (thrown: unknown) => {
    const error = toBackupError(thrown);
    if (endsBackupSet(error.code)) throw error;
    if (isOutage(error)) {
      await run.server.waitUntilReachable(what);
      // A medium stream can time out behind the others on its connection. A server drops a connection with too much in flight.
      const wasOverloaded = !isRetry && (sizeClass === 'medium' || error.code === 'connectionLost');
      const hasNoAlternative = read.parent === undefined && error.code === 'connectionLost';
      // An outage is no reason for a full backup.
      if (wasOverloaded || hasNoAlternative || isFailedDial(error) || run.reconnection.connectionId !== connectionId)
        throw error;
    }
    return error.message;
  });
  if (typeof outcome === 'string') await run.set.discardStream(read.backup.info.config.name);
  return outcome;
}

async function readAndAccept(
  read: StreamRead,
  run: DataBackupRun,
  sizeClass: SizeClass,
  isRetry: boolean,
): Promise<CompletedRead | string> {
  const { backup, format, parent } = read;
  const { set, api, pool, server, meter, emit, signal, request } = run;
  const stream = backup.info.config.name;
  // List the consumers again, because the stream may have waited for hours.
  const isListed = request.consumers && !hasNoConsumers(api, backup.info);
  const listing = isListed ? await api.readConsumerListing(stream) : { consumers: [], missing: [] };
  if (listing.missing.length > 0) return unlistedConsumersReason;
  const consumers = listing.consumers.filter(({ config }) => !isTemporaryReader(config, backup.info.config));
  // A V1 archive has only consumers with file storage. The others are recreated from the manifest.
  const isOmitted = ({ config }: ConsumerInfo) => format === 'v1' && config['mem_storage'] === true;
  const task: ReadStreamTask = {
    kind: 'readStream',
    keepsRestoreMark: hasRestoreMark(backup.info.config),
    settings: request.settings,
    stream,
    parent,
    encryption: request.encryption,
    folder: await set.createStreamFolder(stream),
    consumers: consumers.filter((consumer) => !isOmitted(consumer)).map(toArchivedConsumer),
    expectsNoConsumers: request.consumers && !isListed,
    recordsSequences: request.incremental === true,
    alwaysScans: request.alwaysScansSequences === true,
    keepsPullsSmall: isRetry,
    isSmall: sizeClass !== 'large',
    mediumBytes: sizeClass === 'medium' ? estimateNewBytes(read) : undefined,
  };
  const onProgress = (progress: TransferProgress) => {
    server.recordActivity();
    emit({ kind: 'progress', progress: meter.report(progress) });
  };
  const result = await pool.run(task, onProgress, signal);
  if ('declinedBecause' in result) {
    backup.replacing = result.replacing;
    return result.declinedBecause;
  }
  if (result.created !== backup.info.created) return 'The stream was recreated during the backup.';
  if (mayHaveLostMessages(backup.info, toStreamState(result.state))) return 'Messages vanished during the backup.';
  if (hasPlaceholderSubject(result.config)) throw createPlaceholderSubjectError(stream);
  const written = getDurableConsumerConfigs(backup.consumers ?? []);
  const current = getDurableConsumerConfigs(consumers);
  if (!isDeepStrictEqual([backup.info.config, written], [result.config, current]))
    await set.writeConfiguration(stream, result.config, current);
  const saved = acceptArchive({ ...read, backup: { ...backup, consumers } }, result, consumers.filter(isOmitted), run);
  return { saved, after: result.after };
}

function acceptArchive(
  { backup, format, parent, previousSample }: StreamRead,
  { summary, config, state, takenAt, files }: StreamArchiveWritten,
  missingConsumers: ConsumerInfo[],
  { api, set, emit }: DataBackupRun,
): StreamBackup {
  const { name } = config;
  for (const file of files) set.addDataFile(name, file);
  const { messages, bytes, firstSeq } = parent === undefined ? summary : toStreamState(state);
  const { archiveBytes, uncompressedBytes, lastSeq, consumers } = summary;
  const rolledBack = (backup.consumers ?? []).filter(({ position }) => position.ackPending + position.redelivered > 0);
  const result: StreamBackupResult = {
    ...createArchiveResult(backup),
    outcome: 'backedUp',
    format,
    messages,
    bytes,
    archiveBytes,
    uncompressedBytes,
    verified: true,
    takenAt,
    announced: messages,
    compared: 'equal',
    ...(parent && { increment: { messages: summary.messages } }),
    ...(rolledBack.length > 0 && { rolledBackConsumers: rolledBack.map((consumer) => consumer.name) }),
    ...buildNotRestorableField(name, { ...summary, format }, { config, maxPayload: api.maxPayload }),
    missingConsumers: missingConsumers.map((consumer) => consumer.name),
    ...mergeIntoErrorField([
      invalidAckFloorError(name, findConsumersPastPending(api, backup.consumers ?? [], firstSeq)),
    ]),
  };
  const content = parent === undefined ? countOf(messages, 'message') : countOf(summary.messages, 'new message');
  const text = `Saved ${content} of stream "${name}" in ${formatBytes(archiveBytes)}; state at ${takenAt}`;
  emit({ kind: 'message', level: 'info', text, brief: `Saved ${name}: ${content}` });
  for (const warning of [result.notRestorable, result.error?.message])
    if (warning !== undefined) emit({ kind: 'message', level: 'warning', text: warning });
  return {
    ...backup,
    result,
    summary: { firstSeq, lastSeq, consumers },
    missingConsumers: missingConsumers.map((each) => ({
      name: each.name,
      config: each.config,
      position: each.position,
    })),
    sample:
      parent === undefined
        ? encodeArchiveSample(config, state, summary)
        : encodeIncrementSample(config, state, summary, previousSample),
  };
}

/**
 * Converts a listed consumer into its archived form. A listing has only the number of unacknowledged messages, so a
 * consumer with such messages is saved at its ack floor: some messages are redelivered, and none is skipped.
 */
function toArchivedConsumer(consumer: ConsumerInfo): ArchivedConsumer {
  const { name, config, created, position } = consumer;
  const isExact = position.ackPending + position.redelivered === 0;
  const floor = { consumer: position.ackFloor.consumer, stream: resumeAfterSequence(consumer) };
  const { delivered, ackFloor } = isExact ? position : { delivered: floor, ackFloor: floor };
  return { name, config, created, state: { delivered, ackFloor, pending: [], redelivered: [] } };
}
