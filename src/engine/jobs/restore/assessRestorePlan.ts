import type { NextStep } from '../../nextStep';
import { listNamesToConfirm } from '../configuration/plan/confirmations';
import type { RunStatus } from '../run/exitCodes';
import { describeRestorePlan, statusOfRestorePlan, stepsOfRestorePlan } from './assessRestore';
import { needsConfirmation, type RestorePlan } from './plan/restorePlan';
import type { AnnotatedPlan } from './planSelectedStreams';

interface PlanAssessment {
  /** The status that the restore would have if every planned change succeeded. */
  status: RunStatus;
  lines: string[];
  /** The steps that the warnings and the errors of the plan advise. */
  advice: NextStep[];
  /** The streams whose names the user must confirm. */
  destroyed: string[];
}

/** Assesses a restore plan before the user approves it. */
export function assessRestorePlan({ plan, notes, gaps }: AnnotatedPlan): PlanAssessment {
  const status = statusOfRestorePlan(plan);
  return {
    status: status === 'ok' && gaps.length > 0 ? 'incomplete' : status,
    lines: [...describeRestorePlan(plan), ...notes, ...gaps],
    advice: stepsOfRestorePlan(plan),
    destroyed: listDestroyedStreams(plan),
  };
}

/** Returns the names of the streams whose replacement or update needs a confirmation. */
function listDestroyedStreams({ streams, configuration }: RestorePlan): string[] {
  const replaced = streams.filter(needsConfirmation).map(({ name }) => name);
  return [...new Set([...replaced, ...(configuration ? listNamesToConfirm(configuration) : [])])];
}
