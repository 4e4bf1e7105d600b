import type { MissingMessages } from '../../model';
import type { SequenceSet } from '../bytes/sequenceSet';
import type { ScannedBlock } from './messageBlock';
import { countBlockMessages, type StreamIndex } from './streamIndex';

/**
 * Finds the messages that `index.db` lists beyond the end of their blocks. A server cuts a block off at a damaged record,
 * but does not write its index again until the stream changes, not even after a restart (seen on 2.14.9).
 *
 * @param index An index that follows the blocks in the archive. An earlier one may list messages that were since removed.
 * @param live The sequences that have a record.
 */
export function findTruncatedBlocks(
  blocks: ReadonlyMap<number, ScannedBlock>,
  index: StreamIndex,
  live: SequenceSet,
): MissingMessages | undefined {
  // The last block can grow after the server has read it.
  const lastBlock = [...blocks.keys()].reduce((highest, number) => Math.max(highest, number), 0);
  let found: MissingMessages | undefined;
  let previousSeq = 0n;
  for (const listed of index.blocks) {
    const { firstSeq, lastSeq } = listed;
    const block = blocks.get(listed.index);
    if (block === undefined || listed.index >= lastBlock || lastSeq < firstSeq) continue;
    if (firstSeq <= previousSeq) return undefined;
    previousSeq = lastSeq;
    const firstLostSeq = block.live === undefined || block.live.lastSeq < firstSeq ? firstSeq : block.live.lastSeq + 1n;
    if (firstLostSeq > lastSeq) continue;
    const keptCount = live.countRange(firstSeq, lastSeq) - index.deleted.countRange(firstSeq, lastSeq);
    const lostCount = countBlockMessages(listed) - BigInt(keptCount);
    if (lostCount <= 0n) continue;
    if (lostCount > lastSeq - firstLostSeq + 1n) return undefined;
    found = {
      messages: (found?.messages ?? 0) + Number(lostCount),
      firstSeq: found?.firstSeq ?? firstLostSeq,
      lastSeq,
    };
  }
  return found;
}
