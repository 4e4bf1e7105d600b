import type { ArchiveFormat } from '../../model';
import { S2Decoder } from '../s2/s2Stream';
import { s2Header } from '../s2/writeS2';
import type { MessageIndex, Section, SeekPoint } from './messageIndex';
import type { ArchiveBytes } from './readSections';

/**
 * Uncompressed size of the parts that a V2 archive is divided into, because it has no blocks of its own. A part is
 * copied only if all its messages are kept, and the chunks at both ends are compressed again.
 */
const v2BlockBytes = 16 * 1024 * 1024;

/** Receives the content of a block in order. The bytes are valid only during the call. */
interface BlockTarget {
  writePlain(bytes: Uint8Array): void;
  /** Receives consecutive slices of complete S2 chunks. */
  writeCompressed(bytes: Uint8Array): void;
}

/**
 * Messages that are all live and consecutive, with no other records between them. In V1, they are the messages of one
 * block, and their checksums depend on the stream name and on the block number.
 */
export interface ReusableBlock extends Pick<Section, 'firstSeq' | 'lastSeq' | 'newestTimestamp'> {
  /** Format of the bytes. An archive of the other format cannot contain them. */
  format: ArchiveFormat;
  number: number;
  /** Size of the records in a file store. */
  size: number;
  /** Copies the bytes. Only the chunks that the block shares with its neighbors are decompressed. */
  copyTo(target: BlockTarget): Promise<void>;
}

/** Returns the blocks of an archive that can be copied without compressing them again, in sequence order. */
export function findReusableBlocks(index: MessageIndex, archive: ArchiveBytes): ReusableBlock[] {
  if (!archive.canSeek) return [];
  const { format, seekPoints: points } = index;
  const numberOf = ({ block, begin }: Section) => (format === 'v1' ? block : Math.floor(begin / v2BlockBytes));
  const blocks: ReusableBlock[] = [];
  let at = 0;
  for (const [number, sections] of Map.groupBy(index.sections, numberOf)) {
    const { begin, firstSeq } = sections[0]!;
    const { end, lastSeq } = sections.at(-1)!;
    while (points[at]!.position < begin) at++;
    const from = at;
    while (points[at]!.position < end) at++;
    const to = points[at]!.position === end ? at : at - 1;
    if (from >= to || !isDenseRun(sections)) continue;
    const copyTo = async (target: BlockTarget) => {
      const first = points[from]!;
      const last = points[to]!;
      if (begin < first.position) await decodeRange(archive, points[from - 1]!, first, { begin, end }, target);
      for await (const bytes of archive.read(first.compressed, last.compressed)) target.writeCompressed(bytes);
      if (last.position < end) await decodeRange(archive, last, points[to + 1]!, { begin, end }, target);
    };
    const newestTimestamp = Math.max(...sections.map((section) => section.newestTimestamp));
    const size = sections.reduce((sum, { storedBytes }) => sum + storedBytes, 0);
    blocks.push({ format, number, size, firstSeq, lastSeq, newestTimestamp, copyTo });
  }
  return blocks;
}

function isDenseRun(sections: readonly Section[]): boolean {
  return sections.every(({ isDense, begin, firstSeq }, at) => {
    const previous = sections[at - 1];
    return isDense && (previous === undefined || (previous.end === begin && previous.lastSeq + 1n === firstSeq));
  });
}

/** Decompresses the chunks between two seek points, and writes the part of them that lies within the block. */
async function decodeRange(
  archive: ArchiveBytes,
  from: SeekPoint,
  to: SeekPoint,
  { begin, end }: Pick<Section, 'begin' | 'end'>,
  target: BlockTarget,
): Promise<void> {
  let { position } = from;
  const decoder = new S2Decoder((plain) => {
    // Copy the bytes, because all decoders on a thread share their output buffer, and the target may use one.
    target.writePlain(new Uint8Array(plain.subarray(Math.max(0, begin - position), Math.max(0, end - position))));
    position += plain.length;
  });
  decoder.write(s2Header);
  for await (const bytes of archive.read(from.compressed, to.compressed)) decoder.write(bytes);
  decoder.end();
}
