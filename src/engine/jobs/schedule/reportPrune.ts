import type { PruneBackupsResult } from '../../results/runResults';
import { countOf } from '../../util/countOf';
import type { RunReport } from '../report/report';

/** Summarizes a prune, with one line for each set that it deleted or failed to delete. */
export function reportPrune({ sets }: PruneBackupsResult): RunReport {
  const attempted = sets.filter(({ outcome }) => outcome !== undefined);
  const details = attempted.map(({ directory, error }) => error?.message ?? `Deleted ${directory}.`);
  const failedCount = attempted.filter(({ outcome }) => outcome === 'failed').length;
  const deletedSummary = `Deleted ${attempted.length - failedCount} of ${countOf(sets.length, 'backup set')}.`;
  if (failedCount === 0) return { status: 'ok', details, summary: deletedSummary };
  return {
    status: 'incomplete',
    details,
    summary: `Could not delete ${countOf(failedCount, 'backup set')}. ${deletedSummary}`,
  };
}
