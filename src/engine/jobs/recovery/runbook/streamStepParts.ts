import type { RecoveryVerdict, StreamRecovery, VerifiedBackup } from '../../../results/recoveryResults';
import { formatNamesOrCount, singularOrPlural, type RunbookState, type StepRule } from './step';

export const namesOf = (streams: readonly StreamRecovery[]) => streams.map(({ name }) => name);
export const selectNamesByStatus = (verdict: RecoveryVerdict) => (runbookState: RunbookState) =>
  namesOf(runbookState.streamsWithVerdict(verdict));

export const settleWhenHealthy: StepRule['getSettledState'] = (name, { streams }) => {
  const verdict = streams.get(name)?.verdict;
  return verdict === 'healthy' ? 'done' : verdict === 'healsByItself' ? 'underWay' : undefined;
};

export const describeAvailable = (names: readonly string[]) =>
  `${formatNamesOrCount(names)} ${singularOrPlural(names, 'is', 'are')} available again.`;
export const describeReplicated = (names: readonly string[]) =>
  `${formatNamesOrCount(names)} ${singularOrPlural(names, 'is', 'are')} fully replicated again.`;
export const describeBackedUp = (names: readonly string[]) =>
  `${formatNamesOrCount(names)} ${singularOrPlural(names, 'has', 'have')} a verified backup.`;

/** Returns the streams with the given names, skipping unknown names. */
export function lookUpStreams(names: readonly string[], streams: RunbookState['streams']): StreamRecovery[] {
  return names.map((name) => streams.get(name)).filter((stream) => stream !== undefined);
}

/** Returns `at <time>`, or `between <time> and <time>` if the backups were taken more than a minute apart. */
export function describeBackupTimes(backups: Iterable<Pick<VerifiedBackup, 'takenAt'>>): string {
  const times = Array.from(backups, ({ takenAt }) => takenAt).sort();
  const [from = '', to = ''] = [times[0], times.at(-1)];
  return Date.parse(to) - Date.parse(from) > 60_000 ? `between ${from} and ${to}` : `at ${from}`;
}
