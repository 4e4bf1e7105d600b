import { compareNames } from '../../../nats/api/jetstreamApi';
import type { Advice } from '../../../nextStep';
import { countOf, joinFirstNames } from '../../../util/text/format';
import { findOperations, type UnfinishedOperation } from '../../journal/findOperations';
import { findRun } from '../../journal/recordedRun';
import { restoredNamesOf, withoutStreams, type RunStep } from '../../journal/runSteps';

/** The streams that an interrupted run has not reached, and the steps that restore them with its options. */
export interface UnreachedStreams extends Advice {
  /** Sorted names. */
  streams: string[];
  steps: RunStep[];
}

const maxNames = 20;

/**
 * Returns the streams that the runs of some operations have not reached. Call it before the operations are resolved,
 * because the file of a run goes with its last record. Never throws.
 */
export async function findUnreachedStreams(
  location: string,
  resolved: readonly UnfinishedOperation[],
): Promise<UnreachedStreams | undefined> {
  const runs = new Set(resolved.flatMap(({ run }) => run ?? []));
  if (runs.size === 0) return undefined;
  const { operations } = await findOperations(location);
  const others = operations.filter(({ folder }) => resolved.every((each) => each.folder !== folder));
  const found: RunStep[] = [];
  for (const run of runs) {
    if (others.some((each) => each.run === run && each.isRunning)) continue;
    // A stream is marked just after its record has been written.
    const recorded = operations.flatMap((each) => (each.run === run ? each.stream : []));
    found.push(...withoutStreams((await findRun(location, run))?.unmarked ?? [], new Set(recorded)));
  }
  const streams = found.flatMap(restoredNamesOf).sort(compareNames);
  if (streams.length === 0) return undefined;
  const verb = found.every(({ kind }) => kind === 'repair') ? 'repair' : 'restore';
  return {
    streams,
    text: `The interrupted ${verb} had not reached ${countOf(streams.length, 'stream')}: ${joinFirstNames(streams, maxNames)}.`,
    steps: found.map((step) => ({ ...step, goal: `${verb} the remaining streams` })),
  };
}
