import { closeSync, openSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import type { StreamContent, WriteBytes } from '../archive/write/streamContent';
import { writeArchiveV1 } from '../archive/write/writeArchiveV1';
import { writeArchiveV2 } from '../archive/write/writeArchiveV2';
import { readFileIdentity } from '../disk/archiveFile';
import { exclusiveCreateFlags, privateFileMode } from '../disk/privateFile';
import { createKeyForFile, type Encryption } from '../encryption/fileKeys';
import type { ArchiveFormat, JsonObject } from '../model';
import { gainsFromV1 } from './gainsFromV1';
import type { RewriteTask, RewriteTaskResult } from './threads/rewriteTask';
import { startVerifyingSink, withWriteErrors } from './threads/verifyingSink';
import { removeNullFields } from './transferVerify';

/** Minimum uncompressed size at which verifying the copy takes much longer than starting a thread for it. */
const minThreadedVerificationBytes = 128 * 1024 * 1024;

interface TargetFile extends Pick<RewriteTask, 'path' | 'stream' | 'sent'> {
  encryption?: Encryption | undefined;
  /**
   * Whether to compute the SHA-256 for a manifest. A temporary archive needs none: its file is private, a read fails if
   * the file was modified, and a server checks the CRC of every chunk. Default: false.
   */
  shouldHash?: boolean;
  /** Whether the result has `convertible`. Default: false. */
  shouldIndex?: boolean;
}

/** Returns the encryption of a temporary copy, which only this process can then decrypt. */
export function temporaryEncryption(isEncrypted: boolean): Encryption | undefined {
  return isEncrypted ? { recipients: [], isTemporary: true } : undefined;
}

/** Returns whether a second thread verifies an archive that is written from this many uncompressed bytes. */
export function needsVerifyingThread(inputBytes: number): boolean {
  return inputBytes >= minThreadedVerificationBytes && availableParallelism() > 1;
}

/** Returns how often writing an archive reads its messages. */
export function countPasses(format: ArchiveFormat): number {
  return format === 'v1' ? 1 : 2;
}

/**
 * Writes a stream like {@link writeVerifiedArchive}, with a second thread if it is large.
 *
 * @param target.inputBytes Uncompressed size of the archives that the content comes from.
 */
export async function writeStreamContent(
  target: TargetFile & { format: ArchiveFormat; inputBytes: number },
  content: StreamContent,
  workerFile: string,
): ReturnType<typeof writeVerifiedArchive> {
  const writeArchive = target.format === 'v1' ? writeArchiveV1 : writeArchiveV2;
  const { format, inputBytes, encryption } = target;
  const shouldIndex = gainsFromV1({ format, bytes: inputBytes, isEncrypted: encryption !== undefined });
  const threadFile = needsVerifyingThread(inputBytes) ? workerFile : undefined;
  return await writeVerifiedArchive({ ...target, shouldIndex }, threadFile, (write) => writeArchive(content, write));
}

/**
 * Creates the file at `path`, and verifies the archive that `produce` writes to it. The file is not flushed.
 *
 * @param workerFile Script for a thread that writes and verifies the archive. If undefined, the calling thread does.
 * @param produce Writes the archive, and returns its stream state.
 * @throws BackupError `diskFull`, `fileAccess`; `internal` if the archive fails verification; any error from `produce`
 */
export async function writeVerifiedArchive(
  { path, stream, sent, encryption, shouldHash = false, shouldIndex = false }: TargetFile,
  workerFile: string | undefined,
  produce: (write: WriteBytes) => Promise<JsonObject>,
): Promise<Pick<RewriteTaskResult, 'copy' | 'state'>> {
  const key = await createKeyForFile(encryption);
  const file = withWriteErrors(path, () => openSync(path, exclusiveCreateFlags, privateFileMode));
  async function fillFile() {
    const sink = await startVerifyingSink(
      { file, path, stream, key, shouldHash, shouldIndex, ...(sent && { sent }) },
      workerFile,
    );
    try {
      return { state: await produce((bytes) => sink.write(bytes)), ...(await sink.end()) };
    } finally {
      await sink.dispose();
    }
  }
  const { state, summary, sha256, content } = await fillFile().finally(() =>
    withWriteErrors(path, () => closeSync(file)),
  );
  const verified = { summary: removeNullFields(summary), identity: await readFileIdentity(path) };
  return { copy: { ...verified, sha256, ...(content && { convertible: { ...verified, ...content } }) }, state };
}
