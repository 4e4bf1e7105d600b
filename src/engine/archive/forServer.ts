import type { ArchiveSummary, FilePlace, ReplacedFile } from '../model';
import { inSlices, S2Decoder } from './s2/s2Stream';
import { s2Header, storedS2Chunk } from './s2/writeS2';
import { OlderIndex } from './v1/olderIndex';

/** What a restore sends otherwise than it was saved. */
export interface SentOtherwise extends Pick<ArchiveSummary, 'index' | 'ahead'> {
  /** Whether push consumers get their inactive deliver subject; see `redirected`. */
  redirectsConsumers?: true;
}

/** A file of the archive that is changed in the bytes that go by, and keeps its size. */
interface ChangedFile {
  place: FilePlace;
  /** Changes the file's next bytes in place. */
  write(bytes: Uint8Array): void;
}

/**
 * An archive V1 as a server of some version takes it: `index.db` in its own version, see {@link OlderIndex}, and no consumer
 * ahead of the stream. Chunks before and after the files that change stay as they are; from the first to the last of these
 * they are stored uncompressed. In memory there are one or two chunks, whatever the size of either.
 *
 * @param indexVersion the newest that the server takes; 0 where it has none
 * @throws BackupError `archiveDamaged`, and what `chunks` throws
 */
export async function* forServer(
  chunks: AsyncIterable<Uint8Array>,
  stream: string,
  { index, ahead = [] }: SentOtherwise,
  indexVersion: number,
): AsyncGenerator<Uint8Array, void, undefined> {
  const files: ChangedFile[] = ahead.map(replaced);
  // Before 2.10 there is no such index at all: the plan says what that means.
  if (index !== undefined && indexVersion > 0 && index.version > indexVersion) {
    const older = new OlderIndex(index.size, index.version, indexVersion, stream);
    files.push({ place: index, write: (bytes) => older.write(bytes) });
  }
  yield* files.length === 0 ? chunks : changed(chunks, files);
}

function replaced({ bytes: content, ...place }: ReplacedFile): ChangedFile {
  let written = 0;
  const write = (bytes: Uint8Array) => {
    bytes.fill(0).set(content.subarray(written, written + bytes.length));
    written += bytes.length;
  };
  return { place, write };
}

async function* changed(
  chunks: AsyncIterable<Uint8Array>,
  files: readonly ChangedFile[],
): AsyncGenerator<Uint8Array, void, undefined> {
  const first = files.reduce((least, { place }) => (place.begin < least.begin ? place : least), files[0]!.place);
  const last = files.reduce((most, { place }) => Math.max(most, place.end), 0);
  const stored: Uint8Array[] = [];
  let plainBytes = first.from;
  const decoder = new S2Decoder((plain) => {
    const part = (at: number) => Math.max(0, Math.min(plain.length, at - plainBytes));
    for (const file of files) {
      const [begin, end] = [part(file.place.at), part(file.place.at + file.place.size)];
      if (begin < end) file.write(plain.subarray(begin, end));
    }
    plainBytes += plain.length;
    stored.push(storedS2Chunk(plain));
  });
  decoder.write(s2Header);
  let position = 0;
  for await (const chunk of chunks) {
    const part = (at: number) => Math.max(0, Math.min(chunk.length, at - position));
    const [begin, end] = [part(first.begin), part(last)];
    position += chunk.length;
    if (begin > 0) yield chunk.subarray(0, begin);
    for (const slice of inSlices(chunk.subarray(begin, end))) {
      decoder.write(slice);
      yield* stored.splice(0);
    }
    if (end < chunk.length) yield chunk.subarray(end);
  }
}
