/** A merge or a rollback uploads the live configuration, including the limits that an interrupted upload had relaxed. */
import { listTemporaryValues } from '../../../config/fields/marks';
import { describeTemporaryValues, type TemporaryValue } from '../../../config/fields/temporaryValue';
import type { NextStep } from '../../../nextStep';
import type { StreamRestoreResult } from '../../../results/runResults';
import type { PlannedUpload } from '../plan/restorePlan';

/** Returns the marked or recorded values that an upload still has. A value that the user has chosen for this upload is not one of them. */
export function listInheritedValues(
  { source, config }: PlannedUpload,
  recorded: readonly TemporaryValue[] = [],
): TemporaryValue[] {
  const marked = listTemporaryValues(config);
  if (marked.length > 0) return marked;
  return recorded.filter(({ field, relaxed }) => source.config[field] === relaxed && config[field] === relaxed);
}

/** Adds the step that sets the inherited values back. `location` is the folder with their record. */
export function withResetAdvice(
  result: StreamRestoreResult,
  inherited: readonly TemporaryValue[],
  location: string | undefined,
): StreamRestoreResult {
  const text = `It still has ${describeTemporaryValues(inherited)}, until you finish its interrupted restore.`;
  const step: NextStep = {
    kind: 'resolve',
    stream: result.restoredAs,
    resolution: 'finish',
    ...(location && { location }),
  };
  return { ...result, advice: [...(result.advice ?? []), { text, steps: [step] }] };
}
