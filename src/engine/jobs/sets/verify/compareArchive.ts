import { basename } from 'node:path';
import { streamNameOfStandaloneArchive } from '../../../backupSet/layout/layout';
import { isStreamFileName, streamFileName } from '../../../backupSet/layout/names';
import type { ManifestStream } from '../../../backupSet/manifest/manifest';
import type { SourceStream } from '../../../backupSet/read/source';
import { decodeStoredSequences } from '../../../backupSet/read/storedSequences';
import { BackupError } from '../../../errors';
import type { ArchiveSummary, JsonObject } from '../../../model';
import { toStreamState } from '../../../nats/api/replies';
import { clipRanges, countSequences } from '../../../util/sequenceRanges';
import { countOf } from '../../../util/text/format';
import { hasLostLastSequence } from '../../source/announcedState';

/**
 * Returns the summary of an intact archive. For an increment, its counts are replaced with those of the entire stream.
 *
 * @throws BackupError `archiveMismatch` or `archiveDamaged` if an increment lacks messages that its JSON file lists.
 */
export function describeEntireStream(stream: SourceStream, archive: ArchiveSummary): ArchiveSummary {
  const { name, folder, sequences, state = {}, manifestEntry } = stream;
  if (manifestEntry?.increment === undefined) return archive;
  const { ranges } = decodeStoredSequences(sequences, folder);
  const listedCount = countSequences(clipRanges(ranges, manifestEntry.increment.after + 1));
  if (listedCount !== archive.messages) {
    const text = `The increment of stream ${name} has ${countOf(archive.messages, 'message')} instead of ${listedCount}.`;
    throw new BackupError('archiveMismatch', `${text} Use another backup.`);
  }
  const { bytes, firstSeq } = toStreamState(state);
  const { format = archive.format } = manifestEntry;
  return { ...archive, format, messages: countSequences(ranges), bytes, firstSeq, declared: {} };
}

/**
 * Checks that an intact archive matches the manifest of its set. The manifest's values were computed by the same
 * checks, so they must match exactly. Message statistics are skipped if `summary.exact` is false, because such an
 * archive does not record which messages limits removed, and a later version of this product may count them
 * differently.
 *
 * @throws BackupError `archiveMismatch`, listing each value that differs.
 */
export function checkAgainstManifest(entry: ManifestStream, summary: ArchiveSummary): void {
  const counted = summary.exact
    ? ([
        ['messages', entry.messages, summary.messages],
        ['bytes', entry.bytes, summary.bytes],
        ['first sequence', entry.firstSeq, String(summary.firstSeq)],
        ['last sequence', entry.lastSeq, String(summary.lastSeq)],
      ] as const)
    : [];
  const statistics = [
    ...counted,
    ['format', entry.format, summary.format],
    ['consumers', entry.consumers, summary.consumers.length],
    ['archive bytes', entry.archiveBytes, summary.archiveBytes],
    ['uncompressed bytes', entry.uncompressedBytes, summary.uncompressedBytes],
  ] as const;
  const differing = statistics.filter(([, expected, found]) => expected !== found);
  if (differing.length === 0) return;
  const text = differing
    .map(([what, expected, found]) => `${what} (${expected} in the manifest, ${found} in the archive)`)
    .join(', ');
  throw new BackupError('archiveMismatch', `The manifest does not match the archive of stream ${entry.name}: ${text}.`);
}

/**
 * Checks that an intact archive is consistent with its `backup.json`. The server announces the state before it reads
 * the stream, so messages may have been added or removed in between, but neither the first nor the last sequence can
 * decrease. A recording from `nats sub --backup` announces no state.
 *
 * @param state The state from `backup.json`.
 * @throws BackupError `archiveMismatch`
 */
export function checkAgainstState(stream: string, state: JsonObject, summary: ArchiveSummary): void {
  const announced = toStreamState(state);
  const createMismatchError = (what: string) => {
    const text = `backup.json does not match the archive of stream ${stream}: ${what}. The two files are from different backups.`;
    return new BackupError('archiveMismatch', text);
  };
  if (summary.exact && summary.lastSeq < announced.lastSeq && !hasLostLastSequence(summary, announced)) {
    throw createMismatchError(
      `the archive ends at sequence ${summary.lastSeq}, but the server reported ${announced.lastSeq}`,
    );
  }
  if (summary.exact && summary.messages > 0 && summary.firstSeq < announced.firstSeq) {
    throw createMismatchError(
      `the archive begins at sequence ${summary.firstSeq}, but the server reported ${announced.firstSeq}`,
    );
  }
}

/**
 * Checks that the state inside a V2 archive matches `backup.json`. A V2 archive does not contain its stream's name or
 * configuration, so the state is the only link between the two files.
 *
 * @throws BackupError `archiveMismatch` if `backup.json` belongs to another archive.
 */
export function checkAgainstDeclaredState(stream: string, state: JsonObject, { declared = {} }: ArchiveSummary): void {
  const formatValue = (value: JsonObject[string]) => (typeof value === 'object' ? undefined : value?.toString());
  for (const [name, value] of Object.entries(declared)) {
    const archiveValue = formatValue(value);
    const backupJsonValue = formatValue(state[name]);
    if (archiveValue === undefined || backupJsonValue === undefined || archiveValue === backupJsonValue) continue;
    const text =
      `The backup.json of stream ${stream} does not match the archive next to it: ${name} is ${backupJsonValue} in backup.json ` +
      `but ${archiveValue} in the archive. Use both files from the same backup.`;
    throw new BackupError('archiveMismatch', text);
  }
}

/**
 * Rejects an archive with malformed headers or subjects unless its manifest has a SHA-256 for it. Servers do accept
 * such messages, but only the hash proves that they are unchanged since the backup.
 *
 * @throws BackupError `archiveDamaged`
 */
export function checkMalformedMessages({ name, sha256 }: SourceStream, { oddMessages = 0 }: ArchiveSummary): void {
  if (oddMessages === 0 || sha256 !== undefined) return;
  throw new BackupError('archiveDamaged', `The archive of stream ${name} ${describeMalformedMessages(oddMessages)}`);
}

/**
 * Describes an archive's malformed messages, as a phrase that completes "The archive …".
 *
 * @param oddMessages Number of malformed messages, at least 1.
 */
export function describeMalformedMessages(oddMessages: number): string {
  return (
    `has ${countOf(oddMessages, 'message')} whose headers or subject no client library can read. ` +
    'Either a client published malformed data or the archive was modified. ' +
    'Inspect the stream after restoring it, or use another backup.'
  );
}

/**
 * Checks that a standalone archive named after a stream contains that stream, because a user who restores
 * `stream_ORDERS.tgz` expects ORDERS. A V2 archive has no stream name, so the accompanying configuration is used.
 *
 * @throws BackupError `archiveMismatch`
 */
export function checkAgainstFileName({ archivePath = '', name }: SourceStream, { config }: ArchiveSummary): void {
  const nameFromFile = streamNameOfStandaloneArchive(basename(archivePath));
  const nameInArchive = config?.name ?? name;
  if (nameFromFile === undefined || isStreamFileName(streamFileName(nameFromFile), nameInArchive)) return;
  const advice = 'If that is the stream you want, rename the file to match.';
  const text = `${archivePath} is named for stream ${nameFromFile}, but it contains stream ${nameInArchive}. ${advice}`;
  throw new BackupError('archiveMismatch', text);
}
