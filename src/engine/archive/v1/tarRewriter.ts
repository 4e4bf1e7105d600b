import { Header } from 'tar/core/raw';
import type { ConsumerConfig, JsonObject, SequencePair, StreamConfig } from '../../model';
import { stringifyJson } from '../../util/json/losslessJson';
import { archiveDamagedError } from '../bytes/archiveErrors';
import { hash64, hashKeys, RunningHash } from '../bytes/highwayHash';
import { limits } from '../bytes/limits';
import { parseObject } from '../bytes/metaFile';
import { createTarPadding } from '../bytes/tarBlocks';
import { BlockRehasher } from './blockRehasher';
import { buildTarFileHeaders } from './buildTarFileHeaders';
import { createBufferingSink, createDiscardingSink } from './fileSinks';
import { hashSize } from './messageBlock';
import { buildAcknowledgedState } from './stateWriter';
import { TarReader, type FileSink } from './tarReader';

/**
 * Number of values before the checksum in an `N.idx`: version, messages, bytes, first and last sequence with their
 * timestamps, and deletes.
 */
const varintsBeforeChecksum = 8;

/** A consumer to add to the archive, with the last message that it has processed. */
export interface AddedConsumer {
  name: string;
  config: ConsumerConfig;
  after: SequencePair;
}

/** Changes to apply to the stream in an archive. */
export interface StreamChanges {
  /**
   * Configuration that replaces the archived one. The replica count of each consumer is capped at its `num_replicas`.
   */
  config: StreamConfig;
  added: readonly AddedConsumer[];
  /** Configurations that replace those of archived consumers, by consumer name. */
  replaced?: ReadonlyMap<string, ConsumerConfig>;
}

/** A buffered file and its tar header blocks. */
interface BufferedFile {
  headers: Uint8Array[];
  bytes: Uint8Array;
}

/**
 * Rewrites the tar of a verified V1 archive for a different stream name or configuration, as it streams through. Every
 * hash key depends on the stream name, so all checksums are recomputed, including the copy of a block's last checksum
 * in an index. An `index.db` that precedes the blocks is buffered and written after them, which is the order that newer
 * servers use.
 */
export class TarRewriter {
  private readonly tar = new TarReader(
    (path, size) => this.openFile(path, size),
    (block) => this.headers.push(new Uint8Array(block)),
  );
  private headers: Uint8Array[] = [];
  private metaChecksum = '';
  /** Creation time of the stream. Also used for added consumers, whose creation time is unknown. */
  private creationTimeField: JsonObject = {};
  private blockIndex: BufferedFile | undefined;
  private streamIndex: BufferedFile | undefined;
  /** The last eight bytes of the most recent block, before and after the rewrite. */
  private lastBlockChecksum: { oldChecksum: Uint8Array; newChecksum: Uint8Array } | undefined;

  /**
   * @param write Receives the output, in memory that may be reused after the call.
   * @param changes Undefined if the stream is only renamed.
   * @param changeConsumer Returns the fields to change in a consumer, or undefined to keep it as it is.
   */
  constructor(
    private readonly name: string,
    private readonly write: (bytes: Uint8Array) => void,
    private readonly changes?: StreamChanges,
    private readonly changeConsumer?: (config: ConsumerConfig) => ConsumerConfig | undefined,
  ) {}

  /**
   * Consumes the next bytes of the tar, and may modify them.
   *
   * @throws BackupError `archiveDamaged`, `limitExceeded`
   */
  take(bytes: Uint8Array): void {
    this.tar.write(bytes);
  }

  /**
   * Writes any buffered `index.db`, the added consumers and the end marker of the tar.
   *
   * @throws BackupError `archiveTruncated`
   */
  finish(): void {
    this.tar.end();
    this.flushStreamIndex();
    const end = this.headers.splice(0);
    for (const consumer of this.changes?.added ?? []) this.addConsumer(consumer);
    end.forEach(this.write);
  }

  private openFile(archivedPath: string, size: number): FileSink {
    const path = archivedPath.replaceAll('\\', '/');
    const headers = this.headers.splice(0);
    if (path !== archivedPath) normalizeSlashes(headers);
    const [, block, kind] = /^msgs\/(\d+)\.(blk|idx|fss)$/.exec(path) ?? [];
    if (kind === 'blk') return this.openBlock(Number(block), headers, size);
    // Drop the `N.fss` file. The server rebuilds it, and would reject a file that was written for another stream name.
    if (kind === 'fss') return createDiscardingSink(size, limits.blockIndex);
    if (kind === 'idx') {
      return createBufferingSink(size, limits.blockIndex, (bytes) => (this.blockIndex = { headers, bytes }));
    }
    if (path === 'msgs/index.db') return this.openStreamIndex(headers, size);
    this.flushStreamIndex();
    if (path === 'meta.inf') {
      return createBufferingSink(size, limits.metadata, (bytes) => {
        const meta = Buffer.from(stringifyJson(this.rewriteStreamMeta(parseObject(bytes, 'the file'))));
        this.writeMeta({ headers, bytes: meta }, hashKeys.stream(this.name));
      });
    }
    const [, consumer] = /^obs\/([^/]+)\/meta\.inf$/s.exec(path) ?? [];
    if (consumer !== undefined) {
      const key = hashKeys.consumer(this.name, consumer);
      return createBufferingSink(size, limits.metadata, (bytes) =>
        this.writeMeta({ headers, bytes: this.rewriteConsumerMeta(this.replaceConsumerMeta(consumer, bytes)) }, key),
      );
    }
    if (path.endsWith('meta.sum')) {
      return createBufferingSink(size, limits.metadata, () =>
        this.writeFile({ headers, bytes: Buffer.from(this.metaChecksum) }),
      );
    }
    headers.forEach(this.write);
    return { write: this.write, end: () => this.write(createTarPadding(size)) };
  }

  private rewriteStreamMeta(meta: JsonObject): JsonObject {
    if (meta['Created'] !== undefined) this.creationTimeField = { Created: meta['Created'] };
    const replacementMeta = this.changes && { ...this.creationTimeField, ...this.changes.config };
    return { ...(replacementMeta ?? meta), name: this.name };
  }

  private replaceConsumerMeta(name: string, bytes: Uint8Array): Uint8Array {
    const config = this.changes?.replaced?.get(name);
    if (config === undefined) return bytes;
    const { Created, Name } = parseObject(bytes, 'the file', ['Name']);
    return Buffer.from(stringifyJson({ Created, Name, ...config }));
  }

  private rewriteConsumerMeta(bytes: Uint8Array): Uint8Array {
    if (this.changes === undefined && this.changeConsumer === undefined) return bytes;
    const meta = parseObject(bytes, 'the file', ['Name']);
    const maxReplicas = this.changes === undefined ? Infinity : (this.changes.config.num_replicas ?? 1);
    const changedFields = {
      ...(Number(meta['num_replicas'] ?? 0) > maxReplicas ? { num_replicas: maxReplicas } : {}),
      ...this.changeConsumer?.(meta),
    };
    return Object.keys(changedFields).length === 0 ? bytes : Buffer.from(stringifyJson({ ...meta, ...changedFields }));
  }

  private addConsumer({ name, config, after }: AddedConsumer): void {
    const at = (file: string) => buildTarFileHeaders(`obs/${name}/${file}`);
    const meta = this.rewriteConsumerMeta(
      Buffer.from(stringifyJson({ ...this.creationTimeField, Name: name, ...config })),
    );
    this.writeMeta({ headers: at('meta.inf'), bytes: meta }, hashKeys.consumer(this.name, name));
    this.writeFile({ headers: at('meta.sum'), bytes: Buffer.from(this.metaChecksum) });
    this.writeFile({ headers: at('o.dat'), bytes: buildAcknowledgedState(after) });
  }

  private writeMeta(file: BufferedFile, key: Uint8Array): void {
    this.metaChecksum = Buffer.from(hash64(key, file.bytes)).toString('hex');
    this.writeFile(file);
  }

  private openBlock(number: number, headers: Uint8Array[], size: number): FileSink {
    const index = this.blockIndex;
    this.blockIndex = undefined;
    const key = hashKeys.block(this.name, number);
    if (index !== undefined) return this.openIndexedBlock(index, headers, size, key);
    headers.forEach(this.write);
    const block = new BlockRehasher(key, this.write);
    return {
      write: (bytes) => block.take(bytes),
      end: () => {
        this.lastBlockChecksum = block.finish();
        this.write(createTarPadding(size));
      },
    };
  }

  /**
   * Buffers a block that has an `N.idx`, because the index is written first and needs the block's new checksum. Such
   * blocks come from server 2.9, which starts a new block after 8 MiB.
   */
  private openIndexedBlock(index: BufferedFile, headers: Uint8Array[], size: number, key: Uint8Array): FileSink {
    return createBufferingSink(size, limits.heldFile, (bytes) => {
      // The checksums are rewritten in place.
      const block = new BlockRehasher(key, () => undefined);
      block.take(bytes);
      this.lastBlockChecksum = block.finish();
      this.updateBlockChecksum(index.bytes, findChecksumOffset(index.bytes));
      this.writeFile(index);
      this.writeFile({ headers, bytes });
    });
  }

  private openStreamIndex(headers: Uint8Array[], size: number): FileSink {
    if (this.lastBlockChecksum !== undefined) return this.rewriteStreamIndex(headers, size);
    return createBufferingSink(size, limits.heldFile, (bytes) => (this.streamIndex = { headers, bytes }));
  }

  private flushStreamIndex(): void {
    if (this.streamIndex === undefined) return;
    const { headers, bytes } = this.streamIndex;
    this.streamIndex = undefined;
    const sink = this.rewriteStreamIndex(headers, bytes.length);
    sink.write(bytes);
    sink.end();
  }

  /** Rewrites an `index.db`, which ends with the checksum of the last block followed by the hash of the file itself. */
  private rewriteStreamIndex(headers: Uint8Array[], size: number): FileSink {
    headers.forEach(this.write);
    const hash = new RunningHash(hashKeys.stream(this.name));
    const trailer = new Uint8Array(Math.min(size, 2 * hashSize));
    let remainingBytes = size;
    return {
      write: (bytes) => {
        const content = bytes.subarray(0, Math.max(0, remainingBytes - trailer.length));
        hash.append(content);
        this.write(content);
        const rest = bytes.subarray(content.length);
        if (rest.length > 0) trailer.set(rest, trailer.length - (remainingBytes - content.length));
        remainingBytes -= bytes.length;
      },
      end: () => {
        this.updateBlockChecksum(trailer, 0);
        hash.append(trailer.subarray(0, hashSize));
        trailer.set(hash.digest(), hashSize);
        this.write(trailer);
        this.write(createTarPadding(size));
      },
    };
  }

  /**
   * Replaces the block checksum in an index with the recomputed checksum, if the index matched the block before the
   * rewrite. An index that was stale remains stale.
   */
  private updateBlockChecksum(index: Uint8Array, at: number): void {
    if (this.lastBlockChecksum?.oldChecksum.every((byte, i) => byte === index[at + i]) === true)
      index.set(this.lastBlockChecksum.newChecksum, at);
  }

  private writeFile({ headers, bytes }: BufferedFile): void {
    const last = headers.at(-1);
    if (last !== undefined) setSize(Buffer.from(last.buffer, last.byteOffset, last.length), bytes.length);
    headers.forEach(this.write);
    this.write(bytes);
    this.write(createTarPadding(bytes.length));
  }
}

const checksumStart = 148;
const checksumEnd = 156;

/**
 * Replaces backslashes with slashes in a file's headers, where they occur only in the path. Only a server on Windows
 * can find a file whose path contains backslashes.
 */
function normalizeSlashes(headers: readonly Uint8Array[]): void {
  const [backslash, slash, space] = Buffer.from('\\/ ');
  for (const [index, block] of headers.entries()) {
    block.forEach((byte, at) => byte === backslash && (block[at] = slash!));
    // The blocks between the first and the last hold the text of the extended header, and have no checksum.
    if (index > 0 && index < headers.length - 1) continue;
    block.fill(space!, checksumStart, checksumEnd);
    const sum = block.reduce((all, byte) => all + byte, 0);
    block.set(Buffer.from(`${sum.toString(8).padStart(6, '0')}\0 `), checksumStart);
  }
}

function setSize(block: Buffer, size: number): void {
  const header = new Header(block);
  if (header.size === size) return;
  header.size = size;
  header.encode(block);
}

/** Returns the offset of the block checksum in an `N.idx`. */
function findChecksumOffset(index: Uint8Array): number {
  let at = 1;
  for (let numbers = varintsBeforeChecksum; numbers > 0; at++) {
    if (at >= index.length) throw archiveDamagedError('a block index is truncated');
    if (index[at]! < 0x80) numbers--;
  }
  return at;
}
