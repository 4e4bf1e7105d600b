import { BucketRenamer } from '../archive/messages/bucketRenamer';
import { markFailedJobs } from '../archive/merge/failedJobs';
import { holdsSchedules } from '../archive/messages/holdsSchedules';
import { createMessageFilter, keepsEntireRange } from '../archive/messages/messageFilter';
import type { MessageBatches, SequenceBounds } from '../archive/messages/messageSource';
import { createUnsavedConsumers, pinPosition, redefineConsumers } from '../archive/merge/redefineConsumers';
import { OmittedEntryCounter } from '../archive/messages/omittedEntryCounter';
import { endBeforeBatch, withWholeBatches } from '../archive/messages/withWholeBatches';
import { subjectCountOf, zeroTime, type StreamContent } from '../archive/write/streamContent';
import { readCompressionFormat } from '../disk/compressionFormat';
import { requestKeys } from '../encryption/keyRequests';
import { BackupError } from '../errors';
import type { ArchiveFormat, ArchiveSummary, StreamConfig } from '../model';
import type { TransferProgress } from '../progress';
import { maxBigint } from '../util/bigintBounds';
import { appendMirrorTail } from './continueFromMirror';
import { endAtLastMessage, findLastKeptMessage } from './endAtLastMessage';
import { findLastMessage, openOriginal, type OriginalArchive } from './openOriginal';
import type { RewriteTask, RewriteTaskResult } from './threads/rewriteTask';
import { countPasses, temporaryEncryption, writeStreamContent } from './writeVerifiedArchive';

/**
 * Verifies an archive, and writes and verifies a changed copy. A second thread does the latter for a large archive.
 *
 * @throws BackupError like `transferVerify`; `limitExceeded` if the new format cannot hold a message; `diskFull`,
 * `fileAccess`; `internal` if the copy does not account for every message of the original
 */
export async function transferRewrite(
  task: RewriteTask,
  emit: (progress: TransferProgress) => void,
  signal: AbortSignal,
  workerFile: string,
): Promise<RewriteTaskResult> {
  const opened = await openOriginal(task, emit, signal, workerFile);
  const { content, format, inputBytes, check } = await prepareRewrite(task, opened, signal, workerFile);
  const encryption = temporaryEncryption(await shouldEncryptCopy(task));
  const { copy, state } = await writeStreamContent({ ...task, format, encryption, inputBytes }, content, workerFile);
  return { original: opened.summary, copy, state, ...check(copy.summary) };
}

type Rewrite = Omit<RewriteTask, 'kind' | 'path'>;

interface PreparedRewrite {
  content: StreamContent;
  format: ArchiveFormat;
  /** Uncompressed size of the original. */
  inputBytes: number;
  /** Compares the summary of the written content with the original, completes it, and returns the effects of the changes. */
  check: (copy: ArchiveSummary) => Omit<RewriteTaskResult, 'original' | 'copy' | 'state'>;
}

/** Returns the changed content of an archive. Its messages are read only while they are written. */
export async function prepareRewrite(
  task: Rewrite,
  opened: OriginalArchive,
  signal: AbortSignal,
  workerFile: string,
): Promise<PreparedRewrite> {
  const { mirror, lastSeq: laterSeq = 0n } = task.changes;
  const tail = mirror && (await appendMirrorTail(task, mirror, opened, signal, workerFile));
  const original = tail?.archive ?? opened;
  const { summary } = original;
  const { format = summary.format, rename, consumers: configs = [], continues, isNewStream } = task.changes;
  const { filter, batchStart = tail?.batchStart } =
    task.changes.omitsOpenBatch && summary.openBatch && !tail?.last
      ? endBeforeBatch(task.changes.filter, summary.openBatch.seq - BigInt(summary.openBatch.position - 1))
      : await withWholeBatches(task.changes.filter ?? {}, original.index.sections, (range) =>
          original.readMessages(countPasses(format), range),
        );
  const isKept = createMessageFilter(filter);
  const renamer = rename && new BucketRenamer(rename.from, rename.to);
  const counter = filter.until && task.bucketKind && new OmittedEntryCounter(task.bucketKind, filter);
  // Unlike an object, a key can have an earlier revision in any block.
  const needsAllMessages = rename !== undefined || (counter !== undefined && task.bucketKind === 'kv');
  let dropped = 0;
  let countedSeq = 0n;
  let firstDroppedSeq: bigint | undefined;
  let lastDroppedSeq = 0n;
  async function* readChangedMessages(range?: SequenceBounds): MessageBatches {
    for await (const batch of original.readMessages(countPasses(format), range)) {
      const kept = batch.filter(isKept);
      const lastSeq = batch.at(-1)!.seq;
      if (counter) for (const message of batch) counter.add(message, isKept(message));
      // The messages of a V2 archive are read twice, in the same batches.
      if (lastSeq > countedSeq) {
        dropped += batch.length - kept.length;
        countedSeq = lastSeq;
      }
      if (kept.length < batch.length) firstDroppedSeq ??= batch.find((message, index) => message !== kept[index])?.seq;
      if (kept.at(-1) !== batch.at(-1)) lastDroppedSeq = maxBigint(lastDroppedSeq, lastSeq);
      yield renamer === undefined ? kept : kept.map((message) => renamer.renameMessage(message));
    }
  }
  if (continues !== undefined && (await holdsSchedules(task.config, () => original.readMessages(countPasses(format)))))
    throw new BackupError('notSupported', 'It holds message schedules, which cannot be paused.');
  const end = tail?.last ?? (await findLastMessage(task.state, original));
  const last = { ...end, seq: maxBigint(end.seq, laterSeq) };
  const config = chooseConfig(task, summary);
  const saved = await markFailedJobs(config, original, (range) => original.readMessages(countPasses(format), range));
  const savedNames = [...saved.map(({ name }) => name), ...(task.omittedConsumers ?? [])];
  const consumers = [
    ...redefineConsumers(
      saved.map((each) => pinPosition(each, configs, last.seq)),
      configs,
      task.sent?.retention,
    ),
    ...createUnsavedConsumers(savedNames, configs, last.seq),
  ];
  const content: StreamContent = {
    config,
    created: isNewStream ? zeroTime : (continues ?? task.changes.created ?? summary.created),
    messages: readChangedMessages,
    reusableBlocks: needsAllMessages ? [] : original.reusableBlocks.filter((block) => keepsEntireRange(filter, block)),
    subjectCount:
      (task.changes.filter ?? batchStart ?? tail?.last) === undefined ? subjectCountOf(task.state) : undefined,
    last,
    consumers: consumers.map((each) => ({
      ...(isNewStream && { created: new Date().toISOString() }),
      ...each,
      config: renamer?.renameConsumer(each.config) ?? each.config,
    })),
  };
  const lastKept = task.changes.endsAtLastMessage
    ? await findLastKeptMessage(
        original.index.sections,
        (range) => original.readMessages(countPasses(format), range),
        isKept,
      )
    : undefined;
  const ended = endAtLastMessage(content, lastKept);
  const check: PreparedRewrite['check'] = (copy) => {
    assertNothingLost(task, { ...summary, lastSeq: ended.last.seq, consumers }, copy, dropped);
    // A verifier cannot rule out removed messages in a V1 archive without an index, but only live ones were copied.
    copy.exact ||= summary.exact;
    return {
      endsInGap: lastKept === undefined && (last.seq > end.seq || (dropped > 0 && lastDroppedSeq === end.seq)),
      ...(last.seq > end.seq && { skipsAfter: end.seq }),
      dropped,
      ...(firstDroppedSeq !== undefined && { firstDroppedSeq }),
      ...(batchStart !== undefined && { batchStart }),
      ...(tail && { mirror: tail.report }),
      ...(counter && { omittedEntries: counter.summarize() }),
    };
  };
  return { content: ended, format, inputBytes: summary.uncompressedBytes, check };
}

/** Returns whether the original is encrypted or encryption is configured. Invalid recipients must not block a restore. */
export async function shouldEncryptCopy({ archivePath }: { archivePath: string }): Promise<boolean> {
  if ((await readCompressionFormat(archivePath)) === 'age') return true;
  return await requestKeys('recipients').then(
    (recipients) => recipients.length > 0,
    () => true,
  );
}

/** Returns the configuration for a V1 copy's `meta.inf`, with the storage type that the restore will request. */
function chooseConfig({ stream, config, sent, changes }: Rewrite, summary: ArchiveSummary): StreamConfig {
  const known = summary.config ?? config ?? sent;
  return {
    ...known,
    name: summary.stream ?? stream,
    ...(sent?.storage !== undefined && { storage: sent.storage }),
    // The server saves the creation time that it has chosen only if the archived configuration differs from the requested one.
    ...(changes.isNewStream && { description: 'Temporary copy for a restore' }),
  };
}

function assertNothingLost(
  task: Rewrite,
  original: Omit<ArchiveSummary, 'consumers'> & Pick<StreamContent, 'consumers'>,
  copy: ArchiveSummary,
  dropped: number,
): void {
  const differences = [
    ['number of kept and dropped messages', copy.messages + dropped, original.messages + (original.uncounted ?? 0)],
    ['last sequence', copy.lastSeq, original.lastSeq],
    ['number of consumers', copy.consumers.length, original.consumers.length],
  ].filter(([, actual, expected]) => actual !== expected);
  if (differences.length === 0) return;
  const details = differences.map(([what, actual, expected]) => `the ${what} is ${actual} instead of ${expected}`);
  const text = `The rewritten archive of stream ${task.stream} does not match the backup: ${details.join(', ')}.`;
  throw new BackupError('internal', `${text} The backup is unchanged. Report this error.`);
}
