import { groupBy } from '../../util/groupBy';
import { isStreamSelected } from '../../util/streamSelection';
import type { Ending, Run, StreamReplay } from './streamReplay';

/** The endings that are not losses, among those that no backup has recorded yet. */
interface Explanations {
  /** The streams that are missing although another stream has provably survived. */
  deleted: Set<Ending>;
  /** The resets that a backup has declared as routine. */
  expected: Set<Ending>;
  /** The runs that found a lost stream or an undeclared reset. Their declarations do not apply. */
  alarmedRuns: Set<Run['started']>;
}

/**
 * Compares the streams of an account with each other, because one stream alone cannot show whether it was deleted or
 * reset on purpose.
 *
 * @param witnesses The streams that can prove that the server kept its data.
 */
export function explainEndings(replays: readonly StreamReplay[], witnesses: readonly StreamReplay[]): Explanations {
  const explanations: Explanations = { deleted: new Set(), expected: new Set(), alarmedRuns: new Set() };
  const unrecorded = replays.flatMap((replay) =>
    replay.endings.flatMap((ending) => (ending.seenBy === undefined ? [] : { replay, ending, run: ending.seenBy })),
  );
  for (const [started, group] of groupBy(unrecorded, ({ run }) => run.started)) {
    const isProvablyDeleted = createDeletionTest(witnesses, started);
    const declared: Ending[] = [];
    for (const { replay, ending, run } of group) {
      const { kind, seenAt } = ending.findings[0];
      if (kind === 'lost' && seenAt === replay.missingSince && isProvablyDeleted(ending))
        explanations.deleted.add(ending);
      else if (kind === 'reset' && expectsResets(run, replay.stream)) declared.push(ending);
      else explanations.alarmedRuns.add(started);
    }
    // A wipe also resets the declared streams, so the declaration does not apply if anything else was lost.
    if (!explanations.alarmedRuns.has(started)) for (const ending of declared) explanations.expected.add(ending);
  }
  return explanations;
}

export function expectsResets({ expectResets = [] }: Pick<Run, 'expectResets'>, stream: string): boolean {
  return isStreamSelected(stream, { streams: expectResets });
}

/**
 * Returns a test of whether a stream that was missing at a time was deleted. Another stream must have survived from the
 * missing one's last sighting until then. A mirror refills itself, and a file stream outlives a restart that a memory
 * stream does not.
 */
function createDeletionTest(witnesses: readonly StreamReplay[], missingAt: number): (missing: Ending) => boolean {
  const survivors = witnesses.flatMap(({ witness }) =>
    witness?.sample?.isMirror === false && witness.time >= missingAt ? witness : [],
  );
  const findEarliest = (list: typeof survivors) => list.reduce((time, { since }) => Math.min(time, since), Infinity);
  const anySince = findEarliest(survivors);
  const memorySince = findEarliest(survivors.filter(({ sample }) => sample?.isInMemory));
  return ({ era, findings: [{ lastSeen }] }) => {
    const last = era.points.at(-1);
    return ((last?.sample ?? last?.listedState)?.isInMemory === true ? memorySince : anySince) <= lastSeen;
  };
}
