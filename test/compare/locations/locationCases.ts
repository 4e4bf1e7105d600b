import { SeededRandom } from '../../support/mutation/seededRandom';
import type { ComparedCase, Faults } from '../compareCase';
import { coverPairs, type Combination } from '../coverPairs';
import { runHistory, type LocationOutcome } from './runHistory';

const dimensions = {
  storage: ['a folder', 'a bucket'],
  history: ['one job', 'two jobs', 'a deleted stream'],
  kind: ['full backups', 'increments'],
  firstSet: ['an intact first set', 'a damaged first set', 'an archived first set'],
  target: ['an empty target', 'an earlier copy', 'an archived copy'],
  network: ['a steady link', 'outages', 'outages and a proxy'],
} as const;

export type History = Combination<typeof dimensions>;

/** Returns the cases in which a location with several backups is checked, copied, pruned and restored. */
export function listLocationCases(seed: number): ComparedCase<LocationOutcome>[] {
  const isPossible = ({ storage, firstSet, target, network }: History) =>
    storage === 'a bucket' || !/archived|outages/.test(firstSet + target + network);
  return coverPairs(dimensions, new SeededRandom(seed), isPossible).map((history) => ({
    title: Object.values(history).join(', '),
    run: (tool) => runHistory(history, tool),
    findRegressions: findLocationRegressions,
  }));
}

/** Returns the commands that newly fail, the checks that newly pass, and the messages that no longer return. */
export function findLocationRegressions(current: LocationOutcome, released: readonly LocationOutcome[]): Faults {
  const faults: Faults = new Map();
  for (const [step, { exitCode, output, isCheck }] of current.steps) {
    const before = released.map(({ steps }) => steps.get(step)?.exitCode);
    if (exitCode !== 0 && before.every((code) => code === 0)) faults.set(`${step} now fails`, output);
    if (exitCode === 0 && isCheck && !before.includes(0)) faults.set(`${step} no longer fails`, output);
  }
  for (const [stream, count] of current.restored) {
    const before = Math.min(...released.map(({ restored }) => restored.get(stream) ?? 0));
    if (count < before) faults.set(`${stream} has fewer messages`, `${count} instead of ${before}`);
  }
  return faults;
}
