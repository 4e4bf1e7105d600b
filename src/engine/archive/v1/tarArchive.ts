import { BackupError } from '../../errors';
import type {
  ArchiveSummary,
  ArchiveFileLocation,
  ArchiveIndexLocation,
  SequenceOutline,
  EndMarkerLocation,
  JsonObject,
  StreamConfig,
} from '../../model';
import { readBlockIndex } from './blockIndex';
import { ConsumerFileReader } from './consumerFileReader';
import { archiveDamagedError } from '../bytes/archiveErrors';
import type { EntryTally } from '../bytes/entryTally';
import { createBufferingSink, createDiscardingSink } from './fileSinks';
import { hashKeys } from '../bytes/highwayHash';
import { limits } from '../bytes/limits';
import { MessageBlockScanner, minRecordSize } from './messageBlock';
import { MetaFile, streamFromMeta } from '../bytes/metaFile';
import { OpenBatchTracker } from './openBatchTracker';
import { SourceTally } from '../bytes/sourceTally';
import { SpreadTally } from '../bytes/spreadTally';
import type { VerifierOptions } from '../bytes/verifierOptions';
import { StreamContents, type MessageSummary } from './streamContents';
import { StreamIndexReader, type StreamIndex } from './streamIndex';
import { type FileSink, TarReader } from './tarReader';

/**
 * Result of a format-specific reader. The verifier adds the sizes of the enclosing S2 stream to form the
 * {@link ArchiveSummary}.
 */
export type ContentSummary = Omit<ArchiveSummary, 'archiveBytes' | 'uncompressedBytes'>;

/** Highest valid block number. The server stores block numbers in 32 bits. */
const maxBlockNumber = 2 ** 32 - 1;

/** Path of a block's file. It has no leading zeros: the server opens block 9 as `9.blk`, even if it found `09.blk`. */
const blockFilePattern = /^msgs\/([1-9]\d{0,9})\.(blk|idx|fss)$/;

/** The compressed chunk whose content is being read. */
interface CurrentChunk {
  /** Start of the chunk, as an offset in the archive and in the uncompressed content. */
  readonly chunkStart: { readonly compressed: number; readonly plain: number };
  /** Offset of the end of the chunk in the archive. */
  readonly compressedBytes: number;
}

/** Verifies the tar inside a V1 archive, as written by servers up to 2.14. */
export class TarArchiveReader {
  private readonly tar = new TarReader((path, size) => this.openFile(path, size));
  private readonly paths = new Set<string>();
  private readonly meta: MetaFile;
  private readonly consumers: ConsumerFileReader;
  private readonly contents = new StreamContents();
  private stream: { config: StreamConfig; created: string | undefined } | undefined;
  private indexLocation: Omit<ArchiveIndexLocation, 'hides'> | undefined;
  /** Whether an `index.db` has followed the blocks, after which no more blocks are allowed. */
  private hasIndexAfterBlocks = false;
  /**
   * Cached summary of the stream's messages. Computed when the first consumer file is reached, because consumers follow
   * all messages, or else at the end of the archive.
   */
  private messageSummary: MessageSummary | undefined;
  /**
   * Number of the block whose `N.idx` was just read, so that its `N.blk` must come next. `N.fss` files in between are
   * ignored.
   */
  private indexedBlock: number | undefined;
  private blockIndexLocation: ArchiveFileLocation | undefined;
  private endMarker: EndMarkerLocation | undefined;

  constructor(
    private readonly options: VerifierOptions,
    private readonly chunk: CurrentChunk,
    entries?: EntryTally,
  ) {
    const hashKeyOf = (json: JsonObject) => hashKeys.stream(streamFromMeta(json).config.name);
    this.meta = new MetaFile('', hashKeyOf);
    this.contents.tally.observer = options.observer;
    this.contents.tally.entries = entries;
    this.consumers = new ConsumerFileReader(this.contents, (...args) => this.trackLocation(...args));
  }

  /**
   * Consumes the next bytes of the tar, and may modify them.
   *
   * @throws BackupError at the first problem.
   */
  write(bytes: Uint8Array): void {
    this.tar.write(bytes);
  }

  /**
   * Finishes verification and returns the summary of the tar's contents.
   *
   * @throws BackupError if part of the archive is missing.
   */
  end(): ContentSummary {
    this.tar.end();
    const { config, created } = this.requireStreamMeta();
    this.meta.requireVerifiedJson();
    const contents = this.summarize();
    const { indexLocation: indexPlace } = this;
    const hides = this.contents.removedOnlyByIndexCount;
    return {
      format: 'v1',
      stream: config.name,
      config,
      ...(created === undefined ? {} : { created }),
      ...contents,
      ...(this.options.sent && this.endMarker && { endMarker: this.endMarker }),
      ...(indexPlace === undefined
        ? {}
        : { index: { ...indexPlace, hides, ...(contents.truncated && { isMisleading: true }) } }),
      ...this.consumers.summarize(),
    };
  }

  get longestGap(): number {
    return this.contents.longestGap;
  }

  buildOutline(lastSeq: number): SequenceOutline {
    return this.contents.buildOutline(lastSeq);
  }

  private openFile(archivedPath: string, size: number): FileSink {
    // A server on Windows writes consumer paths with backslashes. Names cannot contain a backslash, so replacing them
    // is safe.
    const path = archivedPath.replaceAll('\\', '/');
    if (this.paths.has(path)) return this.openRepeatedFile(path, size);
    this.paths.add(path);
    if (path.startsWith('obs/')) this.summarize();
    return withPathInErrors(
      path,
      prefixErrors(path, () => this.createFileSink(path, size)),
    );
  }

  private openRepeatedFile(path: string, size: number): FileSink {
    if (!blockFilePattern.test(path) || this.options.isNewSnapshot !== true)
      throw archiveDamagedError(`${path} appears twice`);
    this.contents.hasRepeatedBlock = true;
    return createDiscardingSink(size, Infinity);
  }

  private createFileSink(path: string, size: number): FileSink {
    switch (path) {
      case 'meta.inf':
        return createBufferingSink(size, limits.metadata, (bytes) => this.setStreamMeta(bytes));
      case 'meta.sum':
        return createBufferingSink(size, limits.metadata, (bytes) => this.meta.setSum(bytes));
      case 'msgs/index.db':
        return this.openStreamIndex(size);
      case 'errors.txt':
        return createBufferingSink(size, limits.metadata, throwServerError);
    }
    const [, number, kind] = blockFilePattern.exec(path) ?? [];
    if (number !== undefined && Number(number) <= maxBlockNumber)
      return this.openBlockFile(Number(number), kind!, size);
    const [, consumer, file] = /^obs\/([^/]+)\/(meta\.inf|meta\.sum|o\.dat)$/s.exec(path) ?? [];
    if (consumer !== undefined)
      return this.consumers.openFile(this.requireStreamMeta().config.name, consumer, file!, size);
    throw archiveDamagedError('NATS servers do not write a file with this name');
  }

  private setStreamMeta(bytes: Uint8Array): void {
    this.meta.setMeta(bytes);
    const stream = streamFromMeta(this.meta.json ?? {});
    const { name } = stream.config;
    const { stream: expected, sent } = this.options;
    if (expected !== undefined && name !== expected) {
      throw new BackupError('archiveMismatch', `it contains stream ${JSON.stringify(name)}`);
    }
    this.stream = stream;
    if (stream.config['allow_atomic'] === true) this.contents.tally.batches = new OpenBatchTracker();
    if (sent === undefined) return;
    const config = { ...stream.config, ...sent };
    this.contents.tally.spread = new SpreadTally(config);
    if (config.sources !== undefined) this.contents.tally.sources = new SourceTally();
  }

  /**
   * Returns the stream's metadata. `meta.inf` must be the first file, because every hash key includes the stream name.
   */
  private requireStreamMeta(): { config: StreamConfig; created: string | undefined } {
    if (this.stream === undefined) throw archiveDamagedError('meta.inf is not the first file');
    return this.stream;
  }

  private summarize(): MessageSummary {
    return (this.messageSummary ??= this.contents.summarize(this.requireStreamMeta().config));
  }

  /**
   * Wraps a sink so that it passes the file's location to `onComplete` at the end. The callback is skipped for an empty
   * file.
   */
  private trackLocation(size: number, sink: FileSink, onComplete: (place: ArchiveFileLocation) => void): FileSink {
    let start: { begin: number; from: number; at: number } | undefined;
    return {
      write: (bytes) => {
        const { compressed, plain } = this.chunk.chunkStart;
        start ??= { begin: compressed, from: plain, at: this.tar.position };
        sink.write(bytes);
      },
      end: () => {
        sink.end();
        if (start !== undefined) onComplete({ ...start, end: this.chunk.compressedBytes, size });
      },
    };
  }

  private openStreamIndex(size: number): FileSink {
    if (this.messageSummary !== undefined)
      throw archiveDamagedError('it appears after the consumers, which must be last');
    const key = hashKeys.stream(this.requireStreamMeta().config.name);
    const { live, spread } = this.contents.tally;
    this.hasIndexAfterBlocks = this.contents.hasBlocks;
    const reader = new StreamIndexReader(size, key, {
      ...(spread === undefined ? {} : { perSubject: spread.maxMessagesPerSubject }),
      ...(this.hasIndexAfterBlocks ? { records: live } : {}),
    });
    let index: StreamIndex | undefined;
    const sink = { write: (bytes: Uint8Array) => reader.write(bytes), end: () => void (index = reader.end()) };
    return this.trackLocation(size, sink, (place) => {
      if (index === undefined) return;
      this.contents.setStreamIndex(index);
      this.indexLocation = { version: index.version, ...place };
    });
  }

  private openBlockFile(index: number, kind: string, size: number): FileSink {
    if (this.messageSummary !== undefined)
      throw archiveDamagedError('it appears after the consumers, which must be last');
    if (kind === 'fss') return createDiscardingSink(size, limits.blockIndex);
    if (this.hasIndexAfterBlocks)
      throw archiveDamagedError('it appears after index.db, which must either precede or follow all blocks');
    const { indexedBlock } = this;
    this.indexedBlock = kind === 'idx' ? index : undefined;
    if (indexedBlock !== undefined && (kind === 'idx' || indexedBlock !== index)) {
      throw archiveDamagedError(`it appears between the index of block ${indexedBlock} and the block itself`);
    }
    if (kind === 'idx') {
      if (this.contents.hasBlock(index)) throw archiveDamagedError('it appears after its block');
      const sink = createBufferingSink(size, limits.blockIndex, (bytes) => {
        this.contents.addBlockIndex(index, readBlockIndex(bytes));
      });
      return this.trackLocation(size, sink, (place) => (this.blockIndexLocation = place));
    }
    const stream = this.requireStreamMeta().config.name;
    const sink = this.openBlock(stream, index);
    const { blockIndexLocation } = this;
    this.endMarker = this.blockIndexLocation = undefined;
    // A message has a subject, so its record is larger.
    if (size !== minRecordSize || blockIndexLocation === undefined) return sink;
    return this.trackLocation(size, sink, (block) => {
      this.endMarker = { stream, blockNumber: index, index: blockIndexLocation, block };
    });
  }

  private openBlock(stream: string, index: number): FileSink {
    const key = hashKeys.block(stream, index);
    const { tally } = this.contents;
    const scanner = new MessageBlockScanner(index, key, tally, this.contents.blockIndexOf(index));
    let hasBegun = false;
    const write = (bytes: Uint8Array) => {
      if (!hasBegun) tally.observer?.block(index, this.tar.position);
      hasBegun = true;
      scanner.write(bytes);
    };
    return { write, end: () => this.contents.addBlock(scanner.end()) };
  }
}

function throwServerError(bytes: Uint8Array): never {
  const serverText = new TextDecoder().decode(bytes).trim();
  throw new BackupError('archiveTruncated', `the server aborted the snapshot: ${serverText}`, { serverText });
}

/** Wraps a sink so that every error message is prefixed with the file's path. */
function withPathInErrors(path: string, sink: FileSink): FileSink {
  return {
    write: (bytes) => prefixErrors(path, () => sink.write(bytes)),
    end: () => prefixErrors(path, () => sink.end()),
  };
}

function prefixErrors<T>(path: string, work: () => T): T {
  try {
    return work();
  } catch (error) {
    if (!(error instanceof BackupError)) throw error;
    throw new BackupError(error.code, `${path}: ${error.message}`, { cause: error });
  }
}
