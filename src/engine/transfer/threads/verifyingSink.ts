import { createHash } from 'node:crypto';
import type { MessagePort } from 'node:worker_threads';
import type { FileKey } from '../../archive/age/ageHeader';
import { AgeEncryptor } from '../../archive/age/agePayload';
import { loadWasm } from '../../archive/bytes/wasm';
import { ContentIndexer, type IndexedContent } from '../../archive/messages/contentIndexer';
import { createArchiveVerifier } from '../../archive/open';
import { withFileErrorsSync } from '../../disk/fileError';
import { writeAllSync } from '../../disk/privateFile';
import { BackupError, isProcessFailure, toBackupError } from '../../errors';
import type { ArchiveSummary } from '../../model';
import type { RewriteTask } from './rewriteTask';
import { serveRing, startRingThread, type ByteSink, type RingThread } from './ringThread';

interface SinkOptions extends Pick<RewriteTask, 'path' | 'stream' | 'sent'> {
  /** Descriptor of the file at `path`, which must stay open until the sink is disposed of. Default: the sink only verifies. */
  file?: number;
  /** A new key, or undefined for an unencrypted archive. */
  key?: FileKey | undefined;
  shouldHash?: boolean;
  shouldIndex?: boolean;
}

interface SinkResult {
  summary: ArchiveSummary;
  sha256: string | undefined;
  content: IndexedContent | undefined;
}

/**
 * Creates a sink that verifies, encrypts, writes and hashes a rewritten archive. The caller must dispose of it. The sink throws
 * BackupError `diskFull` or `fileAccess`, and `internal` if the archive is invalid.
 *
 * @param workerFile Script for a separate thread. If undefined, the calling thread does the work.
 */
export async function startVerifyingSink(
  options: SinkOptions,
  workerFile: string | undefined,
): Promise<RingThread<SinkResult>> {
  const createInline = async (): Promise<RingThread<SinkResult>> => {
    const sink = await createVerifyingSink(options);
    return { ...sink, end: () => new Promise((resolve) => resolve(sink.end())), dispose: () => Promise.resolve() };
  };
  if (workerFile === undefined) return await createInline();
  // A thread that fails to start must not fail the operation.
  return await startRingThread<SinkResult>(workerFile, 'write', options).catch(createInline);
}

/** Entry point of the thread that writes and verifies a rewritten archive. */
export function serveVerifyingSink(port: MessagePort): void {
  serveRing(port, createVerifyingSink);
}

async function createVerifyingSink({
  file,
  path,
  stream,
  sent,
  key,
  shouldHash,
  shouldIndex,
}: SinkOptions): Promise<ByteSink<SinkResult>> {
  // Reserve the memory now, so that a thread that cannot get it fails to start.
  loadWasm();
  const observer = shouldIndex ? new ContentIndexer() : undefined;
  const verifier = createArchiveVerifier({ observer, ...(sent && { sent }) });
  const hash = shouldHash ? createHash('sha256') : undefined;
  const writeToFile = (bytes: Uint8Array) => {
    if (file !== undefined) withWriteErrors(path, () => writeAllSync(file, bytes));
    hash?.update(bytes);
  };
  const output =
    key === undefined ? { write: writeToFile, end: () => undefined } : await AgeEncryptor.create(key, writeToFile);
  return {
    write: (bytes) => {
      output.write(bytes);
      withVerificationErrors(stream, () => verifier.write(bytes));
    },
    end: () => {
      output.end();
      return withVerificationErrors(stream, () => {
        const summary = verifier.end();
        return { summary, sha256: hash?.digest('hex'), content: observer?.endContent(summary) };
      });
    },
  };
}

/** Reports a failure of `work` as a failure to write the file. */
export function withWriteErrors<T>(path: string, work: () => T): T {
  return withFileErrorsSync('write the file', path, work);
}

/** Changes the code of a verification error, because the caller would otherwise record the intact backup as damaged. */
function withVerificationErrors<T>(stream: string, work: () => T): T {
  try {
    return work();
  } catch (thrown) {
    const cause = toBackupError(thrown);
    if (isProcessFailure(cause.code)) throw cause;
    const problem = toBackupError(cause.cause).message;
    const text = `The backup of stream ${stream} is intact, but its rewritten archive is invalid: ${problem}.`;
    throw new BackupError('internal', `${text} Report this error.`, { cause });
  }
}
