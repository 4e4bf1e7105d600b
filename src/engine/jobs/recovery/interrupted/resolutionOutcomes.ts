import { messageOf } from '../../../errors';
import type { ResolutionPlan } from './planResolution';
import type { ResolutionResult } from './resolveOperation';

export type ResolutionOutcome = { stream: string } & ({ result: ResolutionResult } | { error: unknown });

export type StreamResolution = ResolutionResult & { stream: string };

/** Returns the streams that the user must confirm, because the plans delete them or some of their messages, or may disturb their restore. */
export function listStreamsToConfirm(plans: readonly ResolutionPlan[]): string[] {
  return plans.flatMap(({ deletesStream, limitReset, mayBeRunning, operation }) =>
    deletesStream || limitReset?.removesMessages || mayBeRunning ? operation.stream : [],
  );
}

/**
 * Returns a result for each stream. An error becomes a warning, because the user needs the result once the server has changed.
 *
 * @throws The first error, if every resolution has failed with one.
 */
export function toStreamResolutions(outcomes: readonly ResolutionOutcome[]): StreamResolution[] {
  if (outcomes.every((each) => 'error' in each)) throw outcomes[0]?.error;
  return outcomes.map((each) => ({
    stream: each.stream,
    ...('result' in each ? each.result : { isResolved: false, warnings: [messageOf(each.error)] }),
  }));
}

/** Joins the results that have restored a stream, so that they get one summary. */
export function joinRestores(results: readonly ResolutionResult[], seconds: number): ResolutionResult[] {
  const restores = results.filter(({ restore }) => restore !== undefined);
  if (restores.length < 2) return [...results];
  const joined = {
    isResolved: restores.every(({ isResolved }) => isResolved),
    restore: { streams: restores.flatMap(({ restore }) => restore?.streams ?? []), seconds },
    warnings: restores.flatMap(({ warnings = [] }) => warnings),
  };
  return [...results.filter(({ restore }) => restore === undefined), joined];
}
