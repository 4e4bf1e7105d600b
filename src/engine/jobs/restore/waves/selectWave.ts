import { originStreamNamesOf } from '../../../config/names/origins';
import { subjectsOverlap } from '../../../config/names/subjects';
import type { StreamConfig } from '../../../model';
import { storesAdvisories, storesApiTraffic } from '../../safety/ownAdvisories';
import { findUploadMethod } from '../plan/chooseUploadMethod';
import { listFreedSubjects } from '../plan/repairOrder';
import { isChanged, listConsumers, needsOwnOperation, type PlannedStream } from '../plan/restorePlan';
import { maxBytesInProgress } from '../upload/restoreScheduler';

/** Maximum number of streams that are closed at the same time, unless all are missing. */
export const maxWaveStreams = 16;

/** Limits of a larger wave of missing streams, whose publishers wait anyway. The swaps poll each stream and each consumer. */
const missingWaveLimits = { streams: 64, consumers: 256 };

/** Maximum size of a wave that has a live stream, whose publishers wait longer while the replicas of the others catch up. */
const maxLiveWaveBytes = 64 * 1024 * 1024;

/** Number of pending streams, including plain uploads, that are searched for a wave. Each swap is compared with all earlier streams. */
const maxCandidates = 1024;

/** Returns the size of the existing stream, or 0 if there is none. */
export type LiveBytesOf = (planned: PlannedStream) => number;

export const plannedLiveBytesOf: LiveBytesOf = ({ merge, replaces }) => (merge?.live ?? replaces)?.state.bytes ?? 0;

/** Returns the first pending swap, and the later ones that can run with it. No swap passes or joins a stream on which it depends. */
export function selectWave(
  pending: readonly PlannedStream[],
  liveBytesOf: LiveBytesOf = plannedLiveBytesOf,
): PlannedStream[] {
  const candidates = pending.slice(0, maxCandidates);
  const wave = candidates.slice(0, 1);
  if (!wave.every(canJoinWave)) return wave;
  for (const [index, planned] of candidates.entries()) {
    if (index === 0 || !canJoinWave(planned)) continue;
    const joined = [...wave, planned];
    if (joined.length > maxWaveStreams && !fitsMissingWave(joined)) continue;
    const bytes = joined.reduce((sum, each) => sum + swapBytesOf(each, liveBytesOf), 0);
    if (bytes > (joined.some(({ exists }) => exists) ? maxLiveWaveBytes : maxBytesInProgress)) continue;
    const earlier = candidates.slice(0, index).filter(isChanged);
    if (!earlier.some((each) => dependsOn(planned, each) || dependsOn(each, planned))) wave.push(planned);
  }
  return wave;
}

/**
 * Returns whether a swap restores a missing stream, and works even if the other streams leave no HA asset for its fence. That
 * requires a scale-up that the cluster rejects until the fences have shrunk. Before 2.15, a cluster accepts it and then fails.
 */
export function canSwapLast(planned: PlannedStream): boolean {
  const { isClosed, upload } = planned;
  if (!isClosed || upload === undefined || !canJoinWave(planned)) return false;
  if ((upload.config.num_replicas || 1) === 1) return true;
  return (
    upload.conditions?.rules.deletionFreesHaAssets === true && findUploadMethod(upload)?.hasOneReplicaFirst === true
  );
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

function fitsMissingWave(wave: readonly PlannedStream[]): boolean {
  if (wave.length > missingWaveLimits.streams || !wave.every(canSwapLast)) return false;
  return wave.flatMap(({ upload }) => (upload ? listConsumers(upload) : [])).length <= missingWaveLimits.consumers;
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
