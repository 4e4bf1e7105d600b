import type { MessageFilter } from '../../model';
import { readBatchPlace } from '../../util/atomicBatch';
import { createMessageFilter, keepsEntireRange, type MessageTest } from './messageFilter';
import type { Section } from './messageIndex';
import type { MessageBatches, MessageRecord, SequenceBounds } from './messageSource';

/** The filter that a restore applies. */
export interface AppliedFilter {
  filter: MessageFilter;
  /** First sequence of the atomic batch that the requested point falls into. */
  batchStart?: bigint;
}

/**
 * Moves a filter's point before the atomic batch that it would split. Reads only the sections around that point.
 *
 * @param read Reads at least the messages of a range.
 */
export async function withWholeBatches(
  filter: MessageFilter,
  sections: readonly Section[],
  read: (range: SequenceBounds) => MessageBatches,
): Promise<AppliedFilter> {
  const point = { ...filter, subjects: [] };
  const firstSeq = sections.find((section) => !keepsEntireRange(point, section))?.firstSeq;
  if (firstSeq === undefined) return { filter };
  const isKept = createMessageFilter(point);
  const dropped = await findMessage(read({ firstSeq, lastSeq: sections.at(-1)!.lastSeq }), (each) => !isKept(each));
  const place = dropped && readBatchPlace(dropped.headers);
  if (dropped === undefined || place === undefined || place.position <= 1) return { filter };
  const before = { firstSeq: dropped.seq - BigInt(place.position - 1), lastSeq: dropped.seq - 1n };
  const first = await findMessage(
    read(before),
    ({ seq, headers }) => seq >= before.firstSeq && seq <= before.lastSeq && readBatchPlace(headers)?.id === place.id,
  );
  return first ? endBeforeBatch(filter, first.seq) : { filter };
}

export function endBeforeBatch(filter: MessageFilter | undefined, batchStart: bigint): AppliedFilter {
  return { filter: { ...filter, until: { seq: batchStart - 1n } }, batchStart };
}

export async function findMessage(messages: MessageBatches, isMatch: MessageTest): Promise<MessageRecord | undefined> {
  for await (const batch of messages) {
    const found = batch.find(isMatch);
    if (found !== undefined) return found.with();
  }
  return undefined;
}
