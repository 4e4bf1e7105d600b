/** Decides whether the streams of an account show that their server has kept its data, so that a missing one was deleted on purpose. */
import type { RestorePoint } from '../restorePoint';
import { raftGroupOf, type StreamSample } from '../streamSample';
import { hasSurvived } from './compareStates';
import type { Run } from './replaySteps';

/** The last state of a stream that a run saw. Times are in milliseconds since 1970. */
export interface Witness {
  sample: StreamSample | undefined;
  time: number;
  /** Time since which the stream has provably existed, without a reset or a restore. */
  since: number;
}

export interface MissingStream {
  /** Its last restore point. */
  point: RestorePoint | undefined;
  lastSeen: number;
}

/**
 * Returns whether a stream is the one of an earlier state, and not a restored copy. A restore changes the Raft group, and the creation
 * time of any other stream, except on a standalone server before 2.15.
 */
export function isOriginal(older: Witness, newer: StreamSample): boolean {
  if (!hasSurvived(older, newer)) return false;
  const [before, after] = [older.sample, newer].map(raftGroupOf);
  if (before !== undefined && after !== undefined) return before === after;
  return (older.sample?.created ?? newer.created) === (newer.created ?? older.sample?.created);
}

/**
 * Returns a test of whether a stream that a run has missed was deleted. Another stream must have survived from the missing one's last
 * sighting until that run. A mirror refills itself, and a file stream outlives a restart that a memory stream does not.
 *
 * @param missing All streams that the run is the first to miss.
 */
export function createDeletionTest(
  witnesses: readonly Witness[],
  missing: readonly MissingStream[],
  { started, deployment }: Run,
): (stream: MissingStream) => boolean {
  const present = witnesses.filter(({ time }) => time >= started);
  const survivors = present.filter(({ sample }) => sample?.isMirror === false);
  const findEarliest = (list: readonly Witness[]) => list.reduce((time, { since }) => Math.min(time, since), Infinity);
  const anySince = findEarliest(survivors);
  const memorySince = findEarliest(survivors.filter(({ sample }) => sample?.isInMemory));
  const replicatedSince = findEarliest(survivors.filter(({ sample }) => raftGroupOf(sample)));
  const onDisk = missing.filter((each) => !isInMemory(each));
  const latestSighting = onDisk.reduce((time, { lastSeen }) => Math.max(time, lastSeen), -Infinity);
  const isMajorityPresent = present.filter(({ since }) => since <= latestSighting).length >= onDisk.length;
  return (stream) => {
    const { point, lastSeen } = stream;
    if ((isInMemory(stream) ? memorySince : anySince) > lastSeen) return false;
    const hasRestarted = point?.set.verdict?.deployment.serverId !== deployment?.serverId;
    // Nothing then distinguishes a survivor from a stream that was restored after a wipe, so the majority decides.
    return !(point?.set.keepsCreationTimes && hasRestarted) || replicatedSince <= lastSeen || isMajorityPresent;
  };
}

function isInMemory({ point }: MissingStream): boolean {
  return (point?.sample ?? point?.listedState)?.isInMemory === true;
}
