import { hash64, hashKeys } from '../../archive/bytes/highwayHash';
import { limits } from '../../archive/bytes/limits';
import { SequenceSet } from '../../archive/bytes/sequenceSet';
import type { MessageRecord, SequenceBounds } from '../../archive/messages/messageSource';
import { readBlockIndex } from '../../archive/v1/blockIndex';
import { hashSize } from '../../archive/v1/messageBlock';
import { StreamIndexReader, type StreamIndex } from '../../archive/v1/streamIndex';
import type { StreamFiles } from './streamFiles';

/** Largest `index.db` that is read. It has about 40 bytes for each subject. */
const maxStreamIndexBytes = 1024 * 1024 * 1024;

/** The contents of a stream's indexes, which may be less recent than its blocks. */
export interface StoreIndexes {
  /** The sequences that each block held. Its other messages had been removed. */
  ranges: Map<number, SequenceBounds & { lastTime?: bigint }>;
  /** Deleted sequences within the ranges. */
  deleted: SequenceSet;
  lastSeq: bigint;
  /** The last eight bytes that blocks had when they were indexed: of the last block, or of all blocks on 2.9. */
  checksums: Map<number, Uint8Array>;
  /** `index.db`, which servers from 2.10 on write. */
  whole: StreamIndex | undefined;
}

/**
 * Reads `index.db` and the `N.idx` files of server 2.9. Damaged ones are noted and left out.
 *
 * @param perSubject The limit of messages for each subject.
 */
export async function readIndexes(files: StreamFiles, perSubject: number | undefined): Promise<StoreIndexes> {
  const { folder, names } = await files.listBlocks();
  const whole = await readStreamIndex(files, `${folder}/index.db`, perSubject);
  const indexes: StoreIndexes = {
    ranges: new Map(whole?.blocks.map((block) => [block.index, block])),
    deleted: whole?.deleted ?? new SequenceSet(),
    lastSeq: whole?.lastSeq ?? 0n,
    checksums: new Map(whole && [[whole.lastBlock, whole.lastChecksum]]),
    whole,
  };
  // A server that has written `index.db` has applied the older files.
  for (const name of whole === undefined ? names.filter((each) => /^\d{1,10}\.idx$/.test(each)) : []) {
    const number = parseInt(name);
    const stored = await files.read(`${folder}/${name}`, limits.blockIndex);
    const key = await files.openKey(`${folder}/${number}.key`, `:${number}`);
    // Server 2.9 creates the file before it first writes it.
    if (stored === undefined || stored.length === 0) continue;
    try {
      const index = readBlockIndex((key === 'none' ? stored : key?.openBlockIndex(stored)) ?? Buffer.alloc(0));
      const deleted = new SequenceSet();
      index.moveDeletedTo(deleted);
      // The file has no checksum of its own, so numbers that contradict each other must not remove messages.
      if (index.checksum.length === 0 || deleted.countRange(index.firstSeq, index.lastSeq) < deleted.size)
        throw new Error('The numbers are inconsistent.');
      indexes.ranges.set(number, index);
      indexes.checksums.set(number, index.checksum);
      indexes.deleted.addAll(deleted);
      if (index.lastSeq > indexes.lastSeq) indexes.lastSeq = index.lastSeq;
    } catch {
      files.noteDamage(`${folder}/${name}`, 'is not a valid index');
    }
  }
  return indexes;
}

/** Returns a test for whether the indexes show that a message of a block had been removed from its start or end. */
export function createRemovalTest({ ranges, whole }: StoreIndexes, block: number): (message: MessageRecord) => boolean {
  const range = ranges.get(block);
  if (range !== undefined)
    return ({ seq }) => seq < range.firstSeq || (seq > range.lastSeq && seq <= (whole?.lastSeq ?? 0n));
  // A stream that was reset uses the numbers of its blocks and its sequences again.
  return ({ seq, nanoseconds }) =>
    whole !== undefined && block <= whole.lastBlock && seq <= whole.lastSeq && nanoseconds <= whole.lastTime;
}

async function readStreamIndex(
  files: StreamFiles,
  file: string,
  perSubject: number | undefined,
): Promise<StreamIndex | undefined> {
  let bytes = await files.read(file, maxStreamIndexBytes);
  if (bytes === undefined) return undefined;
  const hashKey = hashKeys.stream(files.access.stream);
  const key = await files.openKey('meta.key');
  if (key !== 'none') {
    // The stored hash covers the ciphertext, which decryption authenticates.
    const plain = key?.openFile(bytes.subarray(0, -hashSize));
    if (plain === undefined) return files.noteDamage(file, 'cannot be decrypted');
    bytes = Buffer.concat([plain, hash64(hashKey, plain)]);
  }
  try {
    const reader = new StreamIndexReader(bytes.length, hashKey, perSubject === undefined ? {} : { perSubject });
    reader.write(bytes);
    return reader.end();
  } catch {
    return files.noteDamage(file, 'is not a valid index');
  }
}
