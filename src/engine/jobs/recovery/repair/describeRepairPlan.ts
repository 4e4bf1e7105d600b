import type { RepairResult } from '../../../results/repairResults';
import { describeRestorePlan } from '../../restore/assessRestore';
import type { RestorePlan } from '../../restore/plan/restorePlan';
import { describeLeftOut } from './assessRepair';

/** Returns the lines of a repair plan: each action with its reason and effects, then the omissions and the cautions. */
export function describeRepairPlan(
  { plan, gaps }: Pick<RepairResult, 'plan' | 'gaps'>,
  restorePlan: RestorePlan,
): string[] {
  const acted = plan.filter(({ action }) => action !== 'none');
  const reasons = new Map(
    acted.map(({ name, why, cautions, offers }) => {
      const own = [...cautions.filter(({ kind }) => kind !== 'copyStore'), ...offers];
      return [name, [why, ...own.map(({ text }) => text)]];
    }),
  );
  const streams = restorePlan.streams.map((planned) => ({
    ...planned,
    warnings: [...(reasons.get(planned.name) ?? []), ...planned.warnings],
  }));
  const copyStore = acted.flatMap(({ cautions }) => cautions).find(({ kind }) => kind === 'copyStore');
  return [
    ...describeRestorePlan({ ...restorePlan, streams }),
    ...describeLeftOut(plan.filter(({ action }) => action === 'none')),
    ...gaps,
    ...(copyStore === undefined ? [] : [copyStore.text]),
  ];
}
