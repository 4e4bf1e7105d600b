import { isCancelled, messageOf } from '../../../errors';
import type { UnfinishedOperation } from '../../journal/findOperations';
import { describeOperation } from '../../journal/operationWarnings';
import { discardRestorePlan } from '../../restore/plan/restorePlan';
import type { OperationContext } from '../../run/operationContext';
import { planResolution, type ResolutionPlan, type ResolutionRequest } from './planResolution';
import { watchHeartbeats } from './resolveOperations';

export interface ResolutionPlans {
  /** At most one plan for each stream. */
  plans: ResolutionPlan[];
  /** One text for each operation that has no plan. */
  problems: string[];
}

/**
 * Plans the same resolution for the latest operation on each stream. Changes nothing.
 *
 * @param operations Operations of one context, oldest first.
 * @throws BackupError if no operation can be planned; `cancelled`.
 */
export async function planResolutions(
  request: Omit<ResolutionRequest, 'folder'>,
  operations: readonly UnfinishedOperation[],
  ctx: OperationContext,
): Promise<ResolutionPlans> {
  // A resolution changes the stream, which would outdate the plan for an earlier operation on it.
  const latest = new Map(operations.map((each) => [each.stream, each]));
  const problems = operations
    .filter((each) => latest.get(each.stream) !== each)
    .map((each) => `${describeOperation(each)} Resolve or dismiss it next.`);
  await watchHeartbeats(request, [...latest.values()], ctx);
  const plans: ResolutionPlan[] = [];
  const errors: unknown[] = [];
  for (const { stream, folder } of latest.values()) {
    try {
      plans.push(await planResolution({ ...request, folder }, ctx));
    } catch (error) {
      if (isCancelled(error)) {
        await discardResolutionPlans(plans);
        throw error;
      }
      errors.push(error);
      problems.push(`${stream}: ${messageOf(error)}`);
    }
  }
  if (plans.length === 0) throw errors[0];
  return { plans, problems };
}

/** Releases the backups and temporary files that plans hold. Never throws. */
export async function discardResolutionPlans(plans: readonly ResolutionPlan[]): Promise<void> {
  for (const { restore } of plans) if (restore?.plan !== undefined) await discardRestorePlan(restore.plan);
}
