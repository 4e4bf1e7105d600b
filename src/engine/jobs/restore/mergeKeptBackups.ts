import type { StreamInfo } from '../../model';
import { createSafetyMergeStep } from '../../nextStep';
import type { StreamRestoreResult } from '../../results/runResults';
import type { OperationContext } from '../run/operationContext';
import { omitStreamFromIdentity } from '../server/knownServer';
import { addMergeResult } from './addMergeResult';
import { buildSeriesRequest, combineSeriesReports, listSeriesSources } from './plan/merge/mergeSeries';
import { planRestore } from './plan/planRestore';
import { createFailedResult, type PlannedStream, type RestorePlan } from './plan/restorePlan';
import type { ReplaceRequest } from './replace/replaceStream';

/**
 * Repairs a stream from its restore point and from the safety backups of earlier merges, and returns one result for all.
 *
 * @param run Runs the plan of one stream.
 */
export async function mergeKeptBackups(
  request: ReplaceRequest,
  plan: RestorePlan,
  planned: PlannedStream,
  run: (plan: RestorePlan) => Promise<StreamRestoreResult>,
  ctx: OperationContext,
): Promise<StreamRestoreResult> {
  const single = { ...planned, keptBackups: undefined };
  const { name, merge } = single;
  const results = merge ? [] : [await run({ ...plan, streams: [single], isPart: true })];
  const pending = listSeriesSources(planned);
  let live: StreamInfo | undefined;
  while (pending[0] !== undefined && results.at(-1)?.error === undefined) {
    const result = await planRestore({ ...buildSeriesRequest(request, planned), source: pending[0] }, ctx)
      .then((next) => {
        if (results.length === 0) live = next.streams[0]?.merge?.live;
        return run({ ...next, server: omitStreamFromIdentity(plan.server, name), isPart: true });
      })
      .catch((thrown: unknown) => createFailedResult(single, thrown));
    results.push(result);
    if (result.error === undefined) pending.shift();
  }
  const total = results.reduce(addMergeResult);
  if (results.length === 1) return total;
  const reports = results.flatMap(({ merged }) => merged ?? []);
  // The restore has closed the loss, so a later repair only offers the remaining backups.
  const steps = merge ? [] : pending.map((source) => createSafetyMergeStep(name, source));
  const advice = [{ text: 'It was restored, but lacks messages that an earlier merge had kept.', steps }];
  return { ...total, merged: combineSeriesReports(planned, reports, live), ...(steps.length > 0 && { advice, steps }) };
}
