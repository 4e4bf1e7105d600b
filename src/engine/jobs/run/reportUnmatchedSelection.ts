import type { Emit } from '../../progress';
import {
  describeUnmatchedExclusions,
  describeUnmatchedPatterns,
  isStreamSelected,
  type StreamSelection,
} from '../../util/streamSelection';

/**
 * Warns of each pattern that selects no stream, and of each exclusion that omits none.
 *
 * @param available Names of all streams, including those that are not selected.
 */
export function reportUnmatchedSelection(selection: StreamSelection, available: readonly string[], emit: Emit): void {
  const selected = available.filter((name) => isStreamSelected(name, selection));
  const exclusions = describeUnmatchedExclusions(selection, available);
  for (const text of [...describeUnmatchedPatterns(selection, selected), ...exclusions])
    emit({ kind: 'message', level: 'warning', text, affectsResult: true });
}
