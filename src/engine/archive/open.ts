import { BackupError, isProcessFailure, toBackupError } from '../errors';
import type { ArchiveFormat, ArchiveSummary, SequenceOutline } from '../model';
import { bucketOf } from '../util/bucketNames';
import { archiveTruncatedError, damagedSnapshotError } from './bytes/archiveErrors';
import { EntryTally } from './bytes/entryTally';
import { SequenceRecorder } from './bytes/sequenceRecorder';
import type { VerifierOptions } from './bytes/verifierOptions';
import { NatsArchiveReader, natsArchiveMagic } from './v2/natsArchive';
import { S2Decoder } from './s2/s2Stream';
import { type ContentSummary, TarArchiveReader } from './v1/tarArchive';

/**
 * Verifies an archive as it streams through. All work happens synchronously in `write`, and memory use does not depend
 * on message size.
 */
interface ArchiveVerifier {
  /**
   * Consumes the next bytes of the archive, in slices of any size. The bytes are neither modified nor retained.
   *
   * @throws BackupError at the first problem. Every later call throws the same error.
   */
  write(bytes: Uint8Array): void;
  /**
   * Consumes `bytes` starting at `position`, but stops at the end of a compressed chunk. This keeps each call short
   * even for highly compressed input: 40 GB of zeros compress to 400 KB.
   *
   * @returns The position after the last consumed byte.
   * @throws The same errors as `write`.
   */
  writeChunk(bytes: Uint8Array, position: number): number;
  /**
   * Finishes verification and returns the summary.
   *
   * @throws BackupError `archiveTruncated` if the archive is incomplete, or the error that `write` threw.
   */
  end(): ArchiveSummary;
  /** Archive format. Undefined until the first 8 uncompressed bytes have been read. */
  readonly format: ArchiveFormat | undefined;
  /** Number of archive bytes consumed so far. */
  readonly archiveBytes: number;
  /** Number of uncompressed bytes produced so far. */
  readonly uncompressedBytes: number;
}

export function createArchiveVerifier(options: VerifierOptions = {}): ArchiveVerifier {
  if (options.recordsSequences !== true) return new Verifier(options);
  const recorder = new SequenceRecorder();
  return new Verifier({ ...options, observer: recorder }, recorder);
}

interface ContentReader {
  write(bytes: Uint8Array): void;
  end(): ContentSummary;
  /** See {@link ArchiveSummary.longestGap}. Valid after `end`. */
  readonly longestGap: number;
  /** Call it once, after `end`. The last sequence must be a safe integer. */
  buildOutline(lastSeq: number): SequenceOutline;
}

class Verifier implements ArchiveVerifier {
  private readonly s2 = new S2Decoder((bytes) => this.handleDecoded(bytes));
  private readonly magicBuffer = Buffer.alloc(natsArchiveMagic.length);
  private readonly entries: EntryTally | undefined;
  private magicBytesRead = 0;
  private reader: ContentReader | undefined;
  private failure: BackupError | undefined;

  constructor(
    private readonly options: VerifierOptions,
    private readonly recorder?: SequenceRecorder,
  ) {
    const bucket = bucketOf(options.stream ?? '');
    this.entries = bucket && new EntryTally(bucket.kind, options.earlierEntries);
  }

  get format(): ArchiveFormat | undefined {
    if (this.reader === undefined) return undefined;
    return this.reader instanceof NatsArchiveReader ? 'v2' : 'v1';
  }

  get archiveBytes(): number {
    return this.s2.compressedBytes;
  }

  get uncompressedBytes(): number {
    return this.s2.uncompressedBytes;
  }

  write(bytes: Uint8Array): void {
    this.runAndRecordFailure(() => this.s2.write(bytes));
  }

  writeChunk(bytes: Uint8Array, position: number): number {
    return this.runAndRecordFailure(() => this.s2.writeChunk(bytes, position));
  }

  end(): ArchiveSummary {
    return this.runAndRecordFailure(() => {
      this.s2.end();
      if (this.reader === undefined) throw archiveTruncatedError('it is empty');
      const summary = this.reader.end();
      const sequences = this.recorder?.end(summary.messages + (summary.uncounted ?? 0));
      const { archiveBytes, uncompressedBytes } = this;
      const gaps = this.options.isNewSnapshot === true && {
        longestGap: this.reader.longestGap,
        outline: summary.lastSeq > Number.MAX_SAFE_INTEGER ? [] : this.reader.buildOutline(Number(summary.lastSeq)),
      };
      const counted = this.entries && { entries: this.entries.summarize() };
      const recorded = sequences && { sequences: { ...sequences, ...counted } };
      return { ...summary, archiveBytes, uncompressedBytes, ...gaps, ...counted, ...recorded };
    });
  }

  private handleDecoded(bytes: Uint8Array): void {
    this.options.observer?.chunk(this.s2.chunkStart.compressed, this.s2.chunkStart.plain);
    let start = 0;
    if (this.reader === undefined) {
      start = Math.min(bytes.length, this.magicBuffer.length - this.magicBytesRead);
      this.magicBuffer.set(bytes.subarray(0, start), this.magicBytesRead);
      this.magicBytesRead += start;
      if (this.magicBytesRead < this.magicBuffer.length) return;
      this.reader = this.createContentReader(this.magicBuffer.toString('latin1'));
      this.reader.write(this.magicBuffer);
    }
    if (start < bytes.length) this.reader.write(bytes.subarray(start));
  }

  private createContentReader(beginning: string): ContentReader {
    if (beginning === natsArchiveMagic)
      return new NatsArchiveReader(this.options.sent, this.options.observer, this.entries);
    return new TarArchiveReader(this.options, this.s2, this.entries);
  }

  private runAndRecordFailure<T>(work: () => T): T {
    if (this.failure !== undefined) throw this.failure;
    try {
      return work();
    } catch (error) {
      this.failure = this.describeError(toBackupError(error));
      throw this.failure;
    }
  }

  /** Turns a reader error into a user-facing error that names the archive, the problem, its location and the remedy. */
  private describeError(error: BackupError): BackupError {
    const { stream } = this.options;
    const archiveLabel = stream === undefined ? 'The archive' : `The archive of stream "${stream}"`;
    if (isProcessFailure(error.code))
      return new BackupError(error.code, `${archiveLabel} could not be checked. ${error.message}`, { cause: error });
    const problemText = {
      archiveTruncated: 'is incomplete',
      archiveMismatch: 'belongs to a different stream',
      limitExceeded: 'exceeds a limit',
    }[error.code as string];
    const location = `chunk ${this.s2.chunkCount}, byte ${this.s2.compressedBytes} of the archive`;
    const text = `${archiveLabel} ${problemText ?? 'is damaged'}: ${error.message} (${location}).`;
    const { isNewSnapshot } = this.options;
    if (isNewSnapshot && error.code === 'archiveDamaged') return damagedSnapshotError(error.code, text, error);
    const hint = isNewSnapshot ? 'Back up the stream again.' : 'Use another backup, or create a new one.';
    return new BackupError(error.code, `${text} ${hint}`, { cause: error, hint });
  }
}
