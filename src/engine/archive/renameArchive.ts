import type { ArchiveFormat, ConsumerConfig } from '../model';
import { inactiveSubject } from '../util/inactiveSubject';
import { inSlices, S2Decoder } from './s2/s2Stream';
import { S2Writer, s2Header, smallS2Chunk } from './s2/writeS2';
import { RenamedTar, type StreamChanges } from './v1/renamedTar';
import { RedirectedConsumers } from './v2/redirectedConsumers';

type Chunks = AsyncGenerator<Uint8Array, void, undefined>;
type Write = (bytes: Uint8Array) => void;

/** Converts the uncompressed content of an archive while it streams through. */
interface Converter {
  take(bytes: Uint8Array): void;
  finish(): void;
}

/**
 * Rewrites a verified V1 archive for a stream with a different name. Needs no copy on disk, and only one or two chunks
 * in memory.
 *
 * @throws BackupError `archiveDamaged`, `archiveTruncated`, `limitExceeded`, and any error from `chunks`.
 */
export async function* renameArchive(chunks: AsyncIterable<Uint8Array>, name: string): Chunks {
  yield s2Header;
  yield* convert(chunks, (write) => new RenamedTar(name, write), smallS2Chunk);
}

/**
 * Returns a verified archive for the stream `name`, with every push consumer redirected to its {@link inactiveSubject}. A
 * consumer starts to deliver before the restore's reply arrives, so an update after the restore would be too late.
 *
 * @throws as {@link renameArchive}
 */
export async function* redirectArchiveConsumers(
  chunks: AsyncIterable<Uint8Array>,
  name: string,
  format: ArchiveFormat,
): Chunks {
  const redirect = (config: ConsumerConfig) => inactiveSubject(name, config);
  const create = (write: Write) =>
    format === 'v1' ? new RenamedTar(name, write, undefined, redirect) : new RedirectedConsumers(redirect, write);
  yield s2Header;
  yield* convert(chunks, create, smallS2Chunk);
}

/**
 * Yields the uncompressed tar of a verified V1 archive, with its files rewritten for the data directory of a stopped
 * server.
 *
 * @throws The same errors as {@link renameArchive}.
 */
export function tarForStore(chunks: AsyncIterable<Uint8Array>, changes: StreamChanges): Chunks {
  const create = (write: Write) => new RenamedTar(changes.config.name, write, changes);
  return convert(chunks, create, (slice) => slice.slice());
}

async function* convert(
  chunks: AsyncIterable<Uint8Array>,
  createConverter: (write: Write) => Converter,
  toChunk: (slice: Uint8Array) => Uint8Array,
): Chunks {
  const writer = new S2Writer(toChunk);
  const ready: Uint8Array[] = [];
  const converter = createConverter((bytes) => void ready.push(...writer.write(bytes)));
  const decoder = new S2Decoder((plain) => converter.take(plain));
  for await (const chunk of chunks) {
    for (const slice of inSlices(chunk)) {
      decoder.write(slice);
      yield* ready.splice(0);
    }
  }
  decoder.end();
  converter.finish();
  yield* ready.splice(0);
  yield* writer.end();
}
