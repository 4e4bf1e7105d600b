import { isDeepStrictEqual } from 'node:util';
import { highestSequence } from '../archive/bytes/limits';
import { SequenceSet } from '../archive/bytes/sequenceSet';
import { ContentIndexer } from '../archive/messages/contentIndexer';
import { findSectionsInRange } from '../archive/messages/messageIndex';
import type { MessageBatches, SequenceBounds } from '../archive/messages/messageSource';
import { readMessages, readSections } from '../archive/messages/readSections';
import { findReusableBlocks, type ReusableBlock } from '../archive/messages/reusableBlocks';
import type { LastMessage } from '../archive/write/streamContent';
import { readFileIdentity } from '../disk/archiveFile';
import type { JsonObject } from '../model';
import { bigintOf, textOf } from '../nats/api/replies';
import type { TransferProgress } from '../progress';
import { throwIfAborted } from '../util/async/abort';
import { EventLoopYielder } from '../util/async/eventLoopYielder';
import { isServerTime, parseTimeToNanoseconds } from '../util/serverTime';
import { openArchiveBytes, openHashedBytes } from './archiveStream';
import type { IndexedArchive, MergedArchive } from './threads/mergedArchive';
import type { VerifyTask } from './threads/transferTasks';
import { transferVerify } from './transferVerify';
import { countPasses } from './writeVerifiedArchive';

/** Share of a rewrite's progress that the verification of the original accounts for. */
const verificationShare = 0.25;

/** A verified archive whose messages can be read repeatedly. */
export interface OriginalArchive extends IndexedArchive {
  reusableBlocks: ReusableBlock[];
  /** Time of the newest message in nanoseconds since the Unix epoch (rounded), or 0 if there is none. */
  newestTimestamp: number;
  /**
   * Starts a pass over the live messages.
   *
   * @param passCount Total number of passes, for progress reports.
   * @param range Default: all messages.
   */
  readMessages(passCount: number, range?: SequenceBounds): MessageBatches;
  /** Returns the timestamp of the last live message, or 0 if there is none. */
  readLastTimestamp(): Promise<bigint>;
}

/**
 * Verifies and indexes the archive of a rewrite or merge. Reports the verification and all later passes as a single run through
 * the file, so that progress never goes backward.
 *
 * @param task.shouldRehash Whether each pass over all messages compares the file with `sha256` again. Default: false.
 * @throws The same errors as {@link transferVerify}.
 */
export async function openOriginal(
  task: Omit<VerifyTask, 'kind'> & Pick<MergedArchive, 'verified'> & { shouldRehash?: boolean },
  emit: (progress: TransferProgress) => void,
  signal: AbortSignal,
  workerFile: string,
): Promise<OriginalArchive> {
  const { archivePath, stream, sha256, shouldRehash } = task;
  const report = (share: number, total: number) => {
    const bytes = Math.round(share * total);
    emit({ stream, phase: 'verify', bytes, total, archiveBytes: bytes, chunks: 0 });
  };
  const verify = async (): Promise<IndexedArchive> => {
    const observer = new ContentIndexer();
    const { summary, identity } = await transferVerify(
      { ...task, kind: 'verify' },
      ({ bytes, total }) => report((verificationShare * bytes) / Math.max(1, total), total),
      signal,
      { observer, workerFile, needsHash: false },
    );
    return { summary, identity, ...observer.endContent(summary) };
  };
  const reused = await reuseVerification(archivePath, task.verified);
  const indexed = reused ?? (await verify());
  const startShare = reused === undefined ? verificationShare : 0;
  const { summary, identity, index } = indexed;
  const archive = await openArchiveBytes(archivePath, identity, signal);
  const messageCount = summary.messages + (summary.uncounted ?? 0);
  const yielder = new EventLoopYielder();
  const firstSeqsRead = new Set<bigint>();
  let readCount = 0;
  const advance = async (count: number, passCount: number) => {
    readCount += count;
    const share = Math.min(1, readCount / (passCount * messageCount));
    report(startShare + (1 - startShare) * share, identity.size);
    await yielder.yieldIfDue();
    throwIfAborted(signal, `Rewriting ${archivePath}`);
  };
  const withProgress = (block: ReusableBlock): ReusableBlock => ({
    ...block,
    async copyTo(target) {
      await block.copyTo(target);
      const passCount = countPasses(block.format);
      // The copy accounts for every pass that has not read the block.
      const coveredPasses = passCount - Number(firstSeqsRead.has(block.firstSeq));
      await advance((Number(block.lastSeq - block.firstSeq) + 1) * coveredPasses, passCount);
    },
  });
  return {
    ...indexed,
    newestTimestamp: index.sections.reduce((newest, section) => Math.max(newest, section.newestTimestamp), 0),
    reusableBlocks: findReusableBlocks(index, archive).map(withProgress),
    async *readMessages(passCount, { firstSeq, lastSeq } = { firstSeq: 0n, lastSeq: highestSequence }) {
      const sections = findSectionsInRange(index, { firstSeq, lastSeq });
      if (sections[0] !== undefined) firstSeqsRead.add(sections[0].firstSeq);
      const isInRange = ({ seq }: { seq: bigint }) => seq >= firstSeq && seq <= lastSeq;
      const isHashed = shouldRehash && sha256 !== undefined && sections.length === index.sections.length;
      const bytes = isHashed ? openHashedBytes({ archivePath, stream, identity, sha256 }, signal) : archive;
      for await (const batch of readMessages(index, bytes, sections, { inPlace: true })) {
        const selected = isInRange(batch[0]!) && isInRange(batch.at(-1)!) ? batch : batch.filter(isInRange);
        if (selected.length > 0) yield selected;
        await advance(selected.length, passCount);
      }
    },
    async readLastTimestamp() {
      let timestamp = 0n;
      await readSections(index, archive, index.sections.slice(-1), (record) => (timestamp = record.nanoseconds));
      return timestamp;
    },
  };
}

/**
 * Returns the last sequence and its time. The announced sequence counts if it is higher than the archive's, because
 * server 2.9 does not save the sequences of messages without consumer interest. If no state has the time, uses that of
 * the last remaining message.
 */
export async function findLastMessage(state: JsonObject | undefined, original: OriginalArchive): Promise<LastMessage> {
  const { lastSeq, declared = state ?? {} } = original.summary;
  const announcedSeq = bigintOf(declared['last_seq']);
  const time = textOf(declared['last_ts']);
  const isCurrent = announcedSeq >= lastSeq && announcedSeq <= highestSequence;
  const nanoseconds = isCurrent && isServerTime(time) ? parseTimeToNanoseconds(time) : 0n;
  return {
    seq: isCurrent ? announcedSeq : lastSeq,
    nanoseconds: nanoseconds > 0n ? nanoseconds : await original.readLastTimestamp(),
  };
}

/** Returns the result of a verification in another thread, unless the file has changed since. */
async function reuseVerification(
  path: string,
  verified: IndexedArchive | undefined,
): Promise<IndexedArchive | undefined> {
  if (verified === undefined || !isDeepStrictEqual(verified.identity, await readFileIdentity(path))) return undefined;
  const { index } = verified;
  // An object keeps only its fields when it crosses threads.
  const liveSequences = index.liveSequences && Object.assign(new SequenceSet(), index.liveSequences);
  return { ...verified, index: { ...index, liveSequences } };
}
