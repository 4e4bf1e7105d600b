import { createSafetyMergeStep } from '../../nextStep';
import type { StreamRestoreResult } from '../../results/runResults';
import type { OperationContext } from '../run/operationContext';
import { omitStreamFromIdentity } from '../server/knownServer';
import { addMergeResult } from './addMergeResult';
import { planRestore } from './plan/planRestore';
import { createFailedResult, type PlannedStream, type RestorePlan } from './plan/restorePlan';
import type { ReplaceRequest } from './replace/replaceStream';

/**
 * Repairs a stream from its restore point and from the safety backups of earlier merges. A merge puts a backup before newer
 * messages and behind older ones. A used stream therefore gets the newest backup first, and any other gets the oldest first.
 *
 * @param run Runs the plan of one stream.
 */
export async function mergeKeptBackups(
  { settings, parallel }: ReplaceRequest,
  plan: RestorePlan,
  { keptBackups = [], ...planned }: PlannedStream,
  run: (plan: RestorePlan) => Promise<StreamRestoreResult>,
  ctx: OperationContext,
): Promise<StreamRestoreResult> {
  const { name, merge } = planned;
  const results = merge ? [] : [await run({ ...plan, streams: [planned], backups: [] })];
  const { overrides = {}, nextSequence, repairs, source: base } = merge?.options ?? {};
  const request = {
    settings,
    parallel,
    overrides,
    streams: [name],
    existing: 'merge' as const,
    confirmedDeletions: [],
    nextSequence: typeof nextSequence === 'object' ? { ...nextSequence, isExact: false } : nextSequence,
    repairs: new Map([[name, { ...repairs?.get(name), keptBackups: [] }]]),
  };
  const pending = base ? [...keptBackups.toReversed(), base.path] : [...keptBackups];
  while (pending[0] !== undefined && results.at(-1)?.error === undefined) {
    const result = await planRestore({ ...request, source: pending[0] }, ctx)
      .then((next) => run({ ...next, server: omitStreamFromIdentity(plan.server, name) }))
      .catch((thrown: unknown) => createFailedResult(planned, thrown));
    results.push(result);
    if (result.error === undefined) pending.shift();
  }
  const total = results.reduce(addMergeResult);
  const returned = results.reduce(
    (sum, { merged, outcome, expected }) =>
      sum + (merged?.returned ?? (outcome === 'restored' ? expected.messages : 0)),
    0,
  );
  const merged = total.merged && { ...total.merged, returned, kept: results[0]?.merged?.kept ?? 0 };
  // The restore has closed the loss, so a later repair only offers the remaining backups.
  const steps = merge || results.length === 1 ? [] : pending.map((source) => createSafetyMergeStep(name, source));
  const advice = [{ text: 'It was restored, but lacks messages that an earlier merge had kept.', steps }];
  return { ...total, ...(merged && { merged }), ...(steps.length > 0 && { advice, steps }) };
}
