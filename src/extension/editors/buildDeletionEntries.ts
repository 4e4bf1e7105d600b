import type { AppliedDeletion, PlannedChange, PlannedDeletion } from '../../engine';
import type { PlanPage } from '../services/documents/planPages';
import { t } from '../ui/l10n';
import type { PlanEntry, PlanSection } from './planEntries';

/** Returns the entries of a plan document for the streams and consumers that the plan deletes. */
export function buildDeletionEntries({ plan, result }: PlanPage): PlanEntry[] {
  return (plan.deletions ?? []).map(({ deletion }): PlanEntry => {
    const { stream, consumer, action, isFirst, deletes, warnings } = deletion;
    const outcome = result?.deleted?.find((each) => each.stream === stream && each.consumer === consumer);
    const plannedWarnings = [
      ...(action === 'refused' ? [t('It is kept, because another change is not applied.')] : []),
      ...(isFirst ? [t('It is deleted first, because another change needs its subjects or its capacity.')] : []),
      ...warnings,
    ];
    const change: PlannedChange = {
      ...(consumer === undefined ? { kind: 'stream', stream } : { kind: 'consumer', stream, consumer }),
      action: 'unchanged',
      judgedBy: 'rule',
      changes: [],
      ...(deletes && { deletes }),
      warnings: outcome?.warnings ?? plannedWarnings,
    };
    const error = outcome?.error && { error: outcome.error };
    return { part: classifyDeletion(deletion, outcome), change, deleted: outcome?.deleted, differences: [], ...error };
  });
}

function classifyDeletion({ action }: PlannedDeletion, outcome: AppliedDeletion | undefined): PlanSection {
  if (action === 'refused' || outcome?.isWithheld) return 'notSent';
  if (outcome === undefined) return action;
  return outcome.error === undefined ? 'deleted' : 'failed';
}
