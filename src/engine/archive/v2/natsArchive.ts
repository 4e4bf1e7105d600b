import type {
  ConsumerPosition,
  ConsumerSnapshot,
  JsonObject,
  JsonValue,
  SequencePair,
  StreamConfig,
} from '../../model';
import { hasMessageId } from '../../util/hasMessageId';
import { describeInvalidName } from '../../util/existingName';
import { damaged, truncated } from '../bytes/failure';
import { ItemReader } from '../bytes/itemReader';
import { highestSequence, limits, withinLimit } from '../bytes/limits';
import type { MessageObserver } from '../bytes/messageObserver';
import { ttlOf } from '../bytes/messageTtl';
import { checkConsumerName, checkTime, parseObject } from '../bytes/metaFile';
import { SourceTally } from '../bytes/sourceTally';
import { SpreadTally } from '../bytes/spreadTally';
import { isObject } from '../../util/isObject';
import { stringifyJson } from '../../util/json/losslessJson';
import type { ContentSummary } from '../v1/tarArchive';
import { VarintReader } from '../bytes/varint';
import { loadWasm, messageFlags } from '../bytes/wasm';
import { isAbove, uint64FromHalves } from '../bytes/uint64';
import { LimitingMessages } from './limitingMessages';
import { countOf } from '../../util/countOf';

/** Magic string at the start of the uncompressed content of a V2 archive. */
export const natsArchiveMagic = 'NATSARC1';

const stateName = 'state.json';
const consumerPrefix = 'consumers/';
/** Maximum size in bytes of the headers that a server accepts. Larger headers are not inspected. */
const maxHeaderBytes = 64 * 1024;
/** Multiplier for the upper 32-bit half of a number. */
const word = 0x1_0000_0000;
/**
 * Size in bytes of a file store record, excluding the subject, headers and body. A record with headers has four more
 * bytes.
 */
const recordOverhead = 30;

/** Header of an entry that precedes the messages. */
interface EntryHead {
  /** Encoded size of the five header numbers in bytes. */
  size: number;
  nameSize: number;
  /** Whether the entry has no sequence and no headers, as required. */
  isPlain: boolean;
  payloadSize: number;
}

/**
 * Fields of the archived state that must match the accompanying `backup.json`. Other fields may differ after an edit.
 */
const declaredFields = ['messages', 'bytes', 'last_seq', 'first_ts', 'last_ts'] as const;

interface DeclaredState {
  messages: bigint;
  firstSeq: bigint;
  lastSeq: bigint;
  consumers: number;
}

type Expects = 'magic' | 'state' | 'consumer' | 'message' | 'nothing';

/**
 * Verifies the entries of a V2 archive, as written by server 2.15 and later, against every rule that the server applies
 * during a restore.
 */
export class NatsArchiveReader {
  private readonly items = new ItemReader((bytes, start, end) => this.readItem(bytes, start, end), limits.consumer);
  private readonly numbers = new VarintReader();
  private expects: Expects = 'magic';
  private state: DeclaredState = { messages: 0n, firstSeq: 0n, lastSeq: 0n, consumers: 0 };
  private declared: JsonObject = {};
  private readonly consumers = new Map<string, ConsumerSnapshot>();
  /** Uncompressed offset of the current entry. */
  private position = 0;
  private messages = 0;
  private expiring = 0;
  private oddMessages = 0;
  /** Timestamp of the newest message with a message ID, in nanoseconds. */
  private lastMessageIdTime = 0;
  private configurationBytes = 0;
  private bytes = 0;
  private firstSeq: bigint | undefined;
  private lastHigh = 0;
  private lastLow = 0;
  /** The declared last sequence, as two 32-bit halves. */
  private declaredLastHigh = 0;
  private declaredLastLow = 0;
  private readonly wasm = loadWasm();
  private readonly limiting = new LimitingMessages();
  private readonly spread: SpreadTally | undefined;
  private readonly sources: SourceTally | undefined;

  /** @param sent The configuration that the restore will send. See `VerifierOptions`. */
  constructor(
    sent?: Partial<StreamConfig>,
    private readonly observer?: MessageObserver,
  ) {
    this.spread = sent === undefined ? undefined : new SpreadTally(sent);
    this.sources = sent?.sources === undefined ? undefined : new SourceTally();
  }

  /** @throws BackupError at the first problem. */
  write(bytes: Uint8Array): void {
    this.items.write(bytes);
  }

  /** @throws BackupError `archiveTruncated` if the end marker was not reached. */
  end(): ContentSummary {
    if (this.expects !== 'nothing') {
      const inside = this.items.inItem ? 'inside an entry' : 'without an end marker';
      throw truncated(`it ends ${inside}, after ${this.progress()}`);
    }
    const last = uint64FromHalves(this.lastHigh, this.lastLow);
    const lastSeq = this.messages > 0 && last > this.state.lastSeq ? last : this.state.lastSeq;
    return {
      format: 'v2',
      messages: this.messages,
      ...(this.expiring === 0 ? {} : { expiring: this.expiring }),
      ...(this.oddMessages === 0 ? {} : { oddMessages: this.oddMessages }),
      bytes: this.bytes,
      firstSeq: this.firstSeq ?? (lastSeq === 0n ? 0n : lastSeq + 1n),
      lastSeq,
      exact: true,
      hasTombstones: false,
      ...(this.spread === undefined ? {} : { spread: this.spread.sum() }),
      ...(this.sources === undefined ? {} : { sources: this.sources.sum() }),
      ...(this.lastMessageIdTime === 0 ? {} : { lastMessageIdTime: this.lastMessageIdTime / 1e6 }),
      declared: this.declared,
      consumers: [...this.consumers.values()],
      ...this.limiting.found(),
    };
  }

  private progress(): string {
    return `${this.consumers.size} of ${countOf(this.state.consumers, 'consumer')} and ${countOf(this.messages, 'message')}`;
  }

  private readItem(bytes: Uint8Array, start: number, end: number): number {
    const used = this.readExpected(bytes, start, end);
    if (used > 0) this.position += used;
    return used;
  }

  private readExpected(bytes: Uint8Array, start: number, end: number): number {
    if (this.expects === 'nothing') throw damaged('there are bytes after its end marker');
    if (this.expects === 'magic') return this.readMagic(bytes, start, end);
    if (this.expects === 'message') return this.readMessage(bytes, start, end);
    const head = this.readHead(bytes, start, end);
    if (head === undefined) return -(end - start + 1);
    const max = this.expects === 'state' ? limits.metadata : limits.consumer;
    const dataSize = withinLimit(head.payloadSize, max, `the size of an entry before the messages`);
    const size = head.size + head.nameSize + dataSize;
    if (end - start < size) return -size;
    const dataAt = start + head.size + head.nameSize;
    const name = Buffer.from(bytes.buffer, bytes.byteOffset + start + head.size, head.nameSize).toString('utf8');
    const data = bytes.subarray(dataAt, dataAt + dataSize);
    if (this.expects === 'state') this.readState(name, head, data);
    else this.readConsumer(name, head, data);
    return size;
  }

  private readMagic(bytes: Uint8Array, start: number, end: number): number {
    if (end - start < natsArchiveMagic.length) return -natsArchiveMagic.length;
    const magic = String.fromCharCode(...bytes.subarray(start, start + natsArchiveMagic.length));
    if (magic !== natsArchiveMagic) throw damaged(`it does not begin with ${natsArchiveMagic}`);
    this.expects = 'state';
    return natsArchiveMagic.length;
  }

  private readHead(bytes: Uint8Array, start: number, end: number): EntryHead | undefined {
    const numbers = this.numbers.at(bytes, start, end);
    if (!numbers.read()) return undefined;
    const nameSize = withinLimit(numbers.number, limits.entryName, 'the length of a name');
    // Skip the timestamp, then read the sequence.
    if (!numbers.read() || !numbers.read()) return undefined;
    let isPlain = numbers.number === 0;
    if (!numbers.read()) return undefined;
    isPlain &&= numbers.number === 0;
    if (!numbers.read()) return undefined;
    const payloadSize = withinLimit(numbers.number, Number.MAX_SAFE_INTEGER, 'the size of an entry');
    return { size: numbers.position - start, nameSize, isPlain, payloadSize };
  }

  /**
   * Reads a message entry. Only its size and headers are checked, because the S2 checksums already cover its content.
   */
  private readMessage(bytes: Uint8Array, start: number, end: number): number {
    const { wasm } = this;
    const { results: r } = wasm;
    const at = wasm.addressOf(bytes, start, end);
    const flags = wasm.call.entry(at, at + end - start, maxHeaderBytes);
    if (flags === 0) return -(end - start + 1);
    if (flags < 0) throw damaged('a number exceeds 64 bits');
    const headSize = r[0]!;
    const low = r[6]!;
    const high = r[7]!;
    const nameSize = withinLimit(r[3]! * word + r[2]!, limits.entryName, 'the length of a name');
    const headersSize = withinLimit(r[9]! * word + r[8]!, Number.MAX_SAFE_INTEGER, "the size of a message's headers");
    const payloadSize = withinLimit(r[11]! * word + r[10]!, Number.MAX_SAFE_INTEGER, 'the size of a message');
    const headersAt = headSize + nameSize;
    const shouldInspectHeaders = headersSize > 0 && headersSize <= maxHeaderBytes;
    const isZero = (low | high) === 0;
    if (isZero && (r[4]! | r[5]!) === 0 && nameSize === 0 && headersSize === 0 && payloadSize === 0) {
      this.expects = 'nothing';
      return headSize;
    }
    // Request more input before counting anything, because the entry will be parsed again.
    if ((flags & messageFlags.isSeen) === 0) return -(headersAt + (shouldInspectHeaders ? headersSize : 0));
    if (isZero) throw damaged(`an entry after ${this.progress()} is neither a message nor the end marker`);
    const size = recordOverhead + nameSize + headersSize + payloadSize + (headersSize > 0 ? 4 : 0);
    if (size > limits.message) withinLimit(size, limits.message, `the size of message ${uint64FromHalves(high, low)}`);
    this.checkOrder(high, low);
    this.lastHigh = high;
    this.lastLow = low;
    this.messages++;
    this.bytes += size;
    this.limiting.trackSize(high, low, headersSize + payloadSize);
    if ((flags & messageFlags.hasOddForm) !== 0) this.oddMessages++;
    if ((flags & messageFlags.hasTtl) !== 0) {
      this.expiring++;
      this.limiting.trackTtl(high, low, ttlOf(bytes, start + headersAt, start + headersAt + headersSize) ?? '');
    }
    const { spread, sources, observer } = this;
    if (shouldInspectHeaders) sources?.add(this.messages, bytes, start + headersAt, start + headersAt + headersSize);
    // The timestamp is zigzag-encoded and assumed to be after 1970, so halving decodes it.
    const time = (r[5]! * word + r[4]!) / 2;
    if (
      shouldInspectHeaders &&
      spread !== undefined &&
      hasMessageId(bytes, start + headersAt, start + headersAt + headersSize)
    ) {
      this.lastMessageIdTime = Math.max(this.lastMessageIdTime, time);
    }
    observer?.message(this.position, headersAt + headersSize + payloadSize, high, low, time);
    observer?.subject(bytes, start + headSize, start + headersAt);
    spread?.parts.add(high, low, size, time);
    if (nameSize > 0) spread?.subjects?.add(bytes, start + headSize, start + headersAt);
    return headersAt + headersSize + payloadSize;
  }

  private checkOrder(high: number, low: number): void {
    if (this.firstSeq === undefined) this.firstSeq = this.checkFirst(uint64FromHalves(high, low));
    else if (!isAbove(high, low, this.lastHigh, this.lastLow)) {
      throw damaged(
        `message ${uint64FromHalves(high, low)} comes after message ${uint64FromHalves(this.lastHigh, this.lastLow)}`,
      );
    }
    if (isAbove(high, low, this.declaredLastHigh, this.declaredLastLow))
      throw damaged(`message ${uint64FromHalves(high, low)} is above the declared last sequence`);
  }

  private checkFirst(seq: bigint): bigint {
    if (seq >= this.state.firstSeq) return seq;
    throw damaged(`message ${seq} is below the declared first sequence ${this.state.firstSeq}`);
  }

  private readState(name: string, head: EntryHead, data: Uint8Array): void {
    if (name !== stateName || !head.isPlain) throw damaged('its first entry is not state.json');
    const json = parseObject(data, stateName);
    const messages = unsigned(json.messages, '"messages" in state.json');
    const firstSeq = unsigned(json.first_seq, '"first_seq" in state.json');
    const lastSeq = unsigned(json.last_seq, '"last_seq" in state.json');
    const bytes = unsigned(json.bytes, '"bytes" in state.json');
    // The server reserves this much space before it reads the first message.
    withinLimit(Number(bytes), Number.MAX_SAFE_INTEGER, '"bytes" in state.json');
    for (const name of ['num_subjects', 'num_deleted']) {
      withinLimit(Number(json[name] ?? 0), Number.MAX_SAFE_INTEGER, `"${name}" in state.json`);
    }
    for (const name of ['first_ts', 'last_ts']) checkTime(json[name], `"${name}" in state.json`);
    const consumers = withinLimit(
      Number(unsigned(json.consumer_count, '"consumer_count" in state.json')),
      limits.consumers,
      '"consumer_count" in state.json',
    );
    if (lastSeq > highestSequence) throw damaged(`"last_seq" in state.json is ${lastSeq}, which is out of range`);
    const range = firstSeq === 0n ? 0n : lastSeq - firstSeq + 1n;
    if ((firstSeq === 0n && lastSeq !== 0n) || range < 0n || messages > range) {
      throw damaged(
        `state.json declares ${countOf(messages, 'message')} from ${firstSeq} to ${lastSeq}, which is impossible`,
      );
    }
    this.state = { messages, firstSeq, lastSeq, consumers };
    this.declaredLastHigh = Number(lastSeq >> 32n);
    this.declaredLastLow = Number(lastSeq & 0xffff_ffffn);
    this.declared = Object.fromEntries(declaredFields.map((name) => [name, json[name]]));
    this.expects = consumers > 0 ? 'consumer' : 'message';
  }

  private readConsumer(entry: string, head: EntryHead, data: Uint8Array): void {
    if (!entry.startsWith(consumerPrefix) || entry === consumerPrefix || !head.isPlain) {
      throw damaged(
        `expected consumer ${this.consumers.size + 1} of ${this.state.consumers}, ` +
          `but found an entry named ${JSON.stringify(entry)}`,
      );
    }
    const name = entry.slice(consumerPrefix.length);
    const wrong = describeInvalidName('consumer', name);
    if (wrong !== undefined) throw damaged(`an entry ${wrong}`);
    if (this.consumers.has(name)) throw damaged(`consumer ${name} appears twice`);
    const json = parseObject(data, entry);
    if (!isObject(json.config)) throw damaged(`${entry} has no config`);
    checkConsumerName(name, json.config);
    this.configurationBytes += stringifyJson(json.config).length;
    withinLimit(this.configurationBytes, limits.configurations, 'the total size of the consumer configurations');
    if (!isObject(json.state)) throw damaged(`${entry} has no state`);
    this.consumers.set(name, {
      name,
      config: json.config,
      position: readPosition(json.state, entry),
    });
    if (this.consumers.size === this.state.consumers) this.expects = 'message';
  }
}

/**
 * Parses a consumer state in the JSON format of server 2.15.
 *
 * @throws BackupError `archiveDamaged` if server 2.15 would reject it.
 */
function readPosition(state: JsonObject, what: string): ConsumerPosition {
  const delivered = readPair(state.delivered, `"delivered" in ${what}`);
  const ackFloor = readPair(state.ack_floor, `"ack_floor" in ${what}`);
  if (ackFloor.consumer > delivered.consumer || ackFloor.stream > delivered.stream) {
    throw damaged(`${what} has an ack floor above its last delivered sequence`);
  }
  const pending = keysOf(state.pending, `"pending" in ${what}`);
  for (const key of pending) {
    const seq = /^[1-9]\d{0,19}$/.test(key) ? BigInt(key) : -1n;
    if (seq <= ackFloor.stream || seq > delivered.stream)
      throw damaged(`pending sequence ${key} in ${what} is out of range`);
    if (hasLongNumber((state.pending as JsonObject)[key]))
      throw damaged(`pending sequence ${key} in ${what} has an invalid timestamp`);
  }
  const redelivered = keysOf(state.redelivered, `"redelivered" in ${what}`).length;
  return { delivered, ackFloor, ackPending: pending.length, redelivered };
}

/** Checks for a value that overflows the signed 64-bit integer that the server uses for timestamps. */
function hasLongNumber(value: JsonValue | undefined): boolean {
  return isObject(value) && Object.values(value).some((each) => typeof each === 'bigint' && each >= 1n << 63n);
}

function readPair(value: JsonValue | undefined, what: string): SequencePair {
  if (!isObject(value)) throw damaged(`${what} is missing`);
  return { consumer: unsigned(value.consumer_seq, what), stream: unsigned(value.stream_seq, what) };
}

function keysOf(value: JsonValue | undefined, what: string): string[] {
  if (value === undefined || value === null) return [];
  if (!isObject(value)) throw damaged(`${what} is unreadable`);
  return Object.keys(value);
}

/** Converts a JSON value to an unsigned 64-bit integer. */
function unsigned(value: JsonValue | undefined, what: string): bigint {
  if (typeof value === 'bigint' || (typeof value === 'number' && Number.isInteger(value))) {
    const exact = BigInt(value);
    if (exact >= 0n && exact < 1n << 64n) return exact;
  }
  throw damaged(`${what} is not an unsigned 64-bit integer`);
}
