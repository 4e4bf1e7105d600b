/** Continues a backup with the later messages that a mirror of its stream has, for a merge or for a restore. */
import type { ArchivedConsumer } from '../archive/bytes/consumerState';
import { mergeRefusedError, type MergeInput } from '../archive/merge/mergeInput';
import { layOutMerge, type MergeLayout } from '../archive/merge/mergeLayout';
import { MergeLimits } from '../archive/merge/mergeLimits';
import { selectMirrorTail } from '../archive/merge/mirrorTail';
import { holdsSchedules } from '../archive/messages/holdsSchedules';
import type { MessageBatches } from '../archive/messages/messageSource';
import type { LastMessage } from '../archive/write/streamContent';
import type { StreamConfig } from '../model';
import type { MirrorReport } from '../results/runResults';
import { maxBigint, minBigint } from '../util/bigintBounds';
import { optionName } from '../util/userTerms';
import { findOpenBatch, listReturningBlocks, prepareInput, type OpenInput } from './mergeInputs';
import { openOriginal, type OriginalArchive } from './openOriginal';
import type { MirrorArchive } from './threads/mergedArchive';
import type { RewriteTask } from './threads/rewriteTask';

interface Continuation {
  /** The backup, followed by the mirror's messages if they may be used. */
  backup: OpenInput;
  mirror: OpenInput;
  /** Present if the mirror has messages for the gap, but may have copied them from another stream. */
  doubt?: MirrorReport['doubt'];
}

export async function continueFromMirror(
  described: MirrorArchive,
  { backup, live }: { backup: OpenInput; live: MergeInput },
  signal: AbortSignal,
  workerFile: string,
): Promise<Continuation> {
  const archive = await openOriginal(described, () => undefined, signal, workerFile);
  const mirror = await prepareInput(described, archive, backup.config);
  // A mirror copies every later sequence of its origin, whatever its time.
  const continued = described.isOrigin ? { ...backup, endTime: 0 } : backup;
  const { messages, endTime, isSameStream } = await selectMirrorTail(continued, live, mirror);
  if (messages.count === 0) return { backup, mirror };
  if (isSameStream === false) return { backup, mirror, doubt: 'otherStream' };
  if (isSameStream === undefined && described.needsProof) return { backup, mirror, doubt: 'noSharedMessage' };
  async function* read(first?: number, last?: number): MessageBatches {
    yield* backup.read(first, last);
    yield* messages.read(mirror, first, last);
  }
  const advance = <T extends ArchivedConsumer>(consumer: T): T => {
    const stream = minBigint(described.followerPositions?.get(consumer.name) ?? 0n, BigInt(messages.last));
    if (stream <= backup.lastSeq) return consumer;
    const before = consumer.state.delivered;
    const delivered = { stream, consumer: before.consumer + maxBigint(0n, stream - before.stream) };
    return { ...consumer, state: { delivered, ackFloor: delivered, pending: [], redelivered: [] } };
  };
  const extended = {
    ...backup,
    consumers: backup.consumers.map(advance),
    read,
    lastSeq: messages.last,
    endTime: Number(endTime),
    last: { seq: BigInt(messages.last), nanoseconds: endTime },
    tail: { after: backup.lastSeq, first: messages.first, count: messages.count },
  };
  return { backup: extended, mirror };
}

/** Reports the part of a mirror in a merge. */
export function buildMirrorReport({ mirror, doubt }: Continuation, layout?: MergeLayout): MirrorReport {
  const { tail, lastSeq = 0 } = layout?.backup ?? {};
  const returned = tail ? layout!.returning.sequences.countRange(BigInt(tail.after + 1), BigInt(lastSeq)) : 0;
  return { name: mirror.config.name, returned, ...(doubt && { doubt }) };
}

/**
 * Returns the archive that a stream would have had with the mirror's messages, and its end if any are used.
 *
 * @throws BackupError `notSupported` if those messages cannot be added.
 */
export async function appendMirrorTail(
  { config, state, sent, changes }: Omit<RewriteTask, 'kind' | 'path'>,
  described: MirrorArchive,
  original: OriginalArchive,
  signal: AbortSignal,
  workerFile: string,
): Promise<{ archive: OriginalArchive; last?: LastMessage; batchStart?: bigint | undefined; report: MirrorReport }> {
  const merged = { ...(config ?? original.summary.config), ...sent } as StreamConfig;
  const saved = await prepareInput({ config, state, omittedConsumers: [], consumersAhead: [] }, original, merged);
  const live: MergeInput = { config: merged, lastSeq: 0, endTime: 0, read: () => saved.read(1, 0) };
  const continuation = await continueFromMirror(described, { backup: saved, live }, signal, workerFile);
  const { backup } = continuation;
  if (backup.tail === undefined) return { archive: original, report: buildMirrorReport(continuation) };
  if (await holdsSchedules(merged, () => backup.read()))
    throw mergeRefusedError(merged.name, 'it holds message schedules, which would fire again');
  const limits = new MergeLimits({ merged, backup: backup.config, live: merged }, 0, optionName('config'));
  const cut = changes.omitsOpenBatch ? findOpenBatch(backup) : undefined;
  // The server removes the expired messages, which a restore reports.
  const all = await layOutMerge(backup, live, ({ seq }) => !cut || seq < cut.firstSeq || seq > cut.lastSeq, 1);
  const layout = await limits.dropDisplaced(await limits.dropSuperseded(all, 0));
  const archive: OriginalArchive = {
    ...original,
    consumers: backup.consumers,
    summary: { ...original.summary, messages: layout.returning.count, uncounted: 0 },
    reusableBlocks: listReturningBlocks(layout, original),
    readMessages: (_, range) => layout.read(Number(range?.firstSeq ?? 0), Number(range?.lastSeq ?? Infinity)),
  };
  return { archive, last: backup.last, batchStart: cut?.firstSeq, report: buildMirrorReport(continuation, layout) };
}
