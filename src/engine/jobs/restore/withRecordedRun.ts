import type { StreamObservation } from '../../catalog/judgement/records';
import { removeUnrecordedRuns } from '../journal/findOperations';
import { markInEarlierRuns, RecordedRun } from '../journal/recordedRun';
import { recordStreamChanges } from '../safety/createSafetyBackup';
import { listRunSteps } from './plan/listRunSteps';
import { isChanged, needsOwnOperation, type PlannedStream, type RestorePlan } from './plan/restorePlan';
import type { ReplaceRequest } from './replace/replaceStream';

/** Records the purpose of a run before its first change, so that an interruption loses none of it. Then runs `body`. */
export async function withRecordedRun<T>(
  { unrecordedLosses: losses, ...request }: ReplaceRequest,
  plan: RestorePlan,
  body: (request: ReplaceRequest) => Promise<T>,
): Promise<T> {
  const { safetyFolder, settings } = request;
  const changed = plan.streams.filter(isChanged);
  // The merges of one stream's safety backups are a part of their run.
  if (request.run !== undefined || settings.readOnly === true) return await body(request);
  // Applications can hide a loss by passing the reused sequences.
  const repaired = new Set([...changed, ...plan.streams.filter(needsOwnOperation)].map(({ name }) => name));
  const isRepaired = ({ stream }: { stream: string }) => repaired.has(stream);
  const { observations = [], findings = [] } = losses ?? {};
  // The streams that an interrupted run has restored would make the others look deleted on purpose.
  const time = Date.now();
  const awaited = changed
    .filter(({ action, renamedFrom }) => action === 'restore' && renamedFrom === undefined && !request.followsDeletion)
    .map(({ name: stream }): StreamObservation => ({ stream, time, isConfirmed: false, isAwaited: true }));
  await recordStreamChanges(
    request,
    plan,
    [...observations.filter(isRepaired), ...awaited],
    findings.filter(isRepaired),
  );
  await removeUnrecordedRuns(safetyFolder);
  await markInEarlierRuns(
    safetyFolder,
    settings.context,
    changed.map(({ name }) => name),
  );
  const needsFile = changed.length > 1 && changed.some(hasOperationRecord);
  const run = needsFile ? await RecordedRun.begin(safetyFolder, settings.context, listRunSteps(plan)) : undefined;
  try {
    return await body({ ...request, run });
  } finally {
    await run?.end();
  }
}

/** Returns whether an interruption of a stream's restore leaves an operation to resolve. */
export function hasOperationRecord({ action, merge, isClosed, isRepair }: PlannedStream): boolean {
  if (action === 'merge') return merge?.entries === undefined;
  return action === 'replace' || (isClosed === true && isRepair === true);
}
