import { JetStreamApi } from '../../nats/api/jetstreamApi';
import { connectServer } from '../../nats/connection/connect';
import type { RunProgress } from '../../progress';
import type { StreamRestoreResult } from '../../results/runResults';
import { withWorkers } from '../../transfer/threads/workerPool';
import { inParallel } from '../../util/async/inParallel';
import type { RestorePlan } from '../restore/plan/restorePlan';
import { RunMeter } from '../run/runMeter';
import type { LocalArchives } from '../source/fetchArchives';
import { checkStream } from './checkStream';
import type { DrillRun } from './drillRequest';
import type { DrillServer } from './server/drillServer';
import type { StreamFindings } from './streamResult';

/** Checks the restored streams concurrently, and reports the progress of their comparison. */
export async function checkStreams(
  plan: RestorePlan,
  restored: readonly StreamRestoreResult[],
  { server, archives }: { server: DrillServer; archives: LocalArchives },
  ctx: DrillRun,
): Promise<StreamFindings[]> {
  const { parallel, emit, signal } = ctx;
  const uploads = new Map(plan.streams.map(({ name, upload }) => [name, upload]));
  const meter = new RunMeter(
    'compare',
    [...uploads].map(([name, upload]) => [name, upload?.source.archiveBytes ?? 0]),
  );
  const report = (progress: RunProgress) => emit({ kind: 'progress', progress });
  const connection = await connectServer(server.settings, { purpose: 'transfer', signal });
  try {
    const api = await JetStreamApi.open(connection);
    return await withWorkers(ctx, 'drill', (pool) =>
      inParallel(restored, parallel, async (result) => {
        const findings = await checkStream(api, server, uploads.get(result.name), result, async (task) => {
          const local = { ...task, archive: archives.toLocal(task.archive) };
          // The worker indexes the archive first, which would make the progress restart.
          return await pool.run(local, (each) => void (each.phase === 'compare' && report(meter.report(each))), signal);
        });
        report(meter.end(result.name));
        return findings;
      }),
    );
  } finally {
    await connection.close();
  }
}
