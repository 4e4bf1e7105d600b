import { createHash } from 'node:crypto';
import { WasmHighwayHash } from 'highwayhasher';
import { Header } from 'tar/core/raw';
import { s2Header, encodeUncompressedS2Chunk } from '../../../src/engine/archive/s2/writeS2';

const hasher = WasmHighwayHash.loadModule();

/** Computes a HighwayHash-64 with the file store's key derivation, using the third-party package. */
export async function hash64(keyText: string, bytes: Uint8Array): Promise<Buffer> {
  const key = createHash('sha256').update(keyText).digest();
  return Buffer.from((await hasher).hash64(key, bytes));
}

/** Encodes a Go unsigned varint. */
export function uvarint(value: number | bigint): number[] {
  const bytes: number[] = [];
  let rest = BigInt(value);
  for (; rest >= 0x80n; rest >>= 7n) bytes.push(Number(rest & 0x7fn) | 0x80);
  return [...bytes, Number(rest)];
}

/** Encodes a Go signed varint. */
export function varint(value: number | bigint): number[] {
  const exact = BigInt(value);
  return uvarint(exact < 0n ? -exact * 2n - 1n : exact * 2n);
}

export interface TestRecord {
  seq: number | bigint;
  subject?: string;
  headers?: string;
  body?: string | Uint8Array;
  kind?: 'message' | 'erased' | 'tombstone';
  /** Timestamp in nanoseconds since the Unix epoch. */
  time?: bigint;
}

const sequenceFlags = { message: 0n, erased: 1n << 63n, tombstone: 1n << 62n };

/** Builds one record of a message block, including its hash. */
export async function buildRecord(stream: string, block: number, input: TestRecord): Promise<Buffer> {
  const subject = Buffer.from(input.subject ?? '');
  const headers = input.headers === undefined ? undefined : Buffer.from(input.headers);
  const body = Buffer.from(input.body ?? '');
  const size = 30 + subject.length + body.length + (headers === undefined ? 0 : 4 + headers.length);
  const head = Buffer.alloc(22);
  head.writeUInt32LE(headers === undefined ? size : size + 2 ** 31, 0);
  head.writeBigUInt64LE(BigInt(input.seq) | sequenceFlags[input.kind ?? 'message'], 4);
  head.writeBigInt64LE(input.time ?? 1795479819587654204n, 12);
  head.writeUInt16LE(subject.length, 20);
  const headersSize = Buffer.alloc(headers === undefined ? 0 : 4);
  if (headers !== undefined) headersSize.writeUInt32LE(headers.length);
  const hashed = Buffer.concat([head.subarray(4, 20), subject, headers ?? Buffer.alloc(0), body]);
  const hash = await hash64(`${stream}-${block}`, hashed);
  return Buffer.concat([head, subject, headersSize, headers ?? Buffer.alloc(0), body, hash]);
}

/** Builds a message block. */
export async function block(stream: string, index: number, records: TestRecord[]): Promise<Buffer> {
  const encoded: Buffer[] = [];
  for (const each of records) encoded.push(await buildRecord(stream, index, each));
  return Buffer.concat(encoded);
}

/** Returns `count` messages without headers, starting at sequence `first`. */
export function createMessages(first: number, count: number): TestRecord[] {
  return Array.from({ length: count }, (_, i) => ({ seq: first + i, subject: 'a.b', body: `message ${first + i}` }));
}

export interface TestFile {
  path: string;
  content: Uint8Array | string;
}

/** Builds a tar entry as Go's PAX writer does: extended header, header, content and padding. */
export function buildTarEntry({ path, content }: TestFile): Buffer {
  // Go adds the path to the extended header if it is too long for the basic header or is not ASCII.
  const isPlain = /^[\x20-\x7e]{1,100}$/.test(path);
  const records = [...(isPlain ? [] : [`path=${path}`]), 'mtime=1646697541.710801'].map(buildPaxRecord).join('');
  const truncatedPath = isPlain ? path : path.replace(/[^\x20-\x7e]/g, '').slice(0, 100);
  return Buffer.concat([
    buildTarHeader('PaxHeaders.0/x', 'ExtendedHeader', Buffer.from(records)),
    buildTarHeader(truncatedPath, 'File', Buffer.from(content as Uint8Array)),
  ]);
}

/** Builds an extended header record: its length (including the length digits), the text and a newline. */
export function buildPaxRecord(text: string): string {
  const size = Buffer.byteLength(text) + 2;
  const digits = String(size + String(size).length).length;
  return `${size + digits} ${text}\n`;
}

/** Builds one tar header followed by its content. */
export function buildTarHeader(path: string, type: 'ExtendedHeader' | 'File', content: Uint8Array): Buffer {
  const header = new Header({ path, mode: 0o600, size: content.length, type, uname: 'nats', gname: 'nats' });
  header.encode();
  return Buffer.concat([header.block!, content, createZeroBuffer(-content.length & 511)]);
}

export const tarEnd = Buffer.alloc(1024);

export function buildTar(files: TestFile[]): Buffer {
  return Buffer.concat([...files.map(buildTarEntry), tarEnd]);
}

function createZeroBuffer(count: number): Buffer {
  return Buffer.alloc(count);
}

/** Wraps `plain` in an uncompressed S2 stream. */
export function encodeS2(plain: Uint8Array, chunkSize = 1 << 20): Buffer {
  const chunks: Uint8Array[] = [s2Header];
  for (let at = 0; at < plain.length; at += chunkSize)
    chunks.push(encodeUncompressedS2Chunk(plain.subarray(at, at + chunkSize)));
  return Buffer.concat(chunks);
}

/** Builds `meta.inf` and `meta.sum` for a stream, or for a consumer if `consumer` is given. */
export async function buildMetaFiles(stream: string, fields: object, consumer?: string): Promise<TestFile[]> {
  const meta = Buffer.from(JSON.stringify(fields));
  const folder = consumer === undefined ? '' : `obs/${consumer}/`;
  const sum = await hash64(consumer === undefined ? stream : `${stream}/${consumer}`, meta);
  return [
    { path: `${folder}meta.inf`, content: meta },
    { path: `${folder}meta.sum`, content: sum.toString('hex') },
  ];
}

export function buildStreamMetaFiles(stream: string, config: object = {}): Promise<TestFile[]> {
  const created = '2026-11-24T00:23:39.587654204Z';
  return buildMetaFiles(stream, { Created: created, name: stream, subjects: ['a.>'], storage: 'file', ...config });
}

export async function buildConsumerFiles(stream: string, name: string, state: number[]): Promise<TestFile[]> {
  const fields = { Created: '2026-11-24T00:23:39.6Z', Name: name, durable_name: name, ack_policy: 'explicit' };
  const meta = await buildMetaFiles(stream, fields, name);
  return [...meta, { path: `obs/${name}/o.dat`, content: Uint8Array.from(state) }];
}

export interface TestIndexBlock {
  index: number;
  bytes: number;
  first: number;
  last: number;
  deleted?: number[];
}

export interface TestIndex {
  version?: number;
  messages: number;
  bytes: number;
  first: number;
  last: number;
  subjects?: [subject: string, total: number][];
  blocks: TestIndexBlock[];
  lastBlock: number;
  /** Contents of block `lastBlock`. The index stores its last eight bytes. */
  lastContent: Uint8Array;
}

/** Builds an `index.db` as written by server 2.10 and later. */
export async function buildIndexFile(stream: string, index: TestIndex): Promise<TestFile> {
  const { version = 4 } = index;
  const bytes = [11, version, ...uvarint(index.messages), ...uvarint(index.bytes), ...uvarint(index.first)];
  bytes.push(...varint(1795479819587654204n), ...uvarint(index.last), ...varint(1795479819587654204n));
  const subjects = index.subjects ?? [['a.b', index.messages]];
  bytes.push(...uvarint(subjects.length));
  for (const [subject, total] of subjects) {
    bytes.push(...uvarint(subject.length), ...Buffer.from(subject), ...uvarint(total), 1);
    if (total > 1 || version >= 4) bytes.push(1);
  }
  bytes.push(...uvarint(index.blocks.length));
  for (const each of index.blocks) {
    const deleted = each.deleted ?? [];
    bytes.push(...uvarint(each.index), ...uvarint(each.bytes), ...uvarint(each.first), 0, ...uvarint(each.last), 0);
    bytes.push(...uvarint(deleted.length));
    if (version >= 2) bytes.push(0);
    if (version >= 3) bytes.push(0);
    if (deleted.length > 0) bytes.push(...encodeDeletedSet(deleted, version === 1 ? 1 : 2));
  }
  bytes.push(...uvarint(index.lastBlock), ...lastEightBytes(index.lastContent));
  const content = Buffer.from(bytes);
  return { path: 'msgs/index.db', content: Buffer.concat([content, await hash64(stream, content)]) };
}

/** Encodes a deleted set in the server's AVL format, with 64 words per node in version 1 and 32 in version 2. */
export function encodeDeletedSet(sequences: number[], version: 1 | 2): Buffer {
  const words = version === 1 ? 64 : 32;
  const nodes = new Map<number, Buffer>();
  for (const seq of sequences) {
    const base = seq - (seq % (64 * words));
    const node = nodes.get(base) ?? Buffer.alloc(8 + 8 * words + 2);
    node.writeBigUInt64LE(BigInt(base));
    const bit = seq - base;
    node[8 + (bit >> 3)]! |= 1 << (bit & 7);
    nodes.set(base, node);
  }
  const head = Buffer.from([22, version, 0, 0, 0, 0, 0, 0, 0, 0]);
  head.writeUInt32LE(nodes.size, 2);
  head.writeUInt32LE(sequences.length, 6);
  return Buffer.concat([head, ...nodes.values()]);
}

/** Builds the `N.idx` that server 2.9 writes for the block `content`. */
export function buildBlockIndexFile(
  index: number,
  content: Uint8Array,
  state: { bytes: number; first: number; last: number; deleted?: number[] },
): TestFile {
  const deleted = state.deleted ?? [];
  const count = state.last - state.first + 1 - deleted.length;
  const bytes = [22, 1, ...uvarint(count), ...uvarint(state.bytes), ...uvarint(state.first), ...varint(1646697541)];
  bytes.push(...uvarint(state.last), ...varint(1646697542), ...uvarint(deleted.length), ...lastEightBytes(content));
  for (const seq of deleted) bytes.push(...uvarint(seq - state.first));
  return { path: `msgs/${index}.idx`, content: Uint8Array.from(bytes) };
}

export function toBlockFile(index: number, content: Uint8Array): TestFile {
  return { path: `msgs/${index}.blk`, content };
}

function lastEightBytes(content: Uint8Array): Uint8Array {
  return content.length < 8 ? new Uint8Array(8) : content.subarray(content.length - 8);
}

export interface TestEntry {
  name: string;
  time?: bigint;
  seq?: number | bigint;
  headers?: string;
  body?: string;
}

/** Builds one entry of a V2 archive. */
export function buildV2Entry({
  name,
  time = 1795479819656503148n,
  seq = 0,
  headers = '',
  body = '',
}: TestEntry): Buffer {
  const nameBytes = Buffer.from(name);
  const headersBytes = Buffer.from(headers);
  const bodyBytes = Buffer.from(body);
  const numbers = [...uvarint(nameBytes.length), ...varint(time), ...uvarint(seq)];
  numbers.push(...uvarint(headersBytes.length), ...uvarint(bodyBytes.length));
  return Buffer.concat([Buffer.from(numbers), nameBytes, headersBytes, bodyBytes]);
}

export const endMark = buildV2Entry({ name: '', time: 0n });

/** Builds the uncompressed content of a V2 archive, including the end marker. */
export function buildV2Archive(entries: TestEntry[]): Buffer {
  return Buffer.concat([Buffer.from('NATSARC1'), ...entries.map(buildV2Entry), endMark]);
}

export function createStateEntry(state: object): TestEntry {
  const full = { messages: 0, bytes: 0, first_seq: 0, last_seq: 0, consumer_count: 0, ...state };
  return { name: 'state.json', body: JSON.stringify(full) };
}
