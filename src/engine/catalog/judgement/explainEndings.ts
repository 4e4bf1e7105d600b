import { isStreamSelected } from '../../util/streamSelection';
import { isDataRestorePoint } from '../restorePoint';
import { existedSideBySide, hasSameCreationTime } from './compareStates';
import { mayBeSameDeployment } from './deployment';
import type { Run } from './replaySteps';
import type { Ending, StreamReplay } from './streamReplay';
import { createDeletionTest, type MissingStream } from './survival';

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
  for (const [started, group] of Map.groupBy(unrecorded, ({ run }) => run.started)) {
    const { run: first } = group[0]!;
    const isProvablyDeleted = createDeletionTest(
      witnesses.flatMap(({ witness }) => witness ?? []),
      group.flatMap(({ ending }) => (ending.findings[0].kind === 'lost' ? toMissingStream(ending) : [])),
      first,
    );
    const isBack = isBackOnEarlierServer(witnesses, first);
    const interruptions = listInterruptions(witnesses, started);
    const wasElsewhere = interruptions.some(wasEndedByOtherStream);
    const declared: Ending[] = [];
    for (const { replay, ending, run } of group) {
      const { kind, seenAt } = ending.findings[0];
      const isStray =
        existedOnlyDuring(interruptions, ending, replay) &&
        (wasElsewhere || wasOnOtherServer(ending, interruptions, run));
      const isForeign = isStray || (isBack && !wasReadBy(run, ending));
      const isDeleted = !ending.isAwaited && isProvablyDeleted(toMissingStream(ending));
      if (kind === 'lost' && seenAt === replay.missingSince && (isForeign || isDeleted))
        explanations.deleted.add(ending);
      else if (kind === 'reset' && expectsResets(run, replay.stream)) declared.push(ending);
      else explanations.alarmedRuns.add(started);
    }
    // A wipe also resets the declared streams, so the declaration does not apply if anything else was lost.
    if (!explanations.alarmedRuns.has(started)) for (const ending of declared) explanations.expected.add(ending);
  }
  return explanations;
}

/** Returns whether a run finds a lost stream again on its own server, as it does after a backup has read another server. */
function isBackOnEarlierServer(replays: readonly StreamReplay[], run: Run): boolean {
  return replays.some((replay) => replay.listReturnsSince(run.started).some((ending) => wasReadBy(run, ending)));
}

/**
 * Returns the resets during which backups did not see a stream that a run now finds again. Those backups read another
 * server, or a wiped one whose data was later restored with its creation times.
 *
 * @param started Start of the run.
 */
function listInterruptions(replays: readonly StreamReplay[], started: number): Ending[] {
  return replays.flatMap((replay) => {
    const { endings, witness } = replay;
    const current = witness?.sample;
    const interruptions = endings.filter(({ era, after, restoredAt }) => {
      const original = era.points.findLast(isDataRestorePoint)?.sample;
      if (restoredAt === undefined || original === undefined || current === undefined) return false;
      const wasOnlyEmptied = after?.sample !== undefined && hasSameCreationTime(original, after.sample);
      return !wasOnlyEmptied && hasSameCreationTime(original, current);
    });
    return replay.listReturnsSince(started).some((ending) => interruptions.includes(ending)) ? interruptions : [];
  });
}

/** Returns whether the backup that revealed a reset saw a stream that had existed next to the backed-up one. */
function wasEndedByOtherStream({ era, after }: Ending): boolean {
  const original = era.points.findLast(isDataRestorePoint);
  return original !== undefined && after?.sample !== undefined && existedSideBySide(original, after.sample);
}

/** Returns whether a run's server has the name or ID that it had before some resets, and a missing stream's server did not. */
function wasOnOtherServer(missing: Ending, resets: readonly Ending[], { deployment }: Run): boolean {
  return (['name', 'serverId'] as const).some((field) => {
    const wasHere = ({ era }: Ending) =>
      era.points.some(({ set }) => set.verdict?.deployment[field] === deployment?.[field]);
    return !wasHere(missing) && resets.some(wasHere);
  });
}

/** Returns whether a missing stream was backed up only while one of some resets was open, since it last returned. */
function existedOnlyDuring(resets: readonly Ending[], { era }: Ending, { endings }: StreamReplay): boolean {
  const returned = era.points.findLastIndex(({ time }) => endings.some(({ restoredAt }) => restoredAt === time));
  return era.points
    .slice(Math.max(0, returned))
    .every(({ set: { finished } }) =>
      resets.some(({ findings: [{ seenAt }], restoredAt = 0 }) => seenAt <= finished && finished < restoredAt),
    );
}

/** Returns whether a restore point before an ending may come from the server that a run reads. */
function wasReadBy({ deployment }: Run, { era }: Ending): boolean {
  return era.points.some(
    ({ set: { verdict } }) => verdict === undefined || mayBeSameDeployment(verdict.deployment, deployment),
  );
}

export function expectsResets({ expectResets = [] }: Pick<Run, 'expectResets'>, stream: string): boolean {
  return isStreamSelected(stream, { streams: expectResets });
}

function toMissingStream({ era, findings: [{ lastSeen }] }: Ending): MissingStream {
  return { point: era.points.at(-1), lastSeen };
}
