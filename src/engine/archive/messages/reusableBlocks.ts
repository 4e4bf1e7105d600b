import { groupBy } from '../../util/groupBy';
import { S2Decoder } from '../s2/s2Stream';
import { s2Header } from '../s2/writeS2';
import type { MessageIndex, Section, SeekPoint } from './messageIndex';
import type { ArchiveBytes } from './readSections';

/** Receives the content of a block in order. The bytes are valid only during the call. */
interface BlockTarget {
  writePlain(bytes: Uint8Array): void;
  /** Receives consecutive slices of complete S2 chunks. */
  writeCompressed(bytes: Uint8Array): void;
}

/**
 * The messages of a V1 block, if they are all live and consecutive, with no other records between them. Every server
 * reads their bytes as a block. Their checksums depend on the stream name and on the block number.
 */
export interface ReusableBlock extends Pick<Section, 'firstSeq' | 'lastSeq' | 'newestTimestamp'> {
  number: number;
  size: number;
  /** Copies the bytes. Only the chunks that the block shares with its neighbors are decompressed. */
  copyTo(target: BlockTarget): Promise<void>;
}

/** Returns the blocks of an archive that can be copied without compressing them again, in sequence order. */
export function findReusableBlocks(index: MessageIndex, archive: ArchiveBytes): ReusableBlock[] {
  if (index.format !== 'v1' || !archive.canSeek) return [];
  const points = index.seekPoints;
  const blocks: ReusableBlock[] = [];
  let at = 0;
  for (const [number, sections] of groupBy(index.sections, ({ block }) => block)) {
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
    blocks.push({ number, size: end - begin, firstSeq, lastSeq, newestTimestamp, copyTo });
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
