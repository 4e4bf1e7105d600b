import type { BlockGap } from '../../model';
import { maxBigint } from '../../util/bigintBounds';
import type { ScannedBlock } from './messageBlock';
import { countBlockMessages, type StreamIndex } from './streamIndex';

/**
 * Looks for signs that the server skipped a block.
 *
 * Servers up to 2.14 iterate over their list of blocks without copying it. If they remove a block during the snapshot,
 * the later entries move up, so the snapshot skips one block. It then ends with its last block a second time, or with a
 * block that was created after it began. The server reports no error.
 *
 * @param blocks The archive's blocks, in the order of the archive.
 */
export function findBlockGap(
  blocks: readonly ScannedBlock[],
  index: StreamIndex | undefined,
  hasRepeatedBlock: boolean,
): BlockGap | undefined {
  const first = blocks[0];
  const last = blocks.at(-1);
  if (first === undefined || last === undefined) return undefined;
  const omitted = index && findOmittedMessages(blocks, index, last.index);
  const hasUncheckedGap = index === undefined && last.index - first.index >= blocks.length;
  if (omitted === undefined && !hasRepeatedBlock && !hasUncheckedGap) return undefined;
  const blockEnds = blocks.map(({ lastSeq }) => lastSeq);
  const lastSeq = blockEnds.reduce(maxBigint);
  return {
    blockEnds,
    ...(omitted && { omitted }),
    ...(hasRepeatedBlock && { hasRepeatedBlock }),
    ...(hasUncheckedGap && { lastBlockFirstSeq: lastSeq - BigInt(last.messages) + 1n }),
  };
}

/** Blocks above `lastBlock` do not count, because they were created after the snapshot began. */
function findOmittedMessages(
  blocks: readonly ScannedBlock[],
  index: StreamIndex,
  lastBlock: number,
): BlockGap['omitted'] {
  const archived = new Set(blocks.map((block) => block.index));
  const omitted = index.blocks.filter(
    (block) => block.index < lastBlock && !archived.has(block.index) && countBlockMessages(block) > 0n,
  );
  const first = omitted[0];
  const last = omitted.at(-1);
  if (first === undefined || last === undefined) return undefined;
  const messages = Number(omitted.reduce((sum, block) => sum + countBlockMessages(block), 0n));
  return { messages, firstSeq: first.firstSeq, lastSeq: last.lastSeq };
}
