import { writeArchiveV1InSteps } from '../archive/write/writeArchiveV1';
import { configuredStartSequence } from '../config/fields/consumerSettings';
import type { ConsumerConfig } from '../model';
import { maxBigint } from '../util/bigintBounds';
import { limitConsumer } from './endAtLastMessage';
import { openOriginal } from './openOriginal';
import type { Conversion, ConvertedContent, RestoreTask } from './threads/transferTasks';
import { startVerifyingSink } from './threads/verifyingSink';
import { prepareRewrite } from './transferRewrite';
import { removeNullFields } from './transferVerify';
import { needsVerifyingThread } from './writeVerifiedArchive';

const chunkBytes = 1024 * 1024;

/** The bytes of one upload. */
export interface UploadBytes {
  chunks: AsyncGenerator<Uint8Array, void>;
  /** Returns how many bytes of the backup's archive correspond to the first bytes of the upload. */
  toArchiveBytes(sentBytes: number): number;
  /** Throws if the chunks, once all are read, are not from the verified archive. Returns the content of a converted one. */
  check(): ConvertedContent | void;
}

export interface ConversionRun {
  /** Returns the fields of a consumer that the upload changes, if any. */
  changeConsumer: (config: ConsumerConfig) => ConsumerConfig | undefined;
  /** Returns an unused buffer of the given size. */
  allocate: (size: number) => Buffer;
  signal: AbortSignal;
  /** Script for the thread that verifies a large archive. */
  workerFile: string;
}

/**
 * Converts a V2 archive to V1 as its chunks are requested, without a copy on disk. The original is hashed again and the result is
 * verified, both before the last chunk. The result has no `index.db`, so the server checks every record too.
 *
 * @throws BackupError like `transferRewrite`, also while the chunks are read; `archiveMismatch` if the original has changed
 */
export async function convertForUpload(
  { stream, archivePath, sha256, archiveBytes, config: sent }: RestoreTask,
  conversion: Conversion,
  { changeConsumer, allocate, signal, workerFile }: ConversionRun,
): Promise<UploadBytes> {
  const task = { ...conversion, stream, archivePath, sha256, sent };
  let readShare = 0;
  const recordProgress = ({ bytes, total }: { bytes: number; total: number }) => void (readShare = bytes / total);
  const original = await openOriginal({ ...task, shouldRehash: true }, recordProgress, signal, workerFile);
  const { content, inputBytes, check } = await prepareRewrite(task, original, signal, workerFile);
  const consumers = content.consumers.map((each) => ({
    // The verifier reports a consumer that is ahead of the stream as moved to its end, so it must be sent that way.
    ...limitConsumer(each, maxBigint(content.last.seq, configuredStartSequence(each.config) - 1n)),
    config: { ...each.config, ...changeConsumer(each.config) },
  }));
  const output = new ChunkCollector(allocate);
  let converted: ConvertedContent | undefined;

  async function* convert(): AsyncGenerator<Uint8Array, void> {
    const sinkOptions = { path: archivePath, stream, sent };
    const verifier = await startVerifyingSink(sinkOptions, needsVerifyingThread(inputBytes) ? workerFile : undefined);
    const write = (bytes: Uint8Array) => {
      verifier.write(bytes);
      output.add(bytes);
    };
    try {
      const state = yield* writeArchiveV1InSteps({ ...content, consumers }, write, () => output.fullChunks.splice(0));
      const summary = removeNullFields((await verifier.end()).summary);
      check(summary);
      converted = { summary, state };
    } finally {
      await verifier.dispose();
    }
    yield* output.end();
  }

  return {
    chunks: convert(),
    toArchiveBytes: (sentBytes) =>
      Math.round(((converted ? 1 : readShare) * archiveBytes * sentBytes) / output.totalBytes),
    check: () => converted,
  };
}

/** Copies bytes into chunks of equal size, whose buffers an upload can reuse. */
class ChunkCollector {
  readonly fullChunks: Uint8Array[] = [];
  totalBytes = 0;
  private chunk: Buffer;
  private size = 0;

  constructor(private readonly allocate: ConversionRun['allocate']) {
    this.chunk = allocate(chunkBytes);
  }

  add(bytes: Uint8Array): void {
    this.totalBytes += bytes.length;
    for (let at = 0; at < bytes.length;) {
      if (this.size === chunkBytes) {
        this.fullChunks.push(this.chunk);
        this.chunk = this.allocate(chunkBytes);
        this.size = 0;
      }
      const part = bytes.subarray(at, at + chunkBytes - this.size);
      this.chunk.set(part, this.size);
      this.size += part.length;
      at += part.length;
    }
  }

  /** Returns the remaining chunks. The last one has the last bytes that were added. */
  end(): Uint8Array[] {
    return [...this.fullChunks, this.chunk.subarray(0, this.size)];
  }
}
