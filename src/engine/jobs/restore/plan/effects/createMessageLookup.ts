import { isCancelled } from '../../../../errors';
import type { MessagesTask } from '../../../../transfer/threads/transferTasks';
import type { WorkerPool } from '../../../../transfer/threads/workerPool';
import { parseTimeToNanoseconds } from '../../../../util/serverTime';
import { reportProgress, type OperationContext } from '../../../run/operationContext';
import { RunMeter } from '../../../run/runMeter';
import { buildVerifyTask } from '../../../sets/verify/archiveStatistics';
import type { OpenedBackup } from '../../../source/openBackup';
import type { PlannedUpload } from '../restorePlan';

/** Returns whether the backup of an upload has a message from exactly this time (RFC 3339). */
export type MessageLookup = (upload: PlannedUpload, time: string) => Promise<boolean>;

/** Returns a lookup for a backup that is in use. Each call reads a whole archive, so the calls run one at a time. */
export function createMessageLookup(backup: OpenedBackup, pool: WorkerPool, ctx: OperationContext): MessageLookup {
  const lookUp: MessageLookup = async ({ source }, time) => {
    const archive = buildVerifyTask((await backup.fetch([source], ctx)).toLocal(source));
    const task: MessagesTask = { kind: 'messages', stream: source.name, archive, query: { since: time, limit: 1 } };
    const meter = new RunMeter('verify', [[source.name, 0]]);
    const { page } = await pool.run(task, (progress) => reportProgress(ctx, meter.report(progress)), ctx.signal);
    return page.messages.some((each) => parseTimeToNanoseconds(each.time) === parseTimeToNanoseconds(time));
  };
  let previous = Promise.resolve(false);
  return (upload, time) => (previous = previous.then(() => lookUp(upload, time).catch(treatAsAbsent)));
}

/** A lookup only lowers an upper bound, so its failure must not fail the plan. */
function treatAsAbsent(error: unknown): false {
  if (isCancelled(error)) throw error;
  return false;
}
