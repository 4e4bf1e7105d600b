import type { ManifestStream } from '../../../backupSet/manifest/manifest';
import type { SourceStream } from '../../../backupSet/read/source';
import { BackupError } from '../../../errors';
import type { ArchiveSummary, StreamState } from '../../../model';
import { withoutBackupConsumers } from '../../../nats/connection/readOnly';
import type { StreamFigures, VerifiedArchive } from '../../../results/runResults';
import type { VerifyTask } from '../../../transfer/threads/transferTasks';

/**
 * Builds the worker task that verifies a stream's archive to its last record. If no configuration accompanies the
 * archive, any stream name inside it is accepted.
 *
 * @throws BackupError if the stream has a known problem or no archive.
 */
export function buildVerifyTask(stream: SourceStream): VerifyTask {
  const { name, folder, archivePath, config, sha256, isIncrement, problem } = stream;
  const isCombined = stream.isCombined ?? stream.manifestEntry?.isCombined;
  if (problem !== undefined) throw problem;
  if (archivePath === undefined) {
    throw new BackupError('notABackup', `${folder} does not contain a complete stream backup.`);
  }
  const anyStream = config === undefined;
  return {
    kind: 'verify',
    archivePath,
    stream: name,
    anyStream,
    ...(sha256 && { sha256 }),
    ...(isIncrement && { isIncrement }),
    ...(isCombined && { isCombined }),
  };
}

/** Returns the expected statistics of a restored stream: the archive's contents plus the consumers that it omitted. */
export function statisticsOfArchive(summary: ArchiveSummary, missingConsumers = 0): StreamFigures {
  return {
    messages: summary.messages,
    bytes: summary.bytes,
    firstSeq: String(summary.firstSeq),
    lastSeq: String(summary.lastSeq),
    consumers: withoutBackupConsumers(summary.consumers).length + missingConsumers,
  };
}

/** Returns the statistics of a stream as reported by a server. */
export function statisticsOfState(state: StreamState, consumers = state.consumerCount): StreamFigures {
  const { messages, bytes, firstSeq, lastSeq } = state;
  return { messages, bytes, firstSeq: String(firstSeq), lastSeq: String(lastSeq), consumers };
}

/** Returns the statistics of an archive that was not decrypted, as its manifest recorded them. */
export function statisticsOfManifestEntry(
  entry: ManifestStream,
): Omit<VerifiedArchive, 'stream' | 'path' | 'problems'> {
  const { format, messages, bytes, firstSeq, lastSeq, consumers, notRestorable } = entry;
  const optional = { ...(format && { format }), ...(notRestorable !== undefined && { notRestorable }) };
  return { ...optional, messages, bytes, firstSeq, lastSeq, consumers };
}

export const emptyStatistics: StreamFigures = { messages: 0, bytes: 0, firstSeq: '0', lastSeq: '0', consumers: 0 };
