import { encodeVarints } from '../../../archive/bytes/integers';
import { lastMessageOf } from '../../../archive/write/streamContent';
import { BackupError } from '../../../errors';
import { toStreamState } from '../../../nats/api/replies';
import { withWorkers } from '../../../transfer/threads/workerPool';
import { reportProgress, type OperationContext } from '../../run/operationContext';
import { RunMeter } from '../../run/runMeter';
import { statisticsOfArchive } from '../../sets/verify/archiveStatistics';
import { addedConsumersOf } from '../plan/addOmittedConsumers';
import type { PlannedStream, PlannedUpload, RestorePlan } from '../plan/restorePlan';
import { chooseLastSequence } from '../rewrite/nextSequence';
import { rewriteArchive } from '../rewrite/rewriteArchive';

/**
 * Returns a planned stream whose archive also skips the sequences that the existing stream has used since the plan was
 * created. A new archive replaces any temporary copy of `planned`, and belongs to the plan's backup.
 *
 * @throws BackupError `invalidOption` if the stream has passed an exact sequence, or an error of the rewrite.
 */
export async function continueSequences(
  { backups }: RestorePlan,
  planned: PlannedStream,
  liveLastSeq: bigint,
  ctx: OperationContext,
): Promise<PlannedStream> {
  if (planned.upload === undefined) return planned;
  const { download, ...upload } = planned.upload;
  const { source, summary, config, sha256, rewritten: earlier } = upload;
  const lastSeq = chooseLastSequence(planned.nextSequence, config, { backup: summary.lastSeq, live: liveLastSeq });
  if (lastSeq === summary.lastSeq) return planned;
  if (canRaiseDuringUpload(planned.upload, lastSeq)) {
    const expected = { ...planned.expected, lastSeq: String(lastSeq) };
    return { ...planned, expected, upload: withLaterEnd(planned.upload, lastSeq) };
  }
  const [backup] = backups;
  if (backup === undefined) throw new BackupError('internal', `The plan for stream ${planned.name} has no backup.`);
  const local = {
    ...source,
    isIncrement: false,
    archivePath: earlier?.path ?? download?.path ?? source.archivePath,
    sha256,
  };
  const meter = new RunMeter('verify', [[source.name, summary.archiveBytes]]);
  const archive = await withWorkers(ctx, 'rewrite', (pool) =>
    rewriteArchive(local, { lastSeq }, config, {
      backup,
      pool,
      signal: ctx.signal,
      onProgress: (progress) => reportProgress(ctx, meter.report(progress)),
    }),
  );
  await earlier?.remove();
  const { path, remove, copy, state } = archive;
  // The plan's summary has the configurations that the consumers get during the upload.
  const configs = new Map(summary.consumers.map((each) => [each.name, each.config]));
  const archived = copy.summary.consumers.map((each) => ({ ...each, config: configs.get(each.name) ?? each.config }));
  const consumers = [...archived, ...addedConsumersOf(upload)];
  // The plan's size includes the consumers that are added during the upload.
  const uncompressedBytes = Math.max(copy.summary.uncompressedBytes, summary.uncompressedBytes);
  const changes = { ...earlier?.changes, lastSeq };
  return {
    ...planned,
    expected: { ...statisticsOfArchive(copy.summary), consumers: planned.expected.consumers },
    upload: {
      ...upload,
      ...copy,
      laterEnd: undefined,
      source: { ...source, state },
      summary: { ...copy.summary, consumers, uncompressedBytes, exact: copy.summary.exact || summary.exact },
      rewritten: { ...archive, originalState: source.state, ...earlier, path, remove, copy, state, changes },
    },
  };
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
