import { readFreeDiskBytes } from '../../disk/freeSpace';
import { BackupError } from '../../errors';
import type { StreamRestoreResult } from '../../results/runResults';
import { formatBytes } from '../../util/text/formatBytes';
import { planRestore } from '../restore/plan/planRestore';
import { discardRestorePlan, type RestorePlan, type RestoreRequest } from '../restore/plan/restorePlan';
import { uploadStreams } from '../restore/upload/uploadStreams';
import { withoutMessages } from '../run/operationContext';
import type { DrillRun } from './drillRequest';
import { drillOverrides, isolatePlan } from './isolatePlan';
import type { SelectedBackup } from './selectBackups';
import type { DrillServer } from './server/drillServer';

/** Verifies a backup and plans its restore into a drill's server. */
export async function planIsolatedRestore(
  backup: SelectedBackup,
  server: DrillServer,
  run: DrillRun,
): Promise<RestorePlan> {
  return isolatePlan(
    await planRestore({ ...buildRequest(backup, server, run), source: backup.opened }, withoutMessages(run)),
  );
}

/**
 * Runs a plan on a drill's server, and then discards the plan's temporary files.
 *
 * @throws BackupError `diskFull`, or an error that ends the whole restore.
 */
export async function runIsolatedRestore(
  backup: SelectedBackup,
  plan: RestorePlan,
  server: DrillServer,
  run: DrillRun,
): Promise<StreamRestoreResult[]> {
  try {
    await assertEnoughSpace(plan, server.folder);
    return (await uploadStreams(buildRequest(backup, server, run), plan, withoutMessages(run))).streams;
  } finally {
    await discardRestorePlan({ streams: plan.streams });
  }
}

function buildRequest(
  { source, streams }: SelectedBackup,
  { settings }: DrillServer,
  { parallel }: DrillRun,
): RestoreRequest {
  return {
    settings,
    source,
    streams: streams.map(({ name }) => name),
    parallel,
    existing: 'fail',
    overrides: drillOverrides,
    inactive: true,
    confirmedDeletions: [],
  };
}

/** @throws BackupError `diskFull` */
async function assertEnoughSpace({ streams }: RestorePlan, folder: string): Promise<void> {
  const summaries = streams.flatMap(({ upload }) =>
    upload?.config.storage === 'memory' ? [] : (upload?.summary ?? []),
  );
  const stored = summaries.reduce(
    (sum, { format, bytes, uncompressedBytes }) => sum + (format === 'v1' ? uncompressedBytes : bytes),
    0,
  );
  // A server may save an archive to disk before it unpacks it.
  const needed = stored + summaries.reduce((max, { archiveBytes }) => Math.max(max, archiveBytes), 0);
  const free = await readFreeDiskBytes(folder);
  if (needed <= free) return;
  const text =
    `Not enough disk space: the drill needs ${formatBytes(needed)}, but the temporary folder has only ` +
    `${formatBytes(free)} free. Drill fewer streams, or set TMPDIR to a folder on a larger disk.`;
  throw new BackupError('diskFull', text);
}
