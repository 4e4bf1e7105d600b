import type { ArchiveSummary, ArchiveFileLocation, LaterEnd, ReplacedFile, StreamConfig } from '../model';
import type { ArchivedConsumer } from './bytes/consumerState';
import { splitIntoSlices, S2Decoder } from './s2/s2Stream';
import { s2Header, encodeUncompressedS2Chunk } from './s2/writeS2';
import { encodeEndMarker } from './v1/endMarker';
import { IndexDowngrader } from './v1/indexDowngrader';

/** Describes the changes that a restore makes to the saved archive while sending it. */
export interface ArchiveAdjustments extends Pick<ArchiveSummary, 'index' | 'ahead'> {
  /** See `splitIntoSmallBlocks`. */
  usesSmallBlocks?: boolean;
  /** Whether push consumers are redirected to their inactive deliver subject; see `inactiveDeliverSubjectOf`. */
  redirectsConsumers?: true;
  /** Whether consumers are kept from expiring; see `suspendExpiry`. */
  suspendsExpiry?: true;
  /** Whether a consumer must be changed so that the server accepts it; see `adaptConsumer`. */
  adaptsConsumers?: boolean;
  /** The stream's own retention, which the consumers must suit even if the upload has a temporary one. */
  retention?: StreamConfig['retention'];
  /** See `replicateEphemeral`. */
  ephemeralReplicas?: number | undefined;
  /** Consumers that the archive lacks. The other adjustments do not apply to them. */
  addedConsumers?: ArchivedConsumer[];
  /** Whether the `N.fss` files of a V1 archive are omitted; see `ServerRules.trustsSubjectFiles`. */
  dropsSubjectFiles?: boolean;
  laterEnd?: LaterEnd;
}

/** A file in the archive that is rewritten as it streams through. Its size does not change. */
interface ChangedFile {
  place: ArchiveFileLocation;
  /** Changes the file's next bytes in place. */
  write(bytes: Uint8Array): void;
}

/**
 * Adapts a V1 archive for the target server. Converts `index.db` to the version that the server supports (see
 * {@link IndexDowngrader}) or erases a misleading one, replaces the state of consumers that are ahead of the stream, and
 * raises the last sequence. Chunks from the first changed file to the last are stored uncompressed; all other chunks
 * pass through unchanged. Holds only one or two chunks in memory, regardless of the size of the archive or the files.
 *
 * @param indexVersion Newest index version that the server supports, or 0 if it does not use `index.db`.
 * @throws BackupError `archiveDamaged`, and any error from `chunks`.
 */
export async function* adaptArchiveForServer(
  chunks: AsyncIterable<Uint8Array>,
  stream: string,
  { index, ahead = [], laterEnd }: ArchiveAdjustments,
  indexVersion: number,
): AsyncGenerator<Uint8Array, void, undefined> {
  const files: ChangedFile[] = [...ahead, ...buildEndMarkerFiles(laterEnd)].map(createOverwrittenFile);
  if (index?.isMisleading === true) {
    files.push(createOverwrittenFile({ ...index, bytes: new Uint8Array(0) }));
  } else if (index !== undefined && indexVersion > 0 && index.version > indexVersion) {
    // Servers before 2.10 do not use `index.db` at all. The restore plan reports the consequences.
    const downgrader = new IndexDowngrader(index.size, index.version, indexVersion, stream);
    files.push({ place: index, write: (bytes) => downgrader.write(bytes) });
  }
  yield* files.length === 0 ? chunks : rewriteFiles(chunks, files);
}

function buildEndMarkerFiles(end: LaterEnd | undefined): ReplacedFile[] {
  if (end?.marker === undefined) return [];
  const { marker } = end;
  const { index, block } = encodeEndMarker(marker.stream, marker.blockNumber, end);
  return [
    { ...marker.index, bytes: index },
    { ...marker.block, bytes: block },
  ];
}

function createOverwrittenFile({ bytes: content, ...place }: ReplacedFile): ChangedFile {
  let written = 0;
  const write = (bytes: Uint8Array) => {
    bytes.fill(0).set(content.subarray(written, written + bytes.length));
    written += bytes.length;
  };
  return { place, write };
}

async function* rewriteFiles(
  chunks: AsyncIterable<Uint8Array>,
  files: readonly ChangedFile[],
): AsyncGenerator<Uint8Array, void, undefined> {
  const first = files.reduce(
    (earliest, { place }) => (place.begin < earliest.begin ? place : earliest),
    files[0]!.place,
  );
  const lastChunkEnd = files.reduce((maxEnd, { place }) => Math.max(maxEnd, place.end), 0);
  const storedChunks: Uint8Array[] = [];
  let plainBytes = first.from;
  const decoder = new S2Decoder((plain) => {
    const clampOffset = (at: number) => Math.max(0, Math.min(plain.length, at - plainBytes));
    for (const file of files) {
      const begin = clampOffset(file.place.at);
      const end = clampOffset(file.place.at + file.place.size);
      if (begin < end) file.write(plain.subarray(begin, end));
    }
    plainBytes += plain.length;
    storedChunks.push(encodeUncompressedS2Chunk(plain));
  });
  decoder.write(s2Header);
  let position = 0;
  for await (const chunk of chunks) {
    const clampOffset = (at: number) => Math.max(0, Math.min(chunk.length, at - position));
    const begin = clampOffset(first.begin);
    const end = clampOffset(lastChunkEnd);
    position += chunk.length;
    if (begin > 0) yield chunk.subarray(0, begin);
    for (const slice of splitIntoSlices(chunk.subarray(begin, end))) {
      decoder.write(slice);
      yield* storedChunks.splice(0);
    }
    if (end < chunk.length) yield chunk.subarray(end);
  }
}
