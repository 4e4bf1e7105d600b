import { hashKeys } from '../../archive/bytes/highwayHash';
import { splitIntoHalves } from '../../archive/bytes/uint64';
import { decompressBlock, isCompressedBlock, maxBlockBytes } from '../../archive/store/decompressBlock';
import { scanDamagedBlock, type BlockContents, type RecordPosition } from '../../archive/store/scanDamagedBlock';
import { hashSize } from '../../archive/v1/messageBlock';
import { throwIfAborted } from '../../util/async/abort';
import type { StreamFiles } from './streamFiles';

export interface StoredBlock extends BlockContents {
  number: number;
  /** Path relative to the stream's folder. */
  file: string;
  /** Size of the file. */
  size: number;
  /** The last eight bytes, by which a server decides whether an index is current. Empty if the block is. */
  lastChecksum: Buffer;
}

/**
 * Decrypts, decompresses and scans the blocks of a stream in order, with one block in memory. A block that cannot be read
 * has a single damaged span.
 *
 * @param earliest Time of the first message if it is known, in nanoseconds since 1970, and otherwise 0.
 * @throws BackupError `cancelled`; `fileAccess` if the blocks cannot be listed.
 */
export async function* readBlocks(
  files: StreamFiles,
  earliest: bigint,
  signal: AbortSignal,
): AsyncGenerator<StoredBlock, void> {
  const { stream } = files.access;
  const { folder, numbers } = await files.listBlocks();
  const [timeHigh, timeLow] = splitIntoHalves(earliest);
  let previous: RecordPosition = { seqHigh: 0, seqLow: 0, timeHigh, timeLow };
  for (const number of numbers) {
    throwIfAborted(signal, `The salvage of stream ${stream}`);
    const file = `${folder}/${number}.blk`;
    const stored = await files.read(file, maxBlockBytes);
    const key = await files.openKey(`${folder}/${number}.key`, `:${number}`);
    const bytes = stored && (key === 'none' ? stored : key?.decryptBlock(stored));
    const size = stored?.length ?? 0;
    const contents =
      bytes === undefined
        ? { messages: [], deletions: [], repeats: 0, damage: [{ offset: 0, bytes: size, messagesBefore: 0 }] }
        : scanInEitherForm(bytes, hashKeys.block(stream, number), previous);
    const last = contents.messages.at(-1);
    // Copy the position, so that the block can be released.
    if (last) previous = { seqHigh: last.seqHigh, seqLow: last.seqLow, timeHigh: last.timeHigh, timeLow: last.timeLow };
    yield { ...contents, number, file, size, lastChecksum: Buffer.from(bytes?.subarray(-hashSize) ?? []) };
  }
}

/** Scans a block. If its start is damaged, it is unknown whether it is compressed, and the better result counts. */
function scanInEitherForm(bytes: Buffer, key: Uint8Array, previous: RecordPosition | undefined): BlockContents {
  const scan = (isCompressed: boolean) =>
    scanDamagedBlock(isCompressed ? decompressBlock(bytes) : bytes, key, previous);
  const declared = scan(isCompressedBlock(bytes));
  if (declared.damage[0]?.offset !== 0) return declared;
  const other = scan(!isCompressedBlock(bytes));
  return other.messages.length > declared.messages.length ? other : declared;
}
