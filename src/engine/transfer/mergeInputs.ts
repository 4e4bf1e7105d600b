/** Turns verified archives into the inputs of a merge. */
import { markFailedJobs } from '../archive/merge/failedJobs';
import type { InputConsumer } from '../archive/merge/mergedConsumer';
import { mergeRefusedError, type MergeInput } from '../archive/merge/mergeInput';
import type { MergeLayout } from '../archive/merge/mergeLayout';
import type { MessageBatches, SequenceBounds } from '../archive/messages/messageSource';
import type { ReusableBlock } from '../archive/messages/reusableBlocks';
import type { LastMessage } from '../archive/write/streamContent';
import { findProcessedSequences } from '../config/fields/consumerSettings';
import type { StreamConfig } from '../model';
import { groupDigits } from '../util/text/format';
import { findLastMessage, type OriginalArchive } from './openOriginal';
import type { MergedArchive } from './threads/mergedArchive';

/** Typical number of passes that a merge makes over each archive, for progress reports. */
export const passCount = 3;
/** Highest sequence that is still a safe integer after it is shifted. */
const maxSequence = 2 ** 51;

export interface OpenInput extends MergeInput {
  archive: OriginalArchive;
  last: LastMessage;
  consumers: InputConsumer[];
}

export async function prepareInput(
  described: Pick<MergedArchive, 'config' | 'state' | 'omittedConsumers' | 'consumersAhead'>,
  archive: OriginalArchive,
  sent: StreamConfig,
): Promise<OpenInput> {
  const { config = archive.summary.config ?? sent, state = {}, omittedConsumers, consumersAhead } = described;
  const last = await findLastMessage(state, archive);
  if (last.seq > maxSequence) throw mergeRefusedError(sent.name, `its sequences are above ${groupDigits(maxSequence)}`);
  const lastSeq = Number(last.seq);
  const omitted = omittedConsumers.map((each) => {
    const processed = findProcessedSequences(each, last.seq);
    const position = { delivered: processed, ackFloor: processed, pending: [], redelivered: [] };
    return { name: each.name, config: each.config, state: position, isOmitted: true };
  });
  const saved = await markFailedJobs(config, archive, (range) => archive.readMessages(passCount, range));
  const consumers = [...saved, ...omitted].map((each) => ({
    isOmitted: false,
    ...each,
    isAhead: consumersAhead.includes(each.name),
  }));
  async function* read(first = 0, until = Infinity): MessageBatches {
    const end = Math.min(until, lastSeq);
    if (first > end) return;
    const bounds = { firstSeq: BigInt(first), lastSeq: BigInt(end) };
    yield* archive.readMessages(passCount, bounds);
  }
  const endTime = Math.max(archive.newestTimestamp, Number(last.nanoseconds));
  return { config, lastSeq, endTime, read, archive, last, consumers };
}

/** Returns the sequences of the atomic batch that a backup ends inside, unless a mirror has the next message. */
export function findOpenBatch({ archive, config, lastSeq, tail }: OpenInput): SequenceBounds | undefined {
  const { openBatch } = archive.summary;
  if (openBatch === undefined || config['allow_atomic'] !== true) return undefined;
  const end = tail?.after ?? lastSeq;
  if (tail?.first === end + 1) return undefined;
  return { firstSeq: openBatch.seq - BigInt(openBatch.position - 1), lastSeq: BigInt(end) };
}

/** Returns the backup's blocks whose messages all return, with the same sequences. */
export function listReturningBlocks({ returning, shifts }: MergeLayout, backup: OriginalArchive): ReusableBlock[] {
  return backup.reusableBlocks.filter(
    ({ firstSeq, lastSeq }) =>
      shifts.returning === 0 && returning.sequences.countRange(firstSeq, lastSeq) > lastSeq - firstSeq,
  );
}
