import { BackupError } from '../../errors';
import { withWorkers } from '../../transfer/threads/workerPool';
import { addedConsumersOf } from '../restore/plan/addOmittedConsumers';
import type { PlannedStream, RestorePlan } from '../restore/plan/restorePlan';
import { chooseLastSequence } from '../restore/rewrite/nextSequence';
import { rewriteArchive } from '../restore/rewrite/rewriteArchive';
import { reportProgress, type OperationContext } from '../run/operationContext';
import { RunMeter } from '../run/runMeter';
import { statisticsOfArchive } from '../verify/archiveStatistics';

/**
 * Returns a planned stream whose archive also skips the sequences that the existing stream has used since the plan was
 * created. The new archive replaces any temporary copy of `planned`, and belongs to the plan's backup.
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
      source: { ...source, state },
      summary: { ...copy.summary, consumers, uncompressedBytes, exact: copy.summary.exact || summary.exact },
      rewritten: { ...archive, originalState: source.state, ...earlier, path, remove, copy, state, changes },
    },
  };
}
