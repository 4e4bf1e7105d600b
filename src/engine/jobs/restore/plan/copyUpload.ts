import { encodeVarints } from '../../../archive/bytes/integers';
import { lastMessageOf } from '../../../archive/write/streamContent';
import { configuredStartSequence } from '../../../config/fields/consumerSettings';
import { BackupError } from '../../../errors';
import { toStreamState } from '../../../nats/api/replies';
import type { ArchiveChanges } from '../../../transfer/threads/rewriteTask';
import type { ConvertedContent } from '../../../transfer/threads/transferTasks';
import { withWorkers } from '../../../transfer/threads/workerPool';
import { reportProgress, type OperationContext } from '../../run/operationContext';
import { RunMeter } from '../../run/runMeter';
import { statisticsOfArchive } from '../../sets/verify/archiveStatistics';
import { estimateGapBytes } from '../checks/storedBytes';
import { rewriteArchive, type RewrittenArchive } from '../rewrite/rewriteArchive';
import { addedConsumersOf } from './addOmittedConsumers';
import { withConditions } from './chooseUploadMethod';
import { describeConversion } from './effects/describeUploadLoss';
import { archivePathOf, type PlannedStream, type PlannedUpload, type RestorePlan } from './restorePlan';

export type UploadedStream = PlannedStream & { upload: PlannedUpload };

/** Growth on the server's disk that is acceptable for a stream of any size. */
const minorGapBytes = 16 * 1024 * 1024;

/** Returns whether a V1 copy would fit with the stream's own `max_bytes`, and restore the same stream as its V2 archive. */
export function hasEquivalentV1({ upload, v1Variants }: UploadedStream): boolean {
  const isSparse = estimateGapBytes(upload.summary) > Math.max(minorGapBytes, upload.summary.bytes);
  return !isSparse && v1Variants?.[0]?.limits.length === 0 && describeConversion(upload).length === 0;
}

/** Returns whether a V2 upload takes less time as V1, and ends the same. */
export function isFasterAsV1(planned: UploadedStream): boolean {
  const { convertible, conditions, config, summary } = planned.upload;
  // A server that loads files moves a consumer with a later start to the end, and writes a marker for each subject that has expired.
  const hasLaterStart = summary.consumers.some((each) => configuredStartSequence(each.config) > summary.lastSeq + 1n);
  const addsMarkers = summary.expiring !== undefined && Number(config['subject_delete_marker_ttl']) > 0;
  if (convertible === undefined || conditions?.isUpdateDenied || hasLaterStart || addsMarkers) return false;
  // An encrypted store loses the time of an end marker, and may then find no message by its time.
  const needsEndMarker = convertible.index.sections.at(-1)?.lastSeq !== summary.lastSeq;
  // A client can also declare an ephemeral consumer by its name, which fails if its storage has changed.
  return !needsEndMarker && !summary.consumers.some((each) => each.config.mem_storage) && hasEquivalentV1(planned);
}

/** Returns the changes that turn a V2 upload into V1. Without `keptCreated`, they give the stream a new identity, as V2 does. */
export function buildV1Changes({ summary: { lastSeq }, keptCreated }: PlannedUpload): ArchiveChanges {
  return { format: 'v1', lastSeq, ...(keptCreated === undefined ? { isNewStream: true } : { created: keptCreated }) };
}

/** Returns the stream with an upload that is converted to V1 while it is sent. Its summary is a prediction until {@link withContent}. */
export function withConversion(planned: UploadedStream): UploadedStream {
  const { upload } = planned;
  const { source, summary, convertible: verified, addedConsumers = [] } = upload;
  const omittedConsumers = source.missingConsumers.map(({ name }) => name);
  const task = {
    config: source.config,
    state: source.state,
    changes: buildV1Changes(upload),
    omittedConsumers,
    verified,
  };
  const consumers = summary.consumers.filter(({ name }) => !addedConsumers.includes(name));
  const uncompressedBytes = summary.bytes + estimateGapBytes(summary);
  const predicted = { ...summary, format: 'v1' as const, consumers, uncompressedBytes };
  delete predicted.firstExpiryTime;
  delete predicted.lastMessageIdTime;
  const converting = { ...planned, upload: { ...upload, conversion: { task, original: summary } } };
  return withContent(converting, { summary: predicted, state: source.state });
}

/**
 * Writes a changed copy of the archive that a plan would upload. The copy belongs to the plan's backup.
 *
 * @throws BackupError An error of the rewrite.
 */
export async function copyUpload(
  { backups: [backup] }: RestorePlan,
  upload: PlannedUpload,
  changes: ArchiveChanges,
  ctx: OperationContext,
): Promise<RewrittenArchive> {
  const { source, summary, config, sha256 } = upload;
  if (backup === undefined) throw new BackupError('internal', `The plan for stream ${config.name} has no backup.`);
  const local = { ...source, isIncrement: false, archivePath: archivePathOf(upload), sha256 };
  const meter = new RunMeter('verify', [[source.name, summary.archiveBytes]]);
  return await withWorkers(ctx, 'rewrite', (pool) =>
    rewriteArchive(local, changes, config, {
      backup,
      pool,
      signal: ctx.signal,
      onProgress: (progress) => reportProgress(ctx, meter.report(progress)),
    }),
  );
}

/** Returns the stream with a copy from {@link copyUpload} in place of its archive. */
export function withCopy(planned: UploadedStream, archive: RewrittenArchive): UploadedStream {
  const { path, remove, copy, state } = archive;
  const { source, rewritten: earlier } = planned.upload;
  const { upload, ...copied } = withContent(planned, { summary: copy.summary, state });
  delete upload.download;
  const changes = { ...earlier?.changes, ...archive.changes };
  const rewritten = { ...archive, originalState: source.state, ...earlier, path, remove, copy, state, changes };
  const { sha256, identity, convertible } = copy;
  return { ...copied, upload: { ...upload, sha256, identity, convertible, rewritten } };
}

/** Returns the stream with the content of a copy or a conversion of its archive. */
export function withContent(planned: UploadedStream, { summary: changed, state }: ConvertedContent): UploadedStream {
  const { upload } = planned;
  const { source, summary } = upload;
  // The plan's summary has the configurations that the consumers get during the upload.
  const configs = new Map(summary.consumers.map((each) => [each.name, each.config]));
  const archived = changed.consumers.map((each) => ({ ...each, config: configs.get(each.name) ?? each.config }));
  const consumers = [...archived, ...addedConsumersOf(upload)].map((each) =>
    changed.format === 'v1' && each.config.mem_storage === true
      ? { ...each, config: { ...each.config, mem_storage: false } }
      : each,
  );
  // The plan's size includes the consumers that are added during the upload.
  const uncompressedBytes = Math.max(changed.uncompressedBytes, summary.uncompressedBytes);
  // `listV1Variants` allows the conversion of an interest stream only because of the temporary retention.
  const conditions = changed.format === summary.format ? {} : { isUpdateDenied: false };
  const copied = {
    ...upload,
    laterEnd: undefined,
    source: { ...source, state },
    summary: { ...changed, consumers, uncompressedBytes, exact: changed.exact || summary.exact },
  };
  return {
    ...planned,
    expected: { ...statisticsOfArchive(changed), consumers: planned.expected.consumers },
    upload: withConditions(copied, conditions),
  };
}

/** Returns the stream with `lastSeq` as its last sequence, or undefined if that needs another copy of its archive. */
export function raiseEndDuringUpload(planned: UploadedStream, lastSeq: bigint): UploadedStream | undefined {
  const { upload, expected } = planned;
  if (lastSeq === upload.summary.lastSeq) return planned;
  if (!canRaiseDuringUpload(upload, lastSeq)) return undefined;
  return { ...planned, expected: { ...expected, lastSeq: String(lastSeq) }, upload: withLaterEnd(upload, lastSeq) };
}

/**
 * Returns whether the archive can stay as it is, which matters if publishers are waiting. A server's own archive cannot,
 * because its index and its consumers depend on its end. An empty one gets another first sequence too.
 */
function canRaiseDuringUpload({ rewritten, summary }: PlannedUpload, lastSeq: bigint): boolean {
  if (rewritten === undefined || summary.messages === 0) return false;
  if (summary.format === 'v2') return true;
  // The marker's index is overwritten, so the two sequences in it must keep their size.
  const sizeOf = (seq: bigint) => encodeVarints([seq, seq + 1n]).length;
  return summary.endMarker !== undefined && sizeOf(lastSeq) === sizeOf(summary.lastSeq);
}

function withLaterEnd(upload: PlannedUpload, lastSeq: bigint): PlannedUpload {
  const { source, summary } = upload;
  const { firstSeq, messages, endMarker: marker } = summary;
  const stateChanges = { last_seq: lastSeq, num_deleted: lastSeq - firstSeq + 1n - BigInt(messages) };
  const state = { ...source.state, ...stateChanges };
  const laterEnd = { ...lastMessageOf(toStreamState(state)), marker, stateChanges };
  return { ...upload, source: { ...source, state }, summary: { ...summary, lastSeq }, laterEnd };
}
