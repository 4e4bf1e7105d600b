import type {
  ArchiveFileLocation,
  ArchiveSummary,
  ConsumerPosition,
  ConsumerSnapshot,
  JsonObject,
  ReplacedFile,
  SequencePair,
} from '../../model';
import { maxBigint, minBigint } from '../../util/bigintBounds';
import { describeInvalidName } from '../../util/existingName';
import { isInteger } from '../../util/json/isInteger';
import { archiveDamagedError } from '../bytes/archiveErrors';
import { hashKeys } from '../bytes/highwayHash';
import { splitIntoHalves, VarintReader } from '../bytes/integers';
import { limits, requireWithinLimit } from '../bytes/limits';
import { checkConsumerName, consumerFromMeta, MetaFile } from '../bytes/metaFile';
import { decodeConsumerState, readConsumerState } from './consumerStateFile';
import { createBufferingSink } from './fileSinks';
import { StateWriter } from './stateWriter';
import type { StreamContents } from './streamContents';
import type { FileSink } from './tarReader';

interface ConsumerFiles {
  meta: MetaFile;
  position?: ConsumerPosition;
  /** Contents of `o.dat`. Kept only for an observer of consumers. */
  state?: Uint8Array;
}

/** Wraps a sink so that it passes the file's location in the archive to `onComplete` at the end. */
type LocationTracker = (size: number, sink: FileSink, onComplete: (place: ArchiveFileLocation) => void) => FileSink;

/** Verifies the files in the `obs` folder of a V1 archive. */
export class ConsumerFileReader {
  private readonly consumers = new Map<string, ConsumerFiles>();
  private readonly consumersPastPending = new Set<string>();
  private readonly stateReplacements: ReplacedFile[] = [];
  private replacementStateBytes = 0;
  private configurationBytes = 0;

  /** @param contents The stream's messages, which must be summarized before the first file is opened. */
  constructor(
    private readonly contents: StreamContents,
    private readonly trackLocation: LocationTracker,
  ) {}

  /** Returns the sink for a consumer's `meta.inf`, `meta.sum` or `o.dat`. */
  openFile(stream: string, name: string, file: string, size: number): FileSink {
    const files = this.consumers.get(name) ?? this.addConsumer(stream, name);
    if (file === 'o.dat') return this.openState(name, files, size);
    if (file === 'meta.sum') return createBufferingSink(size, limits.metadata, (bytes) => files.meta.setSum(bytes));
    this.configurationBytes += size;
    requireWithinLimit(this.configurationBytes, limits.configurations, 'the total size of the consumer configurations');
    return createBufferingSink(size, limits.metadata, (bytes) => files.meta.setMeta(bytes));
  }

  /**
   * Finishes the verification of every consumer, and passes each one to the observer.
   *
   * @throws BackupError if a file is missing or does not match its checksum.
   */
  summarize(): Pick<ArchiveSummary, 'ahead' | 'consumersPastPending' | 'consumers'> {
    return {
      ...(this.stateReplacements.length > 0 && { ahead: this.stateReplacements }),
      ...(this.consumersPastPending.size > 0 && { consumersPastPending: [...this.consumersPastPending] }),
      consumers: [...this.consumers].map(([name, files]) => this.finishConsumer(name, files)),
    };
  }

  private addConsumer(stream: string, name: string): ConsumerFiles {
    const nameProblem = describeInvalidName('consumer', name);
    if (nameProblem !== undefined) throw archiveDamagedError(`its folder ${nameProblem}`);
    const key = hashKeys.consumer(stream, name);
    const files = { meta: new MetaFile(`obs/${name}/`, () => key, ['Name']) };
    this.consumers.set(name, files);
    requireWithinLimit(this.consumers.size, limits.consumers, 'the number of consumers');
    return files;
  }

  private openState(name: string, files: ConsumerFiles, size: number): FileSink {
    const { live, observer } = this.contents.tally;
    let truncatedState: Uint8Array | undefined;
    const state = createBufferingSink(size, limits.consumer, (bytes) => {
      files.position = readConsumerState(bytes, undefined, (seq) => {
        if (live.has(...splitIntoHalves(seq))) this.consumersPastPending.add(name);
      });
      const last = this.maxDeliveredSeq(files.meta.json);
      if (files.position.delivered.stream > last)
        ({ bytes: truncatedState, position: files.position } = truncateConsumerState(bytes, files.position, last));
      if (observer?.consumer !== undefined) files.state = truncatedState ?? bytes;
    });
    return this.trackLocation(size, state, (place) => {
      if (truncatedState === undefined) return;
      this.replacementStateBytes = requireWithinLimit(
        this.replacementStateBytes + truncatedState.length,
        limits.consumer,
        'the total state size of the consumers that are ahead of the stream',
      );
      this.stateReplacements.push({ ...place, bytes: truncatedState });
    });
  }

  /**
   * Returns the highest stream sequence that a consumer may have delivered: the stream's last sequence, unless the
   * consumer is configured to start later.
   */
  private maxDeliveredSeq(consumer: JsonObject = {}): bigint {
    const { restoredLastSeq } = this.contents;
    const { deliver_policy: policy, opt_start_seq: start } = consumer;
    const seqBeforeStart = policy === 'by_start_sequence' && isInteger(start) ? BigInt(start) - 1n : 0n;
    return maxBigint(seqBeforeStart, restoredLastSeq);
  }

  private finishConsumer(name: string, { meta, position, state }: ConsumerFiles): ConsumerSnapshot {
    const json = meta.requireVerifiedJson();
    const config = consumerFromMeta(json);
    checkConsumerName(name, config);
    if (position === undefined) throw archiveDamagedError(`obs/${name}/o.dat is missing`);
    if (state !== undefined) {
      const created = typeof json.Created === 'string' ? { created: json.Created } : {};
      this.contents.tally.observer?.consumer?.({ name, config, ...created, state: decodeConsumerState(state) });
    }
    return { name, config, position };
  }
}

/** Size of the magic and version bytes, which are copied unchanged. */
const headerSize = 2;

/**
 * Location of the pending or redelivered list in a consumer's `o.dat`. Each entry is a sequence offset from the ack
 * floor, followed by `more` further numbers.
 */
interface StateEntryList {
  at: number;
  count: number;
  more: number;
}

/** A truncated consumer state, never larger than the original. Servers ignore any bytes that follow it. */
interface TruncatedConsumerState {
  bytes: Uint8Array;
  position: ConsumerPosition;
}

/**
 * Removes all references to messages after `lastSeq` from a consumer's `o.dat`. Servers up to 2.14 snapshot consumers
 * after the messages, so the consumers of an active stream may have delivered messages that the archive does not
 * contain. If restored unchanged, each consumer would skip that many newly published messages (measured on 2.9.10 and
 * 2.14.9).
 *
 * @param bytes The `o.dat` that `position` was parsed from.
 */
export function truncateConsumerState(
  bytes: Uint8Array,
  position: ConsumerPosition,
  lastSeq: bigint,
): TruncatedConsumerState {
  const { ackFloor, delivered, ackPending } = position;
  const reader = new VarintReader().setInput(bytes, headerSize, bytes.length);
  for (let i = 0; i < 5; i++) reader.read();
  const timestampOffset = reader.position;
  if (ackPending > 0) reader.read();
  const isFirstVersion = bytes[1] === 1;
  const pending = { at: reader.position, count: ackPending, more: isFirstVersion ? 1 : 2 };
  const filterEntries = (entries: StateEntryList, write?: (seq: bigint, from: number, to: number) => void): number => {
    let kept = 0;
    reader.setInput(bytes, entries.at, bytes.length);
    for (let i = 0; i < entries.count; i++) {
      reader.read();
      const seq = BigInt.asUintN(64, ackFloor.stream + reader.bigint);
      const from = reader.position;
      for (let number = 0; number < entries.more; number++) reader.read();
      if (seq > lastSeq) continue;
      kept++;
      write?.(seq, from, reader.position);
    }
    return kept;
  };
  const remainingPendingCount = filterEntries(pending);
  reader.read();
  const redeliveredEntries = { at: reader.position, count: position.redelivered, more: 1 };
  const remainingRedeliveredCount = filterEntries(redeliveredEntries);

  const write = (floor: SequencePair): TruncatedConsumerState => {
    const out = new StateWriter(bytes);
    const writeEntry = (seq: bigint, from: number, to: number) => {
      out.writeVarint(BigInt.asUintN(64, seq - floor.stream));
      out.copy(from, to);
    };
    out.copy(0, headerSize);
    // Version 1 stores the delivered sequences relative to the ack floor.
    const relativeTo = (number: bigint, base: bigint) => (isFirstVersion && base > 1n ? number - (base - 1n) : number);
    for (const number of [floor.consumer, floor.stream]) out.writeVarint(number);
    out.writeVarint(relativeTo(delivered.consumer, floor.consumer));
    out.writeVarint(relativeTo(lastSeq, floor.stream));
    out.writeVarint(BigInt(remainingPendingCount));
    if (remainingPendingCount > 0) out.copy(timestampOffset, pending.at);
    filterEntries(pending, writeEntry);
    out.writeVarint(BigInt(remainingRedeliveredCount));
    filterEntries(redeliveredEntries, writeEntry);
    const truncatedPosition = { delivered: { consumer: delivered.consumer, stream: lastSeq }, ackFloor: floor };
    return {
      bytes: out.toBytes(),
      position: { ...truncatedPosition, ackPending: remainingPendingCount, redelivered: remainingRedeliveredCount },
    };
  };
  // The server advances the ack floor once no acknowledgments are pending.
  const isFullyAcknowledged = ackPending > 0 && remainingPendingCount === 0 && remainingRedeliveredCount === 0;
  const stateWithAdvancedFloor = isFullyAcknowledged
    ? write({ consumer: delivered.consumer, stream: lastSeq })
    : undefined;
  if (stateWithAdvancedFloor !== undefined && stateWithAdvancedFloor.bytes.length <= bytes.length)
    return stateWithAdvancedFloor;
  return write({ ...ackFloor, stream: minBigint(ackFloor.stream, lastSeq) });
}
