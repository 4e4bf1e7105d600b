import { BackupError } from '../../errors';
import type { StreamRepair } from '../../results/recoveryResults';
import type { ReplaceRequest } from '../replace/replaceStream';
import { planRestoreFromSources } from '../restore/plan/planRestoreFromSources';
import { rejectPlannedStream, type PlannedStream, type RestorePlan } from '../restore/plan/restorePlan';
import { autoNextSequence } from '../restore/rewrite/nextSequence';
import type { OperationContext } from '../run/operationContext';

/** The server and the options of a repair. `nextSequence` is `auto` by default. */
export type RepairTarget = Pick<
  ReplaceRequest,
  'settings' | 'overrides' | 'nextSequence' | 'parallel' | 'safetyFolder'
>;

const existingModes = { restore: 'fail', replaceEmpty: 'replace-empty', merge: 'merge' } as const;

/**
 * Verifies the backups of a repair plan, and plans its actions as one restore.
 *
 * @throws BackupError as {@link planRestoreFromSources}
 */
export async function planRepairRestore(
  repairs: readonly StreamRepair[],
  { settings, overrides, nextSequence = autoNextSequence, parallel, safetyFolder }: RepairTarget,
  ctx: OperationContext,
): Promise<RestorePlan> {
  const sources = repairs.flatMap(({ name, action, backup }) =>
    action === 'none' || backup === undefined
      ? []
      : { name, source: backup.directory, existing: existingModes[action] },
  );
  const request = { settings, overrides, nextSequence, parallel, safetyFolder, sources, cleanUp: [] };
  const plan = await planRestoreFromSources(request, ctx);
  return { ...plan, streams: plan.streams.map(rejectRemoval) };
}

/**
 * Rejects the replace of an unused stream that will have messages by then, because it sources a stream of the same run.
 * A mirror is replaced, because it has only copies and fetches them again.
 */
function rejectRemoval(planned: PlannedStream): PlannedStream {
  const { name, action, emptyOriginal, upload } = planned;
  if (action !== 'replace' || emptyOriginal !== undefined || upload?.config.mirror !== undefined) return planned;
  const text = `Stream ${name} is not replaced, because it receives messages as soon as its sources are restored.`;
  return rejectPlannedStream(planned, new BackupError('streamNotEmpty', text));
}
