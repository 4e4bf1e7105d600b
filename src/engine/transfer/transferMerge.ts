import { findSupersededKeys } from '../archive/merge/findSupersededKeys';
import { createFinishedTest, mergeConsumers } from '../archive/merge/mergeConsumers';
import type { InputConsumer } from '../archive/merge/mergedConsumer';
import { mergeRefusedError } from '../archive/merge/mergeInput';
import { layOutMerge, type MergeLayout } from '../archive/merge/mergeLayout';
import { MergeLimits } from '../archive/merge/mergeLimits';
import { holdsSchedules } from '../archive/messages/holdsSchedules';
import { createMessageFilter } from '../archive/messages/messageFilter';
import { findMessage, withWholeBatches } from '../archive/messages/withWholeBatches';
import type { MessageRecord, SequenceBounds } from '../archive/messages/messageSource';
import type { ReusableBlock } from '../archive/messages/reusableBlocks';
import type { StreamContent } from '../archive/write/streamContent';
import { readFileIdentity } from '../disk/archiveFile';
import { BackupError } from '../errors';
import type { ConsumerSnapshot, StreamConfig } from '../model';
import { numberOf } from '../nats/api/replies';
import type { TransferProgress } from '../progress';
import type { MergeReport } from '../results/runResults';
import { readBatchPlace } from '../util/atomicBatch';
import { countOf } from '../util/text/format';
import { buildMirrorReport, continueFromMirror } from './continueFromMirror';
import { findOpenBatch, listReturningBlocks, passCount, prepareInput, type OpenInput } from './mergeInputs';
import { openOriginal, type OriginalArchive } from './openOriginal';
import { hashLiveStream, reuseMerge } from './reuseMerge';
import { endAtLastMessage, findLastKeptMessage } from './endAtLastMessage';
import type { IndexedArchive, MergedArchive } from './threads/mergedArchive';
import type { MergeTask, MergeTaskResult } from './threads/mergeTask';
import { shouldEncryptCopy } from './transferRewrite';
import { temporaryEncryption, writeStreamContent } from './writeVerifiedArchive';

/**
 * Writes one archive with the messages of a live stream and those of its backup that the stream lacks.
 *
 * @returns Undefined if the result of the task's earlier merge still applies.
 * @throws BackupError `notSupported` if the merge must not run; otherwise like `transferRewrite`
 */
export async function transferMerge(
  task: MergeTask,
  emit: (progress: TransferProgress) => void,
  signal: AbortSignal,
  workerFile: string,
): Promise<MergeTaskResult | undefined> {
  const { sent } = task;
  const opened = await openInputs(task, emit, signal, workerFile);
  const { live } = opened;
  if (await reuseMerge(task, opened.backup.archive, live)) return undefined;
  const continuation = task.mirror && (await continueFromMirror(task.mirror, opened, signal, workerFile));
  const { backup } = continuation ?? opened;
  for (const input of [backup, live])
    if (await holdsSchedules(sent, () => input.read()))
      throw mergeRefusedError(sent.name, 'it or its backup holds message schedules, which would fire again');
  const configs = { merged: sent, backup: backup.config, live: live.config };
  const limits = new MergeLimits(configs, Date.now() * 1e6, task.configOption);
  const cut = await findCutBatch(task, backup, live);
  const { filter, batchStart = cut?.firstSeq } = await withWholeBatches(
    task.filter,
    backup.archive.index.sections,
    (range) => backup.archive.readMessages(passCount, range),
  );
  const { layout, omitted } = await selectMessages({ ...task, filter }, backup, live, limits, cut);
  const { returning, history, shifts } = layout;
  const hasOutlivedBackup = Date.parse(task.created) * 1e6 <= opened.backup.endTime;
  const isFresh = (shifts.newer > 0 || !hasOutlivedBackup) && history.lastOlderSeq === 0;
  // A consumer that is missing from the same stream may have been deleted on purpose.
  const restoresMissing = task.isDeletedOriginal || task.isFresh || (isFresh && returning.count > 0);
  const inputs = { backup: backup.consumers, live: live.consumers };
  const { consumers, effects, backupOnly, uncertainConsumers } = await mergeConsumers(layout, sent, inputs, {
    restoresMissing,
    hasOutlivedBackup,
  });
  // No revision of a bucket may go back, even if newer values supersede all its keys.
  const mustPassBackup = task.isDeletedOriginal || task.isBucket;
  const isChanged = returning.count + backupOnly.restored.length > 0 || (mustPassBackup && shifts.newer > 0);
  const isRenumbered = isChanged && shifts.newer > 0 && history.firstNewerSeq <= live.lastSeq;
  // Other streams have gaps wherever consumers have finished.
  const gap = isChanged && (sent.retention ?? 'limits') === 'limits' && findGap(layout);
  const mirror = continuation && {
    ...buildMirrorReport(continuation, layout),
    ...(uncertainConsumers.length > 0 && { uncertainConsumers }),
  };
  const keys = task.isBucket ? await findSupersededKeys(layout) : undefined;
  const report: MergeReport = {
    unit: 'message',
    returned: returning.count,
    kept: live.archive.summary.messages,
    omitted,
    ...(keys && { supersededKeys: keys.length, supersededNames: keys.slice(0, 10) }),
    redelivered: effects.reduce((sum, { repeated }) => sum + repeated, 0),
    ...(batchStart !== undefined && { batchStart: String(batchStart) }),
    ...(gap && { gap }),
    ...(mirror && { mirror }),
    ...(isRenumbered && { renumbered: { messages: history.newerCount, by: shifts.newer } }),
    ...(isChanged && shifts.returning > 0 && { appendedAt: String(returning.first + shifts.returning) }),
  };
  const archived = consumers.filter(({ isOmitted }) => !isOmitted);
  return {
    original: toIndexedArchive(backup.archive),
    mirror: continuation && toIndexedArchive(continuation.mirror.archive),
    ...(isChanged &&
      !task.earlier && {
        basis: {
          ...(await hashLiveStream({ ...task, mirror: backup.tail && task.mirror }, live)),
          nextExpiry: limits.nextExpiry,
        },
      }),
    report,
    effects,
    backupOnly,
    ranges: returning.firstRanges,
    omittedConsumers: consumers.filter(({ isOmitted }) => isOmitted).map(toSnapshot),
    written: isChanged ? await writeMerged(task, layout, { backup, live }, archived, workerFile) : undefined,
  };
}

/** Returns the fields of an archive that can cross threads. */
function toIndexedArchive({ summary, identity, index, consumers }: OriginalArchive): IndexedArchive {
  return { summary, identity, index, consumers };
}

/** Returns the sequences after the backup whose messages neither a mirror nor the live stream has. */
function findGap({ backup, history, shifts }: MergeLayout): MergeReport['gap'] {
  const { after = backup.lastSeq, count = 0 } = backup.tail ?? {};
  const last = Math.max(history.firstNewerSeq - 1, backup.lastSeq);
  const messages = last - after - count;
  if (shifts.returning > 0 || messages === 0) return undefined;
  const isTailWhole = after + count === backup.lastSeq;
  return { first: String((isTailWhole ? backup.lastSeq : after) + 1), last: String(last), messages };
}

/** Opens both archives, and reports the passes over them as one phase. */
async function openInputs(
  task: MergeTask,
  emit: (progress: TransferProgress) => void,
  signal: AbortSignal,
  workerFile: string,
): Promise<Record<'backup' | 'live', OpenInput>> {
  const readSize = async ({ archivePath }: MergedArchive) => (await readFileIdentity(archivePath)).size;
  const total = (await readSize(task.backup)) + (await readSize(task.live));
  const done = { backup: 0, live: 0 };
  const open = async (side: 'backup' | 'live') => {
    const report = (progress: TransferProgress) => {
      done[side] = progress.bytes;
      const bytes = done.backup + done.live;
      emit({ stream: task.stream, phase: 'merge', bytes, total, archiveBytes: bytes, chunks: 0 });
    };
    return await prepareInput(task[side], await openOriginal(task[side], report, signal, workerFile), task.sent);
  };
  return { backup: await open('backup'), live: await open('live') };
}

/** Returns the backup's consumers whose acknowledgments finish a message of a queue. The backup of a work queue has no such message. */
function listFinishingConsumers(
  { retention = 'limits' }: StreamConfig,
  backup: OpenInput,
  live: OpenInput,
): InputConsumer[] {
  if (retention === 'limits' || backup.config.retention === 'workqueue') return [];
  const names = new Set(live.consumers.map(({ name }) => name));
  return backup.consumers.filter(({ name, config }) => names.has(name) || config.durable_name !== undefined);
}

/** Returns the sequences of the atomic batch that the backup ends inside, unless a mirror or the live stream continues it. */
async function findCutBatch(task: MergeTask, backup: OpenInput, live: OpenInput): Promise<SequenceBounds | undefined> {
  const { openBatch } = backup.archive.summary;
  const bounds = findOpenBatch(backup);
  if (openBatch === undefined || bounds === undefined) return undefined;
  if (task.isDeletedOriginal || task.filter.until !== undefined) return undefined;
  const next = await findMessage(live.read(backup.lastSeq + 1), ({ seq }) => seq > openBatch.seq);
  const place = next && readBatchPlace(next.headers);
  const isContinued = place?.id === openBatch.id && place.position > openBatch.position;
  return isContinued ? undefined : bounds;
}

/**
 * Decides which of the missing messages return, and counts the others by their reason.
 *
 * @param cut The result of {@link findCutBatch}.
 */
async function selectMessages(
  task: MergeTask,
  backup: OpenInput,
  live: OpenInput,
  limits: MergeLimits,
  cut: SequenceBounds | undefined,
): Promise<{ layout: MergeLayout; omitted: MergeReport['omitted'] }> {
  const isSelected = createMessageFilter(task.filter);
  const isFinished = createFinishedTest(listFinishingConsumers(task.sent, backup, live));
  const omitted = { filtered: 0, superseded: 0, expired: 0 };
  const mayReturn = (message: MessageRecord) => {
    if (cut && message.seq >= cut.firstSeq && message.seq <= cut.lastSeq) return false;
    if (!isSelected(message)) omitted.filtered++;
    else if (limits.hasExpired(message) || isFinished(message)) omitted.expired++;
    else return true;
    return false;
  };
  const missing = await layOutMerge(backup, live, mayReturn, task.nextSeq);
  if (missing.returning.count === 0) return { layout: missing, omitted };
  await limits.assertLiveMessagesLast(live);
  const liveCount = Math.min(live.archive.summary.messages, numberOf(task.live.state?.['messages']));
  const current = await limits.dropSuperseded(missing, liveCount, task.isBucket);
  const layout = await limits.dropDisplaced(current);
  omitted.superseded = missing.returning.count - current.returning.count;
  omitted.expired += current.returning.count - layout.returning.count;
  return { layout, omitted };
}

async function writeMerged(
  task: MergeTask,
  layout: MergeLayout,
  { backup, live }: Record<'backup' | 'live', OpenInput>,
  consumers: readonly InputConsumer[],
  workerFile: string,
): Promise<MergeTaskResult['written']> {
  const { sent, stream } = task;
  const { summary } = live.archive;
  // Only V1 keeps the creation time, and only V2 restores into memory. Clients recreate their ordered consumers.
  const lasting = consumers.filter(
    ({ config }) => config.mem_storage !== true || config.durable_name !== undefined || config['ack_policy'] !== 'none',
  );
  const usesMemory = sent.storage === 'memory' || lasting.some(({ config }) => config.mem_storage === true);
  const format = usesMemory ? summary.format : 'v1';
  const endsWithBackup = layout.shifts.returning > 0 || backup.endTime > live.endTime;
  const content: StreamContent = {
    config: { ...live.config, storage: sent.storage ?? 'file' },
    created: task.created,
    messages: (range) => layout.read(Number(range?.firstSeq ?? 0), Number(range?.lastSeq ?? Infinity)),
    reusableBlocks: listUnchangedBlocks(layout, backup.archive, live.archive),
    last: { ...(endsWithBackup ? backup : live).last, seq: BigInt(Math.max(layout.lastSeq, task.nextSeq - 1)) },
    consumers: lasting,
  };
  const encryption = temporaryEncryption(
    (await shouldEncryptCopy(task.backup)) || (await shouldEncryptCopy(task.live)),
  );
  const inputBytes = backup.archive.summary.uncompressedBytes + summary.uncompressedBytes;
  const isEmptied = summary.messages === 0 && layout.returning.count > 0;
  const lastSeq = BigInt(isEmptied ? layout.returning.last + layout.shifts.returning : layout.lastSeq);
  const lastKept =
    isEmptied && task.endsAtLastMessage
      ? await findLastKeptMessage([{ firstSeq: lastSeq, lastSeq }], content.messages)
      : undefined;
  const ended = endAtLastMessage(content, lastKept);
  const written = await writeStreamContent({ ...task, format, encryption, inputBytes }, ended, workerFile);
  const merged = written.copy.summary;
  const expected = layout.returning.count + summary.messages + (summary.uncounted ?? 0);
  if (merged.messages !== expected) {
    const text = `The merged archive of stream ${stream} has ${countOf(merged.messages, 'message')} instead of ${expected}.`;
    throw new BackupError('internal', `${text} Report this error.`);
  }
  // A verifier cannot rule out removed messages in a V1 archive without an index, but only live ones were written.
  merged.exact ||= summary.exact;
  return { ...written, endsInGap: ended.last.seq > lastSeq };
}

/** Returns the blocks whose messages are all in the result, with the same sequences. */
function listUnchangedBlocks(layout: MergeLayout, backup: OriginalArchive, live: OriginalArchive): ReusableBlock[] {
  const keepsSequences = ({ lastSeq }: ReusableBlock) => layout.toMergedSeq(Number(lastSeq)) === Number(lastSeq);
  const blocks = [...listReturningBlocks(layout, backup), ...live.reusableBlocks.filter(keepsSequences)];
  return blocks.sort((a, b) => Number(a.firstSeq - b.firstSeq));
}

function toSnapshot({ name, config, state: { delivered, ackFloor } }: InputConsumer): ConsumerSnapshot {
  return { name, config, position: { delivered, ackFloor, ackPending: 0, redelivered: 0 } };
}
