import { contextFolderIn } from '../../../backupSet/layout/names';
import { readRecordedSteps, recordSteps } from '../../../catalog/logs/runbookLog';
import type { RecoveryReport } from '../../../results/recoveryResults';
import type { RecordLocations } from '../risks/trackLostConsumers';
import { buildRunbook, type Runbook } from './runbook';

/**
 * Builds a runbook that continues the one in progress, even if another window or run has shown that. The steps are recorded
 * from the loss of a server until the recovery is complete. A location that fails only costs the numbers and the done steps.
 *
 * @param before The caller's previous runbook. Default: the recorded one.
 */
export async function followRunbook(
  report: RecoveryReport,
  { context, locations: [location] }: RecordLocations,
  before?: Runbook,
): Promise<Runbook> {
  if (location === undefined || !report.clustered) return await buildRunbook(report, before);
  const folder = contextFolderIn(location, context);
  const previous = before ?? (await readRecordedRunbook(folder));
  const runbook = await buildRunbook(report, previous);
  const [earlier, current] = [previous, runbook].map((each) => {
    const { steps = [], isRecovering = false } = each?.memory ?? {};
    return isRecovering && steps.some(({ kind }) => kind === 'startServers') ? steps : [];
  });
  if (JSON.stringify(earlier) !== JSON.stringify(current))
    await recordSteps(folder, current ?? []).catch(() => undefined);
  return runbook;
}

async function readRecordedRunbook(contextFolder: string): Promise<Pick<Runbook, 'memory'>> {
  const steps = await readRecordedSteps(contextFolder).catch(() => []);
  return { memory: { steps, isRecovering: steps.length > 0, streams: [], restored: [] } };
}
