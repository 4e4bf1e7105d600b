import { BackupError, toBackupError } from '../errors';
import type { ArchiveFormat, ArchiveSummary, StreamConfig } from '../model';
import { truncated } from './bytes/failure';
import type { MessageObserver } from './bytes/messageObserver';
import { NatsArchiveReader, natsArchiveMagic } from './v2/natsArchive';
import { S2Decoder } from './s2/s2Stream';
import { type ContentSummary, TarArchiveReader } from './v1/tarArchive';

/** Checks an archive while it goes by. All work is done inside `write`, in memory that does not grow with the messages' size. */
export interface ArchiveVerifier {
  /**
   * Takes the archive's next bytes, in slices of any size. They are not changed, and not needed after the return.
   *
   * @throws BackupError at the first thing wrong; afterwards always the same one
   */
  write(bytes: Uint8Array): void;
  /**
   * Does the same with `bytes` from `position` on, but takes nothing after the end of a compressed chunk, so that it never works
   * for long: 40 GB of zeros are 400 KB of an archive.
   *
   * @returns the position after what was taken
   * @throws as `write`
   */
  writeChunk(bytes: Uint8Array, position: number): number;
  /**
   * Ends the archive.
   *
   * @throws BackupError `archiveTruncated` where it is not whole, or what `write` threw
   */
  end(): ArchiveSummary;
  /** Known once the first 8 plain bytes were seen. */
  readonly format: ArchiveFormat | undefined;
  /** Bytes taken so far. */
  readonly archiveBytes: number;
  /** Bytes so far after decompression. */
  readonly uncompressedBytes: number;
}

export interface VerifierOptions {
  /** The stream that the archive should be of. V1 names it and must agree; V2 does not. Used in messages. */
  stream?: string;
  /**
   * For a restore: the configuration that will be sent, as far as it is known; for the rest V1 has its own. The summary then
   * has the `spread` of the messages.
   */
  sent?: Partial<StreamConfig>;
  observer?: MessageObserver | undefined;
}

export function createArchiveVerifier(options: VerifierOptions = {}): ArchiveVerifier {
  return new Verifier(options);
}

interface ContentReader {
  write(bytes: Uint8Array): void;
  end(): ContentSummary;
}

class Verifier implements ArchiveVerifier {
  private readonly s2 = new S2Decoder((bytes) => this.takePlain(bytes));
  private readonly beginning = Buffer.alloc(natsArchiveMagic.length);
  private beginningBytes = 0;
  private reader: ContentReader | undefined;
  private failure: BackupError | undefined;

  constructor(private readonly options: VerifierOptions) {}

  get format(): ArchiveFormat | undefined {
    if (this.reader === undefined) return undefined;
    return this.reader instanceof NatsArchiveReader ? 'v2' : 'v1';
  }

  get archiveBytes(): number {
    return this.s2.compressedBytes;
  }

  get uncompressedBytes(): number {
    return this.s2.plainBytes;
  }

  write(bytes: Uint8Array): void {
    this.guard(() => this.s2.write(bytes));
  }

  writeChunk(bytes: Uint8Array, position: number): number {
    return this.guard(() => this.s2.writeChunk(bytes, position));
  }

  end(): ArchiveSummary {
    return this.guard(() => {
      this.s2.end();
      if (this.reader === undefined) throw truncated('it is empty');
      const summary = this.reader.end();
      return { ...summary, archiveBytes: this.archiveBytes, uncompressedBytes: this.uncompressedBytes };
    });
  }

  private takePlain(bytes: Uint8Array): void {
    this.options.observer?.chunk(this.s2.chunkStart.compressed, this.s2.chunkStart.plain);
    let start = 0;
    if (this.reader === undefined) {
      start = Math.min(bytes.length, this.beginning.length - this.beginningBytes);
      this.beginning.set(bytes.subarray(0, start), this.beginningBytes);
      this.beginningBytes += start;
      if (this.beginningBytes < this.beginning.length) return;
      this.reader = this.readerFor(this.beginning.toString('latin1'));
      this.reader.write(this.beginning);
    }
    if (start < bytes.length) this.reader.write(bytes.subarray(start));
  }

  private readerFor(beginning: string): ContentReader {
    if (beginning === natsArchiveMagic) return new NatsArchiveReader(this.options.sent, this.options.observer);
    return new TarArchiveReader(this.options, this.s2);
  }

  private guard<T>(work: () => T): T {
    if (this.failure !== undefined) throw this.failure;
    try {
      return work();
    } catch (error) {
      this.failure = this.worded(toBackupError(error));
      throw this.failure;
    }
  }

  /** The one place that words what the readers throw: which archive, what, where, and what to do. */
  private worded(error: BackupError): BackupError {
    const { stream } = this.options;
    const whose = stream === undefined ? 'The archive' : `The archive of stream "${stream}"`;
    const fault = {
      archiveTruncated: 'is not whole',
      archiveMismatch: 'is another one',
      limitExceeded: 'passes a limit',
    }[error.code as string];
    const where = `chunk ${this.s2.chunks}, byte ${this.s2.compressedBytes} of the archive`;
    const text = `${whose} ${fault ?? 'is damaged'}: ${error.message} (${where}). Use another backup, or make a new one.`;
    return new BackupError(error.code, text, { cause: error });
  }
}
