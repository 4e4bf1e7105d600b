import { inspectSource } from '../../../../backupSet/read/inspectSource';
import type { SourceStream } from '../../../../backupSet/read/source';
import type { TemporaryEntry } from '../../../../disk/temporary/temporaryFolder';
import { BackupError, isCancelled, messageOf } from '../../../../errors';
import type { SequenceRange, StreamInfo } from '../../../../model';
import { toStreamState } from '../../../../nats/api/replies';
import type { MergeTaskResult } from '../../../../transfer/threads/mergeTask';
import { appendRange } from '../../../../util/sequenceRanges';
import { joinNames } from '../../../../util/text/format';
import type { OperationContext } from '../../../run/operationContext';
import { hasNote, textOfWarning, type PlanNote, type PlanWarning } from '../../../run/planNotes';
import { openBackup } from '../../../source/openBackup';
import { archivePathOf, type PlannedStream } from '../restorePlan';
import { describeStreamMerge } from './describeMerge';
import { findBucket, type MergePlanning } from './mergePlanning';
import { buildSeriesRequest, combineSeriesReports, listSeriesSources } from './mergeSeries';
import { withPlanningBackup } from './withPlanningBackup';
import { writeMergedArchive } from './writeMergedArchive';

const maxListedRanges = 10;

const pause: PlanNote = {
  kind: 'pause',
  text: 'During that merge, publishers get errors, and messages that are published without JetStream are dropped.',
};

/** A stream before a merge of the series, and an archive of it. */
interface Stage {
  live: StreamInfo;
  snapshot: SourceStream;
}

/**
 * Adds the safety backups that a repair merges too, and the effects of all its merges. To count those, it runs the merges on
 * temporary archives, and changes nothing on the server.
 *
 * @throws BackupError `cancelled`. Any other error becomes a warning, because the merges before it still run.
 */
export async function planMergeSeries(
  single: PlannedStream,
  planning: MergePlanning,
  ctx: OperationContext,
): Promise<PlannedStream> {
  const { keptBackups = [] } = planning.request.repairs?.get(single.name) ?? {};
  if (keptBackups.length === 0 || single.action === 'refused') return single;
  const times = joinNames(keptBackups.map(({ startedAt }) => startedAt));
  const text =
    keptBackups.length === 1
      ? `The safety backup from ${times} is merged too, because it has messages that an earlier merge kept.`
      : `The safety backups from ${times} are merged too, because they have messages that earlier merges kept.`;
  const withWarnings = (warnings: PlanWarning[]): PlannedStream => ({
    ...single,
    keptBackups,
    warnings: [text, ...(hasNote(single, 'pause') ? [] : [pause]), ...warnings],
  });
  const planned = withWarnings(single.warnings);
  try {
    const results = await withFirstStage(planned, planning, ctx, (stage) => simulate(planned, stage, planning, ctx));
    if (results === undefined) return planned;
    const total = combineResults(planned, results);
    const own = planned.merge?.written?.result;
    const outdated = new Set((own ? describeStreamMerge(own) : []).map(textOfWarning));
    const others = single.warnings.filter((each) => !outdated.has(textOfWarning(each)));
    // The listed sequences are those of the merges, without a restore that precedes them.
    const returned = results.reduce((sum, { report }) => sum + report.returned, 0);
    const effects = describeStreamMerge({ ...total, report: { ...total.report, returned } });
    return { ...withWarnings([...effects, ...others]), seriesReport: total.report };
  } catch (thrown) {
    if (isCancelled(thrown)) throw thrown;
    return withWarnings([
      `The repair may stop before all messages have returned. ${messageOf(thrown)}`,
      ...single.warnings,
    ]);
  }
}

/** Runs `body` with the stream that the first merge finds. Returns undefined for a bucket that is merged in place. */
async function withFirstStage<T>(
  { name, merge, upload }: PlannedStream,
  { request: { settings } }: MergePlanning,
  ctx: OperationContext,
  body: (stage: Stage) => Promise<T>,
): Promise<T | undefined> {
  if (merge?.written) {
    const refuse = (cause: string) => new BackupError('notSupported', `Stream ${name} cannot be backed up. ${cause}`);
    return await withPlanningBackup({ settings, stream: name, refuse }, ctx, async (folder) =>
      body({ live: merge.live, snapshot: (await inspectSource(folder, ctx.signal)).streams[0]! }),
    );
  }
  if (upload === undefined || findBucket(upload.config) !== undefined) return undefined;
  const { config, source } = upload;
  const { folder, archiveBytes, state, missingConsumers } = source;
  return await body({
    live: { config, state: toStreamState(state), created: new Date().toISOString() },
    snapshot: { name, folder, archivePath: archivePathOf(upload), archiveBytes, config, state, missingConsumers },
  });
}

/** Merges each source with the archive that the previous merge has written. */
async function simulate(
  planned: PlannedStream,
  { live, snapshot }: Stage,
  planning: MergePlanning,
  ctx: OperationContext,
): Promise<MergeTaskResult[]> {
  const { name } = planned;
  const results: MergeTaskResult[] = [];
  const backups = listSeriesSources(planned).map((path) =>
    path === planning.backup.path ? planning.backup.fork() : openBackup(path),
  );
  let previous: TemporaryEntry | undefined;
  try {
    for (const backup of backups) {
      const request = { ...buildSeriesRequest(planning.request, planned), source: backup.path };
      const step = { ...planning, request, backup, snapshots: new Map([[name, snapshot]]) };
      const { result, file, config } = await backup.read(async () => {
        const source = (await backup.inspect([name], ctx.signal)).streams.find((each) => each.name === name);
        if (source === undefined) throw new BackupError('notABackup', `${backup.path} has no stream ${name}.`);
        return await writeMergedArchive(source, live, step, ctx);
      }, ctx.signal);
      results.push(result);
      if (result.written === undefined) continue;
      await previous?.remove();
      previous = file;
      const { state } = result.written;
      const { folder, archiveBytes } = snapshot;
      const missingConsumers = result.omittedConsumers;
      live = { ...live, state: toStreamState(state) };
      snapshot = { name, folder, archivePath: file.path, archiveBytes, config, state, missingConsumers };
    }
    return results;
  } finally {
    for (const backup of backups) {
      await backup.removeTemporaryFiles();
      if (backup.path !== planning.backup.path) backup.release();
    }
  }
}

function combineResults(planned: PlannedStream, results: readonly MergeTaskResult[]): MergeTaskResult {
  const reports = results.map(({ report }) => report);
  const byConsumer = Map.groupBy(
    results.flatMap(({ effects }) => effects),
    ({ name }) => name,
  );
  const ranges: SequenceRange[] = [];
  for (const [first, last] of (planned.merge ? results.toReversed() : results).flatMap((each) => each.ranges))
    appendRange(ranges, first, last);
  const restored = results.flatMap(({ backupOnly }) => backupOnly.restored);
  const absent = new Set(results.flatMap(({ backupOnly }) => backupOnly.absent));
  return {
    ...results.at(-1)!,
    report: combineSeriesReports(planned, reports, planned.merge?.live),
    ranges: ranges.slice(0, maxListedRanges),
    effects: [...byConsumer].map(([name, effects]) => ({
      name,
      owed: effects.reduce((sum, { owed }) => sum + owed, 0),
      repeated: effects.reduce((sum, { repeated }) => sum + repeated, 0),
      mayAcknowledgeLate: effects.some(({ mayAcknowledgeLate }) => mayAcknowledgeLate),
    })),
    backupOnly: { restored, absent: [...absent].filter((name) => !restored.includes(name)) },
  };
}
