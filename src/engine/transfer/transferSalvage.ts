import { createHash } from 'node:crypto';
import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { ContentTally, type StreamContent } from '../archive/write/streamContent';
import { archiveFileNameOf } from '../backupSet/layout/layout';
import { writeBackupJson } from '../backupSet/read/backupJson';
import { BackupError, isDamageCode, toBackupError } from '../errors';
import type { JsonObject } from '../model';
import type { TransferProgress } from '../progress';
import { salvageStream } from '../serverStore/salvage/salvageStream';
import type { SalvageTask, SalvageTaskResult } from './threads/salvageTask';
import { writeStreamContent } from './writeVerifiedArchive';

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
  workerFile: string,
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
    folder === undefined
      ? { state: await buildState(content) }
      : await writeArchive({ ...task, folder }, content, before.bytes, workerFile);
  if (written.state['messages'] !== count || (await describeBlockFiles(source.folder)).stamp !== before.stamp)
    throw createChangedError(stream);
  const { config, created, consumers } = content;
  return { config, created, consumers: consumers.map((consumer) => consumer.config), findings, ...written };
}

async function buildState(content: StreamContent): Promise<JsonObject> {
  const tally = new ContentTally(content, 'file');
  for await (const batch of content.messages()) tally.add(batch);
  return tally.buildState();
}

async function writeArchive(
  { stream, folder, encryption }: SalvageTask & { folder: string },
  content: StreamContent,
  inputBytes: number,
  workerFile: string,
): Promise<Pick<SalvageTaskResult, 'state' | 'archive'>> {
  // Every supported server restores V1.
  const name = archiveFileNameOf('v1', encryption !== undefined);
  const target = { path: join(folder, name), stream, format: 'v1', encryption, inputBytes, shouldHash: true } as const;
  const { copy, state } = await writeStreamContent(target, content, workerFile).catch((error: unknown) => {
    // Intact blocks are copied without a second scan, so only the verification notices that their bytes have changed.
    const { code, cause } = toBackupError(error);
    throw code === 'internal' && isDamageCode(toBackupError(cause).code) ? createChangedError(stream, cause) : error;
  });
  const files = [
    { name, size: copy.identity.size, sha256: copy.sha256! },
    writeBackupJson(folder, { config: content.config, state }, { shouldFlush: false }),
  ];
  return { state, archive: { summary: copy.summary, files } };
}

function createChangedError(stream: string, cause?: unknown): BackupError {
  const text = `The files of stream ${stream} changed while they were read. Stop the server that uses them, or copy them to a sound disk, and try again.`;
  return new BackupError('changedMeanwhile', text, { cause });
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
