import type { ArchiveSummary, StreamState } from '../../model';

type ArchiveCounts = Pick<ArchiveSummary, 'messages' | 'uncounted' | 'lastSeq'>;

/**
 * Counts the messages in a V1 archive that had already been removed from the stream but are not marked as removed in
 * the blocks. A server loses track of them if its index of a block is miscounted (seen on 2.9.10), missing or outdated.
 *
 * @param announced The state that the server reported before it read the stream.
 */
export function countRemovedMessages(
  { messages, uncounted = 0, lastSeq }: ArchiveCounts,
  announced: StreamState,
): number {
  const published = Math.max(0, Number(lastSeq - announced.lastSeq));
  return uncounted + Math.max(0, messages - announced.messages - published);
}

/**
 * Returns whether the archive of an empty stream has lost the last sequence. Server 2.9.10 does not persist the
 * sequences of messages that no consumer was interested in, and reuses them after a restore, as it does after a
 * restart. It can also lose the sequence after a purge that empties the stream.
 */
export function hasLostLastSequence({ messages, lastSeq }: ArchiveCounts, announced: StreamState): boolean {
  return messages === 0 && announced.messages === 0 && lastSeq < announced.lastSeq;
}
