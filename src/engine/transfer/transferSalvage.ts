import { createHash } from 'node:crypto';
import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { createArchiveVerifier } from '../archive/open';
import { ContentTally } from '../archive/write/contentTally';
import { writeArchiveV1 } from '../archive/write/writeArchiveV1';
import { writeBackupJson } from '../backupSet/read/backupJson';
import { openArchiveFile } from '../backupSet/write/openArchiveFile';
import { createKeyForFile } from '../encryption/fileKeys';
import { BackupError } from '../errors';
import type { JsonObject } from '../model';
import type { TransferProgress } from '../progress';
import { salvageStream, type SalvagedContent } from '../serverStore/salvage/salvageStream';
import type { SalvageTask, SalvageTaskResult } from './threads/salvageTask';

/** Number of times that the blocks of an undamaged stream are read. */
const usualPasses = 2;

/**
 * Salvages one stream.
 *
 * @throws BackupError as {@link salvageStream}; `changedMeanwhile`, `diskFull`. The caller must then remove the folder's contents.
 */
export async function transferSalvage(
  task: SalvageTask,
  emit: (progress: TransferProgress) => void,
  signal: AbortSignal,
): Promise<SalvageTaskResult> {
  const { stream, source, substitute, folder } = task;
  const before = await describeBlockFiles(source.folder);
  let read = 0;
  const onRead = (size: number) => {
    read += size;
    const bytes = Math.min(before.bytes, Math.round(read / usualPasses));
    emit({ stream, phase: 'backup', bytes, total: before.bytes, archiveBytes: 0, chunks: 0 });
  };
  const { content, count, findings } = await salvageStream(source, { substitute, onRead, signal });
  const written =
    folder === undefined ? { state: await buildState(content) } : await writeArchive(task, folder, content);
  if (written.state['messages'] !== count || (await describeBlockFiles(source.folder)).stamp !== before.stamp) {
    const text = `The files of stream ${stream} changed while they were read. Stop the server that uses them, or copy them to a sound disk, and try again.`;
    throw new BackupError('changedMeanwhile', text);
  }
  const { config, created, consumers } = content;
  return { config, created, consumers: consumers.map((consumer) => consumer.config), findings, ...written };
}

async function buildState(content: SalvagedContent['content']): Promise<JsonObject> {
  const tally = new ContentTally(content, 'file');
  for await (const batch of content.messages()) tally.add(batch);
  return tally.buildState();
}

async function writeArchive(
  { stream, encryption }: SalvageTask,
  folder: string,
  content: SalvagedContent['content'],
): Promise<Pick<SalvageTaskResult, 'state' | 'archive'>> {
  const verifier = createArchiveVerifier({ stream });
  const file = await openArchiveFile(folder, { key: await createKeyForFile(encryption), shouldFlush: false });
  try {
    // Every supported server restores V1.
    const state = await writeArchiveV1(content, (bytes) => {
      verifier.write(bytes);
      file.write(bytes);
    });
    const summary = verifier.end();
    const files = [
      await file.finish('v1'),
      writeBackupJson(folder, { config: content.config, state }, { shouldFlush: false }),
    ];
    return { state, archive: { summary, files } };
  } finally {
    file.abort();
  }
}

/** Returns the size of a stream's blocks, and a text that changes if a server writes to them. */
async function describeBlockFiles(streamFolder: string): Promise<{ bytes: number; stamp: string }> {
  const folder = join(streamFolder, 'msgs');
  const hash = createHash('sha256');
  let bytes = 0;
  // Reading the stream reports the files that are missing or unreadable.
  for (const name of (await readdir(folder).catch((): string[] => [])).sort()) {
    const { size = 0, mtimeMs } = (await stat(join(folder, name)).catch(() => undefined)) ?? {};
    hash.update(`${name} ${size} ${mtimeMs}\n`);
    if (name.endsWith('.blk')) bytes += size;
  }
  return { bytes, stamp: hash.digest('hex') };
}
