import { compareNames } from '../../../nats/api/jetstreamApi';
import { countOf, joinFirstNames } from '../../../util/text/format';
import { findOperations, type UnfinishedOperation } from '../../journal/findOperations';
import { findRun } from '../../journal/recordedRun';

const maxNames = 20;

/** Returns a warning if the runs of some operations have finished other streams, which a rollback does not reach. Never throws. */
export async function warnOfFinishedStreams(
  location: string,
  rolledBack: readonly UnfinishedOperation[],
): Promise<string[]> {
  const marked: string[] = [];
  for (const run of new Set(rolledBack.flatMap((each) => each.run ?? [])))
    marked.push(...((await findRun(location, run))?.marked ?? []));
  if (marked.length === 0) return [];
  const recorded = new Set((await findOperations(location)).operations.map(({ stream }) => stream));
  const streams = marked.filter((name) => !recorded.has(name)).sort(compareNames);
  if (streams.length === 0) return [];
  const names = joinFirstNames(streams, maxNames);
  return [
    `The interrupted run had also changed ${countOf(streams.length, 'stream')}, which this rollback does not undo: ${names}.`,
  ];
}
