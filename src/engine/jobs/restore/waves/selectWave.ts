import { originStreamNamesOf } from '../../../config/names/origins';
import { subjectsOverlap } from '../../../config/names/subjects';
import type { StreamConfig } from '../../../model';
import { storesAdvisories, storesApiTraffic } from '../../safety/ownAdvisories';
import { listFreedSubjects } from '../plan/repairOrder';
import { isChanged, needsOwnOperation, type PlannedStream } from '../plan/restorePlan';
import { maxBytesInProgress } from '../upload/restoreScheduler';

/** Maximum number of streams that are closed at the same time. */
export const maxWaveStreams = 16;

/** Maximum size of a wave that has a live stream, whose publishers wait longer while the replicas of the others catch up. */
const maxLiveWaveBytes = 64 * 1024 * 1024;

/** Number of pending streams, including plain uploads, that are searched for a wave. Each swap is compared with all earlier streams. */
const maxCandidates = 1024;

/** Returns the size of the existing stream, or 0 if there is none. */
export type LiveBytesOf = (planned: PlannedStream) => number;

/**
 * Returns the first pending swap, and the later ones that can run with it. No swap passes or joins a stream on which it depends.
 *
 * @param liveBytesOf Default: the sizes in the plan.
 */
export function selectWave(
  pending: readonly PlannedStream[],
  liveBytesOf: LiveBytesOf = ({ merge, replaces }) => (merge?.live ?? replaces)?.state.bytes ?? 0,
): PlannedStream[] {
  const candidates = pending.slice(0, maxCandidates);
  const wave = candidates.slice(0, 1);
  if (!wave.every(canJoinWave)) return wave;
  for (const [index, planned] of candidates.entries()) {
    if (index === 0 || wave.length === maxWaveStreams || !canJoinWave(planned)) continue;
    const joined = [...wave, planned];
    const bytes = joined.reduce((sum, each) => sum + swapBytesOf(each, liveBytesOf), 0);
    if (bytes > (joined.some(({ exists }) => exists) ? maxLiveWaveBytes : maxBytesInProgress)) continue;
    const earlier = candidates.slice(0, index).filter(isChanged);
    if (!earlier.some((each) => dependsOn(planned, each) || dependsOn(each, planned))) wave.push(planned);
  }
  return wave;
}

/** Returns the size of a stream or of its successor, whichever is larger. */
export function swapBytesOf(planned: PlannedStream, liveBytesOf: LiveBytesOf): number {
  const { bytes = 0, archiveBytes = 0 } = planned.upload?.summary ?? {};
  return Math.max(bytes, archiveBytes, liveBytesOf(planned));
}

/** Returns the configurations of a stream's successor and of the existing stream. */
export function configsOf({ upload, exists, knownConfig }: PlannedStream): StreamConfig[] {
  return [upload?.config, exists ? knownConfig : undefined].filter((config) => config !== undefined);
}

/** Returns whether a stream has exactly one swap, whose size is known. */
function canJoinWave(planned: PlannedStream): boolean {
  const { upload, keptBackups, unanswered } = planned;
  if (upload === undefined || keptBackups || unanswered || !needsOwnOperation(planned)) return false;
  // The requests of the other swaps would change such a stream during its safety backup.
  return !configsOf(planned).some((config) => storesAdvisories(config) || storesApiTraffic(config));
}

/** Returns whether a stream copies another one, or takes a subject that the other one frees. */
function dependsOn(planned: PlannedStream, other: PlannedStream): boolean {
  const { subjects = [] } = planned.upload?.config ?? {};
  return (
    configsOf(planned).some((config) => originStreamNamesOf(config).includes(other.name)) ||
    listFreedSubjects(other).some((freed) => subjects.some((each) => subjectsOverlap(each, freed)))
  );
}
