import type { BatchPlace, ConsumerSnapshot, JsonObject, SequenceOutline, StreamConfig } from '../../model';
import { readOpenBatch } from '../../util/atomicBatch';
import { hasMessageId } from '../../util/messageHeaders';
import { describeInvalidName } from '../../util/existingName';
import { archiveDamagedError, archiveTruncatedError } from '../bytes/archiveErrors';
import type { EntryTally } from '../bytes/entryTally';
import { ItemReader } from '../bytes/itemReader';
import { highestSequence, limits, requireWithinLimit } from '../bytes/limits';
import type { MessageObserver } from '../bytes/messageObserver';
import { readTtlHeader } from '../bytes/messageTtl';
import { checkConsumerName, checkTime, parseObject } from '../bytes/metaFile';
import { OutlineBuilder } from '../bytes/outlineBuilder';
import { SourceTally } from '../bytes/sourceTally';
import { SpreadTally } from '../bytes/spreadTally';
import { isObject } from '../../util/isObject';
import { stringifyJson } from '../../util/json/losslessJson';
import type { ContentSummary } from '../v1/tarArchive';
import { isUint64Greater, uint64FromHalves, VarintReader } from '../bytes/integers';
import { loadWasm, messageFlags } from '../bytes/wasm';
import { decodeConsumerStateJson, parseUint64, readPosition } from './consumerStateJson';
import { RejectionRiskTracker } from './rejectionRiskTracker';
import { countOf } from '../../util/text/format';

/** Magic string at the start of the uncompressed content of a V2 archive. */
export const natsArchiveMagic = 'NATSARC1';

export const stateEntryName = 'state.json';
export const consumerPrefix = 'consumers/';
/** Maximum size in bytes of the headers that a server accepts. Larger headers are not inspected. */
const maxHeaderBytes = 64 * 1024;
/** Multiplier for the upper 32-bit half of a number. */
const highHalfMultiplier = 0x1_0000_0000;
/**
 * Size in bytes of a file store record, excluding the subject, headers and body. A record with headers has four more
 * bytes.
 */
const recordOverhead = 30;

/** Header of an entry that precedes the messages. */
interface EntryHeader {
  /** Encoded size of the five header numbers in bytes. */
  size: number;
  nameSize: number;
  /** Whether the entry has no sequence and no headers, as is required of `state.json` and consumer entries. */
  isPlain: boolean;
  payloadSize: number;
}

/**
 * Fields of `state.json` that must match the state in the accompanying `backup.json`. Other fields may differ if the
 * backup was edited.
 */
const declaredFields = ['messages', 'bytes', 'last_seq', 'first_ts', 'last_ts'] as const;

interface DeclaredState {
  messages: bigint;
  firstSeq: bigint;
  lastSeq: bigint;
  consumers: number;
}

type ExpectedItem = 'magic' | 'state' | 'consumer' | 'message' | 'nothing';

/**
 * Verifies the entries of a V2 archive, as written by server 2.15 and later, against every rule that the server applies
 * during a restore.
 */
export class NatsArchiveReader {
  private readonly items = new ItemReader((bytes, start, end) => this.readItem(bytes, start, end), limits.consumer);
  private readonly varints = new VarintReader();
  private expectedItem: ExpectedItem = 'magic';
  private state: DeclaredState = { messages: 0n, firstSeq: 0n, lastSeq: 0n, consumers: 0 };
  private declared: JsonObject = {};
  private readonly consumers = new Map<string, ConsumerSnapshot>();
  /** Uncompressed offset of the current entry. */
  private position = 0;
  private messages = 0;
  private ttlMessageCount = 0;
  private oddMessages = 0;
  /** Timestamp of the newest message with a message ID, in nanoseconds. */
  private lastMessageIdTime = 0;
  private configurationBytes = 0;
  private bytes = 0;
  private firstSeq: bigint | undefined;
  /** Largest number of consecutive sequences without a message, before the latest message. */
  private longestGapSoFar = 0;
  private readonly outline = new OutlineBuilder();
  /** First sequence after the latest gap. The outline has the messages before it. */
  private rangeStart = 1;
  private lastSeqHigh = 0;
  private lastSeqLow = 0;
  /** Last sequence that `state.json` declares, as two 32-bit halves. */
  private declaredLastSeqHigh = 0;
  private declaredLastSeqLow = 0;
  private openBatch: BatchPlace | undefined;
  private readonly wasm = loadWasm();
  private readonly rejectionRisks = new RejectionRiskTracker();
  private readonly spread: SpreadTally | undefined;
  private readonly sources: SourceTally | undefined;

  /** @param restoreConfig The configuration that the restore will send. See `VerifierOptions`. */
  constructor(
    restoreConfig?: Partial<StreamConfig>,
    private readonly observer?: MessageObserver,
    private readonly entries?: EntryTally,
  ) {
    this.spread = restoreConfig === undefined ? undefined : new SpreadTally(restoreConfig);
    this.sources = restoreConfig?.sources === undefined ? undefined : new SourceTally();
  }

  /**
   * Verifies the next uncompressed bytes of the archive.
   *
   * @throws BackupError at the first problem.
   */
  write(bytes: Uint8Array): void {
    this.items.write(bytes);
  }

  /**
   * Finishes verification and returns the summary of the archive's contents.
   *
   * @throws BackupError `archiveTruncated` if the end marker was not reached.
   */
  end(): ContentSummary {
    if (this.expectedItem !== 'nothing') {
      const endDescription = this.items.hasPartialItem ? 'inside an entry' : 'without an end marker';
      throw archiveTruncatedError(`it ends ${endDescription}, after ${this.describeProgress()}`);
    }
    const last = uint64FromHalves(this.lastSeqHigh, this.lastSeqLow);
    const lastSeq = this.messages > 0 && last > this.state.lastSeq ? last : this.state.lastSeq;
    return {
      format: 'v2',
      messages: this.messages,
      ...(this.ttlMessageCount === 0 ? {} : { expiring: this.ttlMessageCount }),
      ...(this.oddMessages === 0 ? {} : { oddMessages: this.oddMessages }),
      bytes: this.bytes,
      firstSeq: this.firstSeq ?? (lastSeq === 0n ? 0n : lastSeq + 1n),
      lastSeq,
      ...(this.openBatch && { openBatch: { ...this.openBatch, seq: lastSeq } }),
      exact: true,
      hasTombstones: false,
      ...(this.spread === undefined ? {} : { spread: this.spread.summarize() }),
      ...(this.sources === undefined ? {} : { sources: this.sources.listPositions() }),
      ...(this.lastMessageIdTime === 0 ? {} : { lastMessageIdTime: this.lastMessageIdTime / 1e6 }),
      declared: this.declared,
      consumers: [...this.consumers.values()],
      ...this.rejectionRisks.summarize(),
    };
  }

  get longestGap(): number {
    const last = this.messages > 0 ? uint64FromHalves(this.lastSeqHigh, this.lastSeqLow) : this.state.firstSeq - 1n;
    return Math.max(this.longestGapSoFar, Number(this.state.lastSeq - last));
  }

  buildOutline(): SequenceOutline {
    this.endRange();
    return this.outline.finish();
  }

  private describeProgress(): string {
    return `${this.consumers.size} of ${countOf(this.state.consumers, 'consumer')} and ${countOf(this.messages, 'message')}`;
  }

  private readItem(bytes: Uint8Array, start: number, end: number): number {
    const consumedBytes = this.readExpectedItem(bytes, start, end);
    if (consumedBytes > 0) this.position += consumedBytes;
    return consumedBytes;
  }

  private readExpectedItem(bytes: Uint8Array, start: number, end: number): number {
    if (this.expectedItem === 'nothing') throw archiveDamagedError('there are bytes after its end marker');
    if (this.expectedItem === 'magic') return this.readMagic(bytes, start, end);
    if (this.expectedItem === 'message') return this.readMessage(bytes, start, end);
    const head = this.readEntryHeader(bytes, start, end);
    if (head === undefined) return -(end - start + 1);
    const max = this.expectedItem === 'state' ? limits.metadata : limits.consumer;
    const dataSize = requireWithinLimit(head.payloadSize, max, `the size of an entry before the messages`);
    const size = head.size + head.nameSize + dataSize;
    if (end - start < size) return -size;
    const dataOffset = start + head.size + head.nameSize;
    const name = Buffer.from(bytes.buffer, bytes.byteOffset + start + head.size, head.nameSize).toString('utf8');
    const data = bytes.subarray(dataOffset, dataOffset + dataSize);
    if (this.expectedItem === 'state') this.readState(name, head, data);
    else this.readConsumer(name, head, data);
    return size;
  }

  private readMagic(bytes: Uint8Array, start: number, end: number): number {
    if (end - start < natsArchiveMagic.length) return -natsArchiveMagic.length;
    const magic = String.fromCharCode(...bytes.subarray(start, start + natsArchiveMagic.length));
    if (magic !== natsArchiveMagic) throw archiveDamagedError(`it does not begin with ${natsArchiveMagic}`);
    this.expectedItem = 'state';
    return natsArchiveMagic.length;
  }

  private readEntryHeader(bytes: Uint8Array, start: number, end: number): EntryHeader | undefined {
    const numbers = this.varints.setInput(bytes, start, end);
    if (!numbers.read()) return undefined;
    const nameSize = requireWithinLimit(numbers.number, limits.entryName, 'the length of an entry name');
    // Skip the timestamp, then read the sequence.
    if (!numbers.read() || !numbers.read()) return undefined;
    let isPlain = numbers.number === 0;
    if (!numbers.read()) return undefined;
    isPlain &&= numbers.number === 0;
    if (!numbers.read()) return undefined;
    const payloadSize = requireWithinLimit(numbers.number, Number.MAX_SAFE_INTEGER, 'the size of an entry');
    return { size: numbers.position - start, nameSize, isPlain, payloadSize };
  }

  /**
   * Reads a message entry. Only its size and headers are checked, because the S2 checksums already cover its content.
   */
  private readMessage(bytes: Uint8Array, start: number, end: number): number {
    const { wasm } = this;
    const { results: resultWords } = wasm;
    const at = wasm.addressOf(bytes, start, end);
    const flags = wasm.call.entry(at, at + end - start, maxHeaderBytes);
    if (flags === 0) return -(end - start + 1);
    if (flags < 0) throw archiveDamagedError('a number exceeds 64 bits');
    const headSize = resultWords[0]!;
    const low = resultWords[6]!;
    const high = resultWords[7]!;
    const nameSize = requireWithinLimit(
      resultWords[3]! * highHalfMultiplier + resultWords[2]!,
      limits.entryName,
      'the length of a subject',
    );
    const headersSize = requireWithinLimit(
      resultWords[9]! * highHalfMultiplier + resultWords[8]!,
      Number.MAX_SAFE_INTEGER,
      "the size of a message's headers",
    );
    const payloadSize = requireWithinLimit(
      resultWords[11]! * highHalfMultiplier + resultWords[10]!,
      Number.MAX_SAFE_INTEGER,
      'the size of a message',
    );
    const headersOffset = headSize + nameSize;
    const shouldInspectHeaders = headersSize > 0 && headersSize <= maxHeaderBytes;
    const isSequenceZero = (low | high) === 0;
    if (
      isSequenceZero &&
      (resultWords[4]! | resultWords[5]!) === 0 &&
      nameSize === 0 &&
      headersSize === 0 &&
      payloadSize === 0
    ) {
      this.expectedItem = 'nothing';
      return headSize;
    }
    // Request more input before counting anything, because the entry will be parsed again.
    if ((flags & messageFlags.isSeen) === 0) return -(headersOffset + (shouldInspectHeaders ? headersSize : 0));
    const bodyOffset = headersOffset + headersSize;
    const entrySize = bodyOffset + payloadSize;
    const entries = headersSize <= maxHeaderBytes ? this.entries : undefined;
    if (entries?.needsBody(payloadSize) === true && end - start < entrySize) return -entrySize;
    if (isSequenceZero)
      throw archiveDamagedError(`an entry after ${this.describeProgress()} is neither a message nor the end marker`);
    const size = recordOverhead + nameSize + headersSize + payloadSize + (headersSize > 0 ? 4 : 0);
    if (size > limits.message)
      requireWithinLimit(size, limits.message, `the size of message ${uint64FromHalves(high, low)}`);
    this.trackGap(high, low);
    this.checkSequenceOrder(high, low);
    this.lastSeqHigh = high;
    this.lastSeqLow = low;
    this.messages++;
    this.bytes += size;
    this.rejectionRisks.trackSize(high, low, headersSize + payloadSize);
    if ((flags & messageFlags.hasOddForm) !== 0) this.oddMessages++;
    // The timestamp is zigzag-encoded and assumed to be after 1970, so halving decodes it.
    const time = (resultWords[5]! * highHalfMultiplier + resultWords[4]!) / 2;
    if ((flags & messageFlags.hasTtl) !== 0) {
      this.ttlMessageCount++;
      this.rejectionRisks.trackTtl(
        high,
        low,
        readTtlHeader(bytes, start + headersOffset, start + headersOffset + headersSize) ?? '',
        time,
      );
    }
    if (low === this.declaredLastSeqLow && high === this.declaredLastSeqHigh && shouldInspectHeaders)
      this.openBatch = readOpenBatch(bytes.subarray(start + headersOffset, start + bodyOffset));
    const { spread, sources, observer } = this;
    if (shouldInspectHeaders)
      sources?.add(this.messages, bytes, start + headersOffset, start + headersOffset + headersSize);
    if (
      shouldInspectHeaders &&
      spread !== undefined &&
      hasMessageId(bytes, start + headersOffset, start + headersOffset + headersSize)
    ) {
      this.lastMessageIdTime = Math.max(this.lastMessageIdTime, time);
    }
    observer?.message(this.position, entrySize, high, low, time, size);
    observer?.subject(bytes, start + headSize, start + headersOffset);
    spread?.parts.add(high, low, size, time);
    if (nameSize > 0) spread?.subjects?.add(bytes, start + headSize, start + headersOffset);
    const seq = high * highHalfMultiplier + low;
    entries?.add(seq, bytes, start + headSize, start + headersOffset, start + bodyOffset, start + entrySize);
    return entrySize;
  }

  private trackGap(high: number, low: number): void {
    const gap =
      this.firstSeq === undefined
        ? Number(uint64FromHalves(high, low) - this.state.firstSeq)
        : (high - this.lastSeqHigh) * 0x1_0000_0000 + low - this.lastSeqLow - 1;
    if (gap > this.longestGapSoFar) this.longestGapSoFar = gap;
    if (gap === 0 && this.firstSeq !== undefined) return;
    this.endRange();
    this.rangeStart = high * highHalfMultiplier + low;
  }

  private endRange(): void {
    this.outline.addRange(this.rangeStart, this.lastSeqHigh * highHalfMultiplier + this.lastSeqLow);
  }

  private checkSequenceOrder(high: number, low: number): void {
    if (this.firstSeq === undefined) this.firstSeq = this.checkFirstSequence(uint64FromHalves(high, low));
    else if (!isUint64Greater(high, low, this.lastSeqHigh, this.lastSeqLow)) {
      throw archiveDamagedError(
        `message ${uint64FromHalves(high, low)} comes after message ${uint64FromHalves(this.lastSeqHigh, this.lastSeqLow)}`,
      );
    }
    if (isUint64Greater(high, low, this.declaredLastSeqHigh, this.declaredLastSeqLow))
      throw archiveDamagedError(`message ${uint64FromHalves(high, low)} is above the declared last sequence`);
  }

  private checkFirstSequence(seq: bigint): bigint {
    if (seq >= this.state.firstSeq) return seq;
    throw archiveDamagedError(`message ${seq} is below the declared first sequence ${this.state.firstSeq}`);
  }

  private readState(name: string, head: EntryHeader, data: Uint8Array): void {
    if (name !== stateEntryName || !head.isPlain) throw archiveDamagedError('its first entry is not state.json');
    const json = parseObject(data, stateEntryName);
    const messages = parseUint64(json.messages, '"messages" in state.json');
    const firstSeq = parseUint64(json.first_seq, '"first_seq" in state.json');
    const lastSeq = parseUint64(json.last_seq, '"last_seq" in state.json');
    const bytes = parseUint64(json.bytes, '"bytes" in state.json');
    // Limit the declared size, because the server reserves that much space before it reads the first message.
    requireWithinLimit(Number(bytes), Number.MAX_SAFE_INTEGER, '"bytes" in state.json');
    for (const name of ['num_subjects', 'num_deleted']) {
      requireWithinLimit(Number(json[name] ?? 0), Number.MAX_SAFE_INTEGER, `"${name}" in state.json`);
    }
    for (const name of ['first_ts', 'last_ts']) checkTime(json[name], `"${name}" in state.json`);
    const consumers = requireWithinLimit(
      Number(parseUint64(json.consumer_count, '"consumer_count" in state.json')),
      limits.consumers,
      '"consumer_count" in state.json',
    );
    if (lastSeq > highestSequence)
      throw archiveDamagedError(`"last_seq" in state.json is ${lastSeq}, which is out of range`);
    const range = firstSeq === 0n ? 0n : lastSeq - firstSeq + 1n;
    if ((firstSeq === 0n && lastSeq !== 0n) || range < 0n || messages > range) {
      throw archiveDamagedError(
        `state.json declares ${countOf(messages, 'message')} in sequences ${firstSeq} to ${lastSeq}, which is impossible`,
      );
    }
    this.state = { messages, firstSeq, lastSeq, consumers };
    this.declaredLastSeqHigh = Number(lastSeq >> 32n);
    this.declaredLastSeqLow = Number(lastSeq & 0xffff_ffffn);
    this.declared = Object.fromEntries(declaredFields.map((name) => [name, json[name]]));
    this.expectedItem = consumers > 0 ? 'consumer' : 'message';
  }

  private readConsumer(entry: string, head: EntryHeader, data: Uint8Array): void {
    if (!entry.startsWith(consumerPrefix) || entry === consumerPrefix || !head.isPlain) {
      throw archiveDamagedError(
        `expected consumer ${this.consumers.size + 1} of ${this.state.consumers}, ` +
          `but found an entry named ${JSON.stringify(entry)}`,
      );
    }
    const name = entry.slice(consumerPrefix.length);
    const nameProblem = describeInvalidName('consumer', name);
    if (nameProblem !== undefined) throw archiveDamagedError(`an entry ${nameProblem}`);
    if (this.consumers.has(name)) throw archiveDamagedError(`consumer ${name} appears twice`);
    const json = parseObject(data, entry);
    if (!isObject(json.config)) throw archiveDamagedError(`${entry} has no config`);
    checkConsumerName(name, json.config);
    this.configurationBytes += stringifyJson(json.config).length;
    requireWithinLimit(this.configurationBytes, limits.configurations, 'the total size of the consumer configurations');
    if (!isObject(json.state)) throw archiveDamagedError(`${entry} has no state`);
    const config = json.config;
    const position = readPosition(json.state, name);
    this.consumers.set(name, { name, config, position });
    this.observer?.consumer?.({ name, config, state: decodeConsumerStateJson(json.state, position) });
    if (this.consumers.size === this.state.consumers) this.expectedItem = 'message';
  }
}
