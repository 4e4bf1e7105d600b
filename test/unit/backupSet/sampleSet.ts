import { openArchiveFile } from '../../../src/engine/backupSet/write/openArchiveFile';
import { writeBackupJson } from '../../../src/engine/backupSet/read/backupJson';
import { createSet, type BackupSetWriter, type ManifestContent } from '../../../src/engine/backupSet/write/writeSet';
import type { ArchiveFormat, JsonObject } from '../../../src/engine/model';

export const startedAt = new Date('2026-11-23T12:00:00.789Z');

/** Magic bytes that start an archive. The code that handles folders does not read beyond them. */
export const archiveBytes = Buffer.from('ff060000734e61507059', 'hex');

/** Starts a set for the given streams, without any data yet. */
export async function startSampleSet(backupFolder: string, streams: string[]): Promise<BackupSetWriter> {
  return await createSet({ backupFolder, context: 'local', startedAt, streams });
}

/** Writes the two data files of a stream, as a backup does. */
export async function writeStreamData(
  set: BackupSetWriter,
  stream: string,
  format: ArchiveFormat = 'v1',
  state: JsonObject = { messages: 3 },
): Promise<string> {
  const folder = await set.createStreamFolder(stream);
  set.addDataFile(stream, writeBackupJson(folder, { config: { name: stream }, state }));
  const archive = await openArchiveFile(folder);
  archive.write(archiveBytes);
  set.addDataFile(stream, await archive.finish(format));
  return folder;
}

/**
 * Builds the manifest content of a finished run. Each stream is `backedUp` unless `outcomeOverrides` gives it another outcome.
 */
export function buildManifestContent(
  streams: string[],
  outcomeOverrides: Partial<Record<string, 'failed' | 'configurationOnly'>> = {},
) {
  const entries = streams.map((name): ManifestContent['streams'][number] => ({
    name,
    outcome: outcomeOverrides[name] ?? 'backedUp',
    ...(outcomeOverrides[name] === 'failed'
      ? { error: { code: 'stalled' as const, message: 'The server sent nothing.' } }
      : {}),
    format: 'v1',
    messages: 3,
    bytes: 120,
    firstSeq: '1',
    lastSeq: '18446744073709551615',
    consumers: 1,
    archiveBytes: archiveBytes.length,
    uncompressedBytes: 10_240,
    chunks: 1,
    verified: true,
    missingConsumers: [],
  }));
  return {
    tool: { name: 'jetstream-backup', version: '0.1.0' },
    context: 'local',
    server: { name: 'n1', version: '2.14.9' },
    started: startedAt.toISOString(),
    finished: '2026-11-23T12:00:04.000Z',
    options: { data: true, consumers: true },
    streams: entries,
  } satisfies ManifestContent;
}
