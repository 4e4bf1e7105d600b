import { sequenceOf } from '../archive/messages/messageSource';
import { QueueRemovals, type RemovalCounts } from '../archive/messages/queueRemovals';
import { containsRange } from '../util/sequenceRanges';
import { openOriginal } from './openOriginal';
import type { QueueRemovalsTask } from './threads/transferTasks';

/**
 * Counts the messages of an archive that a restored queue lacks, and that all their consumers have finished.
 *
 * @throws BackupError like `transferVerify`
 */
export async function countQueueRemovals(
  { isWorkQueue, readers, present, ...archive }: QueueRemovalsTask,
  signal: AbortSignal,
  workerFile: string,
): Promise<RemovalCounts> {
  const original = await openOriginal(archive, () => undefined, signal, workerFile);
  const removals = new QueueRemovals(isWorkQueue, readers, original.consumers);
  const lastRange = present.at(-1);
  const { lastSeq } = original.summary;
  // The messages after the last gap matter only as far as a consumer has passed them.
  const lastGap = lastRange !== undefined && lastRange[1] >= lastSeq ? lastRange[0] : Number(lastSeq);
  const end = readers.reduce((max, { reachedSeq }) => Math.max(max, reachedSeq), lastGap);
  for await (const batch of original.readMessages(1, { firstSeq: 0n, lastSeq: BigInt(end) })) {
    for (const message of batch) {
      if (containsRange(present, sequenceOf(message))) removals.addPresent(message);
      else removals.addMissing(message);
    }
  }
  return removals.summarize();
}
