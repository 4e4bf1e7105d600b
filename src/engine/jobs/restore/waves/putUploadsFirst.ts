import { originStreamNamesOf } from '../../../config/names/origins';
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

/** Moves the swaps of missing streams, and their followers, behind the plain uploads up to the next change of an existing stream. */
export function postponeMissingSwaps(streams: readonly PlannedStream[]): PlannedStream[] {
  const ordered: PlannedStream[] = [];
  const postponed = new Map<string, PlannedStream>();
  for (const planned of streams) {
    const isFollower = configsOf(planned).some((config) =>
      originStreamNamesOf(config).some((each) => postponed.has(each)),
    );
    const isInPlace = needsOwnOperation(planned) ? !canSwapLast(planned) : planned.action === 'update';
    if (isInPlace) {
      ordered.push(...postponed.values(), planned);
      postponed.clear();
    } else if (isFollower || needsOwnOperation(planned)) postponed.set(planned.name, planned);
    else ordered.push(planned);
  }
  return [...ordered, ...postponed.values()];
}
