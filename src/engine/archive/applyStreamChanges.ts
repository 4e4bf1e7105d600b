import type { ConsumerConfig, JsonObject } from '../model';
import type { ArchivedConsumer } from './bytes/consumerState';
import { S2Decoder } from './s2/s2Stream';
import { S2Writer, s2Header, encodeSmallestS2Chunk } from './s2/writeS2';
import { TarRewriter, type StreamChanges } from './v1/tarRewriter';
import { ConsumerRewriter } from './v2/consumerRewriter';

type Chunks = AsyncGenerator<Uint8Array, void, undefined>;
type WriteBytes = (bytes: Uint8Array) => void;

/**
 * Returns the fields to change in a consumer, or undefined to keep it as it is. The server validates a consumer and starts
 * to deliver before the restore's reply arrives, so an update after the restore would be too late.
 */
type ChangeConsumer = (config: ConsumerConfig) => ConsumerConfig | undefined;

/** Converts the uncompressed content of an archive while it streams through. */
interface ArchiveConverter {
  take(bytes: Uint8Array): void;
  finish(): void;
  /** True once the rest of the archive needs no change. Its compressed chunks then pass through. */
  readonly isPastChanges?: boolean;
}

/**
 * Rewrites a verified V1 archive for the stream `name`, which can differ from the archived name, and without its `N.fss`
 * files. Needs no copy on disk, and only one or two chunks in memory.
 *
 * @throws BackupError `archiveDamaged`, `archiveTruncated`, `limitExceeded`, and any error from `chunks`.
 */
export async function* rewriteArchiveV1(
  chunks: AsyncIterable<Uint8Array>,
  name: string,
  change?: ChangeConsumer,
): Chunks {
  yield s2Header;
  yield* convertArchive(chunks, (write) => new TarRewriter(name, write, undefined, change), encodeSmallestS2Chunk);
}

/**
 * Rewrites a verified V2 archive with changed and added consumers, and with changed fields of its state.
 *
 * @throws The same errors as {@link rewriteArchiveV1}.
 */
export async function* rewriteArchiveV2(
  chunks: AsyncIterable<Uint8Array>,
  change: ChangeConsumer,
  added: readonly ArchivedConsumer[],
  stateChanges: JsonObject,
): Chunks {
  yield s2Header;
  yield* convertArchive(
    chunks,
    (write) => new ConsumerRewriter(change, write, added, stateChanges),
    encodeSmallestS2Chunk,
  );
}

/** Uncompressed size of a block that holds at most about 150 messages, which a disk with 30 ms per flush stores in time. */
const smallBlockBytes = 4096;

/**
 * Yields an archive in small S2 blocks. The server stores a whole block before it reads the next chunk, and aborts if that takes
 * 5 seconds. A V2 block can need a flush for each message, and a V1 chunk can hold the files of thousands of consumers.
 */
export async function* splitIntoSmallBlocks(chunks: AsyncIterable<Uint8Array>): Chunks {
  yield s2Header;
  const passThrough = (write: WriteBytes) => ({ take: write, finish: () => undefined });
  for await (const plain of convertArchive(chunks, passThrough, (slice) => Uint8Array.from(slice)))
    for (let at = 0; at < plain.length; at += smallBlockBytes)
      yield encodeSmallestS2Chunk(plain.subarray(at, at + smallBlockBytes));
}

/**
 * Yields the uncompressed tar of a verified V1 archive, with its files rewritten for the data directory of a stopped
 * server.
 *
 * @throws The same errors as {@link rewriteArchiveV1}.
 */
export function convertToStoreTar(chunks: AsyncIterable<Uint8Array>, changes: StreamChanges): Chunks {
  const create = (write: WriteBytes) => new TarRewriter(changes.config.name, write, changes);
  return convertArchive(chunks, create, (slice) => slice.slice());
}

async function* convertArchive(
  chunks: AsyncIterable<Uint8Array>,
  createConverter: (write: WriteBytes) => ArchiveConverter,
  toChunk: (slice: Uint8Array) => Uint8Array,
): Chunks {
  const writer = new S2Writer(toChunk);
  const readyChunks: Uint8Array[] = [];
  const converter = createConverter((bytes) => void readyChunks.push(...writer.write(bytes)));
  const decoder = new S2Decoder((plain) => converter.take(plain));
  for await (const chunk of chunks) {
    let at = 0;
    while (at < chunk.length && converter.isPastChanges !== true) {
      at = decoder.writeChunk(chunk, at);
      yield* readyChunks.splice(0);
    }
    // An upload reuses the buffer of a chunk only if it was not sliced.
    if (at < chunk.length) yield* [...writer.end(), at === 0 ? chunk : chunk.subarray(at)];
  }
  decoder.end();
  converter.finish();
  yield* readyChunks.splice(0);
  yield* writer.end();
}
