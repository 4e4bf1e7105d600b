import type { StreamRepair } from '../../../results/recoveryResults';
import { planRestoreFromSources } from '../../restore/plan/planRestoreFromSources';
import type { RestorePlan } from '../../restore/plan/restorePlan';
import type { ReplaceRequest } from '../../restore/replace/replaceStream';
import { autoNextSequence } from '../../restore/rewrite/nextSequence';
import type { OperationContext } from '../../run/operationContext';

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
  return await planRestoreFromSources(request, ctx);
}
