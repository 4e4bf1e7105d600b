import { originStreamNamesOf } from '../../../config/names/origins';
import { subjectsOverlap } from '../../../config/names/subjects';
import { republishSubjectOf } from '../../../config/verdict/server/publishedCommands';
import type { StreamConfig } from '../../../model';
import type { OperationContext } from '../../run/operationContext';
import { withApi, type ServerTarget } from '../../server/withApi';
import { isChanged, needsOwnOperation, type PlannedStream } from '../plan/restorePlan';
import { isSpaceTight } from '../plan/space/uploadSpace';
import { hasRoomInAccount } from './hasRoomForWave';
import { canSwapLast, configsOf } from './selectWave';

/**
 * Returns the streams in the order in which they run. Plain uploads take little time, so they go before the missing streams that
 * wait for their replicas, which can then all wait together. If room is scarce, the order stays the one that the plan has checked.
 */
export async function putUploadsFirst(
  target: ServerTarget,
  streams: readonly PlannedStream[],
  { signal, emit }: OperationContext,
): Promise<PlannedStream[]> {
  const reordered = postponeMissingSwaps(streams);
  if (reordered.every((planned, index) => planned === streams[index])) return reordered;
  const changed = streams.filter(isChanged);
  const hasRoom = await withApi(
    target,
    signal,
    async (api) => (await hasRoomInAccount(api, changed)) && !(await isSpaceTight(api, changed, emit)),
    // The first stream waits for a server, or reports the error.
  ).catch(() => false);
  return hasRoom ? reordered : [...streams];
}

/** Moves the swaps of missing streams, and the streams that depend on them, behind the plain uploads up to the next change of an existing stream. */
export function postponeMissingSwaps(streams: readonly PlannedStream[]): PlannedStream[] {
  const ordered: PlannedStream[] = [];
  const postponed = new Map<string, PlannedStream>();
  for (const planned of streams) {
    const isDependent = postponed.size > 0 && configsOf(planned).some((config) => mustFollow(config, postponed));
    const isInPlace = needsOwnOperation(planned) ? !canSwapLast(planned) : planned.action === 'update';
    if (isInPlace) {
      ordered.push(...postponed.values(), planned);
      postponed.clear();
    } else if (isDependent || needsOwnOperation(planned)) postponed.set(planned.name, planned);
    else ordered.push(planned);
  }
  return [...ordered, ...postponed.values()];
}

/** Returns whether a stream copies a postponed one, republishes into it, or would take the subject of its fence. */
function mustFollow(config: StreamConfig, postponed: ReadonlyMap<string, PlannedStream>): boolean {
  // The subjects of a fence and of a closed stream have one token.
  if (config.subjects?.includes('*') || originStreamNamesOf(config).some((each) => postponed.has(each))) return true;
  const destination = republishSubjectOf(config);
  if (destination === undefined) return false;
  return [...postponed.values()].some(({ upload }) =>
    upload?.config.subjects?.some((each) => subjectsOverlap(each, destination)),
  );
}
