import { BackupError } from '../../errors';
import type {
  ArchiveSummary,
  ConsumerPosition,
  ConsumerSnapshot,
  ArchiveFileLocation,
  ArchiveIndexLocation,
  JsonObject,
  ReplacedFile,
  StreamConfig,
} from '../../model';
import { describeInvalidName } from '../../util/existingName';
import { readBlockIndex } from './blockIndex';
import { decodeConsumerState, readConsumerState } from './consumerState';
import { truncateConsumerState } from './truncateConsumerState';
import { archiveDamagedError, archiveTruncatedError } from '../bytes/archiveErrors';
import { createBufferingSink, createDiscardingSink } from './fileSinks';
import { hashKeys } from '../bytes/highwayHash';
import { limits, requireWithinLimit } from '../bytes/limits';
import { MessageBlockScanner } from './messageBlock';
import type { MessageObserver } from '../bytes/messageObserver';
import { checkConsumerName, consumerFromMeta, MetaFile, streamFromMeta } from '../bytes/metaFile';
import { SourceTally } from '../bytes/sourceTally';
import { SpreadTally } from '../bytes/spreadTally';
import { splitIntoHalves } from '../bytes/uint64';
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

interface ConsumerFiles {
  meta: MetaFile;
  position?: ConsumerPosition;
  /** Contents of `o.dat`. Kept only for an observer of consumers. */
  state?: Uint8Array;
}

/** The compressed chunk whose content is being read. */
export interface CurrentChunk {
  /** Start of the chunk, as an offset in the archive and in the uncompressed content. */
  readonly chunkStart: { readonly compressed: number; readonly plain: number };
  /** Offset of the end of the chunk in the archive. */
  readonly compressedBytes: number;
}

export interface TarOptions {
  /** Expected stream name. Default: the name in the archive. */
  stream?: string;
  sent?: Partial<StreamConfig>;
  observer?: MessageObserver | undefined;
  /** Whether to report a block that appears twice in `blockGap` instead of as damage. Default: false. */
  reportsRepeatedBlock?: boolean;
}

/** Verifies the tar inside a V1 archive, as written by servers up to 2.14. */
export class TarArchiveReader {
  private readonly tar = new TarReader((path, size) => this.openFile(path, size));
  private readonly paths = new Set<string>();
  private readonly meta: MetaFile;
  private readonly consumers = new Map<string, ConsumerFiles>();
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
  private readonly consumerStateReplacements: ReplacedFile[] = [];
  private replacementStateBytes = 0;
  private readonly consumersPastPending = new Set<string>();
  /**
   * Number of the block whose `N.idx` was just read, so that its `N.blk` must come next. `N.fss` files in between are
   * ignored.
   */
  private indexedBlock: number | undefined;
  private configurationBytes = 0;

  constructor(
    private readonly options: TarOptions,
    private readonly chunk: CurrentChunk,
  ) {
    const hashKeyOf = (json: JsonObject) => hashKeys.stream(streamFromMeta(json).config.name);
    this.meta = new MetaFile('', hashKeyOf);
    this.contents.tally.observer = options.observer;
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
    const consumers = [...this.consumers].map(([name, files]) => this.finishConsumer(name, files));
    const { indexLocation: indexPlace, consumerStateReplacements: ahead } = this;
    return {
      format: 'v1',
      stream: config.name,
      config,
      ...(created === undefined ? {} : { created }),
      ...contents,
      ...(indexPlace === undefined ? {} : { index: { ...indexPlace, hides: this.contents.removedOnlyByIndexCount } }),
      ...(ahead.length === 0 ? {} : { ahead }),
      ...(this.consumersPastPending.size === 0 ? {} : { consumersPastPending: [...this.consumersPastPending] }),
      consumers,
    };
  }

  private finishConsumer(name: string, { meta, position, state }: ConsumerFiles): ConsumerSnapshot {
    const json = meta.requireVerifiedJson();
    const config = consumerFromMeta(json);
    checkConsumerName(name, config);
    if (position === undefined) throw archiveDamagedError(`obs/${name}/o.dat is missing`);
    if (state !== undefined) {
      const created = typeof json.Created === 'string' ? { created: json.Created } : {};
      this.options.observer?.consumer?.({ name, config, ...created, state: decodeConsumerState(state) });
    }
    return { name, config, position };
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
    const [, block] = blockFilePattern.exec(path) ?? [];
    if (block === undefined || this.options.reportsRepeatedBlock !== true)
      throw archiveDamagedError(`${path} appears twice`);
    this.contents.repeatedBlock = Number(block);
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
    if (consumer !== undefined) return this.openConsumerFile(consumer, file!, size);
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
      return createBufferingSink(size, limits.blockIndex, (bytes) => {
        this.contents.addBlockIndex(index, readBlockIndex(bytes));
      });
    }
    const key = hashKeys.block(this.requireStreamMeta().config.name, index);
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

  private openConsumerFile(name: string, file: string, size: number): FileSink {
    const files = this.consumers.get(name) ?? this.addConsumer(name);
    if (file === 'meta.inf') {
      this.configurationBytes += size;
      requireWithinLimit(
        this.configurationBytes,
        limits.configurations,
        'the total size of the consumer configurations',
      );
      return createBufferingSink(size, limits.metadata, (bytes) => files.meta.setMeta(bytes));
    }
    if (file === 'meta.sum') return createBufferingSink(size, limits.metadata, (bytes) => files.meta.setSum(bytes));
    let truncatedState: Uint8Array | undefined;
    const state = createBufferingSink(size, limits.consumer, (bytes) => {
      files.position = readConsumerState(bytes, undefined, (seq) => {
        if (this.contents.tally.live.has(...splitIntoHalves(seq))) this.consumersPastPending.add(name);
      });
      const last = this.maxDeliveredSeq(files.meta.json);
      if (files.position.delivered.stream > last)
        ({ bytes: truncatedState, position: files.position } = truncateConsumerState(bytes, files.position, last));
      if (this.options.observer?.consumer !== undefined) files.state = truncatedState ?? bytes;
    });
    return this.trackLocation(size, state, (place) => {
      if (truncatedState === undefined) return;
      this.replacementStateBytes = requireWithinLimit(
        this.replacementStateBytes + truncatedState.length,
        limits.consumer,
        'the total state size of the consumers that are ahead of the stream',
      );
      this.consumerStateReplacements.push({ ...place, bytes: truncatedState });
    });
  }

  /**
   * Returns the highest stream sequence that a consumer may have delivered: the stream's last sequence, unless the
   * consumer is configured to start later.
   */
  private maxDeliveredSeq(consumer: JsonObject = {}): bigint {
    const { restoredLastSeq } = this.contents;
    const { deliver_policy: policy, opt_start_seq: start } = consumer;
    const isInteger = typeof start === 'bigint' || (typeof start === 'number' && Number.isInteger(start));
    const seqBeforeStart = policy === 'by_start_sequence' && isInteger ? BigInt(start) - 1n : 0n;
    return seqBeforeStart > restoredLastSeq ? seqBeforeStart : restoredLastSeq;
  }

  private addConsumer(name: string): ConsumerFiles {
    const nameProblem = describeInvalidName('consumer', name);
    if (nameProblem !== undefined) throw archiveDamagedError(`its folder ${nameProblem}`);
    const key = hashKeys.consumer(this.requireStreamMeta().config.name, name);
    const files = { meta: new MetaFile(`obs/${name}/`, () => key, ['Name']) };
    this.consumers.set(name, files);
    requireWithinLimit(this.consumers.size, limits.consumers, 'the number of consumers');
    return files;
  }
}

function throwServerError(bytes: Uint8Array): never {
  throw archiveTruncatedError(`the server aborted the snapshot: ${new TextDecoder().decode(bytes).trim()}`);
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
