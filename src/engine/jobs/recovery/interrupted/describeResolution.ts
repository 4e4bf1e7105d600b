import { textOfWarning } from '../../run/planNotes';
import { describeOperation } from '../../journal/operationWarnings';
import { describeRestorePlan } from '../../restore/assessRestore';
import { describeKnownServer } from '../../server/knownServer';
import type { ResolutionPlan } from './planResolution';

/** Returns the lines of a resolution's plan. */
export function describeResolution(
  { operation, original, restore, limitReset, deletesStream, merges, verified, warnings }: ResolutionPlan,
  addresses: string[],
): string[] {
  // The server and the account must be those of the record, but their address may have changed.
  const server = { ...operation.server, addresses, isUnlisted: true as const };
  const shown = restore?.plan?.streams.flatMap((stream) => stream.warnings.map(textOfWarning)) ?? [];
  return [
    describeOperation(operation),
    ...(restore?.plan === undefined ? [`Plan for ${operation.context} (${describeKnownServer(server)}):`] : []),
    ...(original?.isPaused ? [`  give ${operation.stream} its own subjects again`] : []),
    ...(verified ? [`  open ${operation.stream}, which has been restored and verified`] : []),
    ...(merges ? [`  merge the missing messages into ${operation.stream}`] : []),
    ...(limitReset?.limits ?? []).map(({ field, planned }) => `  set ${field} of ${operation.stream} to ${planned}`),
    ...(restore?.plan === undefined ? [] : describeRestorePlan(restore.plan)),
    ...(deletesStream && restore?.plan === undefined && !merges
      ? [`  delete the existing stream ${operation.stream}`]
      : []),
    ...(restore !== undefined && restore.plan === undefined
      ? [`  restore ${operation.stream} from ${restore.request.source}`]
      : []),
    ...warnings
      .map(textOfWarning)
      .filter((warning) => !shown.includes(warning))
      .map((warning) => `    ${warning}`),
  ];
}
