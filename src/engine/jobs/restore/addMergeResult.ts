import type { StreamRestoreResult } from '../../results/runResults';

/**
 * Returns the result of two merges into one stream, with the problems of both. The later merge cannot detect what the
 * earlier one lost, because it starts from the stream as it finds it.
 */
export function addMergeResult(earlier: StreamRestoreResult, later: StreamRestoreResult): StreamRestoreResult {
  const both = [earlier, later];
  const main = later.outcome === 'skipped' ? earlier : later;
  const { compared, notComparedBecause } =
    both.find((each) => each.compared === 'differs') ??
    both.find((each) => each.outcome === 'restored' && each.compared === 'notCompared') ??
    main;
  const warnings = [...new Set(both.flatMap((each) => each.warnings ?? []))];
  const nextSteps = [...new Set(both.flatMap((each) => each.nextSteps ?? []))];
  const steps = both.flatMap((each) => each.steps ?? []);
  const advice = both.flatMap((each) => each.advice ?? []);
  return {
    ...main,
    compared,
    ...(notComparedBecause !== undefined && { notComparedBecause }),
    differences: both.flatMap((each) => each.differences),
    explained: both.flatMap((each) => each.explained),
    ...(warnings.length > 0 && { warnings }),
    ...(nextSteps.length > 0 && { nextSteps }),
    ...(advice.length > 0 && { advice }),
    ...(steps.length > 0 && { steps }),
  };
}
