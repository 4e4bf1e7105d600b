import { restorableBackupOf } from '../../../catalog/queries/recoveryBackups';
import type { RecoveryVerdict, SeenStream, StreamRecovery, VerifiedBackup } from '../../../results/recoveryResults';
import { countOf } from '../../../util/text/countOf';
import { describeSalvage } from '../risks/describeSalvage';
import { formatNamesOrCount, singularOrPlural, type RunbookCommand, type RunbookState, type StepRule } from './step';

const maxSalvagedStreams = 5;

export const namesOf = (streams: readonly StreamRecovery[]) => streams.map(({ name }) => name);
export const selectNamesByStatus = (verdict: RecoveryVerdict) => (runbookState: RunbookState) =>
  namesOf(runbookState.streamsWithVerdict(verdict));

export const settleWhenHealthy: StepRule['getSettledState'] = (name, { streams }) => {
  const verdict = streams.get(name)?.verdict;
  if (verdict === 'healthy' || verdict === 'consumerAhead') return 'done';
  return verdict === 'healsByItself' ? 'underWay' : undefined;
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

export function hasRestorableBackup(stream: StreamRecovery | undefined): boolean {
  return restorableBackupOf(stream?.lastVerifiedBackup) !== undefined;
}

/** Returns one command for the streams that the repair plan covers by default, and one for those that must be named. */
export function buildRepairCommands(streams: readonly Pick<SeenStream, 'repair'>[]): RunbookCommand[] {
  const repairs = streams.flatMap(({ repair }) =>
    repair === undefined || repair.actionIfNamed === 'none' ? [] : repair,
  );
  return [repairs.filter(({ action }) => action !== 'none'), repairs.filter(({ action }) => action === 'none')]
    .filter((group) => group.length > 0)
    .map((group) => ({
      id: 'restoreStream',
      isRepair: true,
      targets: group.map(({ name: stream, backup }) => ({ stream, ...(backup && { source: backup.directory }) })),
    }));
}

/** Returns the sentences about the streams that one restore cannot repair completely, each with a leading space. */
export function describeResetCaveats(streams: readonly Pick<SeenStream, 'name' | 'lastVerifiedBackup'>[]): string {
  const select = (test: (backup: VerifiedBackup) => boolean) =>
    streams.flatMap(({ name, lastVerifiedBackup: backup }) => (backup !== undefined && test(backup) ? name : []));
  const damaged = select(({ isDamaged }) => isDamaged === true);
  const repeated = select(({ reset }) => (reset?.count ?? 0) > 1);
  const formatSubject = (names: string[]) => `${formatNamesOrCount(names)} ${singularOrPlural(names, 'has', 'have')}`;
  return (
    (damaged.length === 0
      ? ''
      : ` ${formatSubject(damaged)} only damaged or unverified backups from before the loss.`) +
    (repeated.length === 0
      ? ''
      : ` ${formatSubject(repeated)} lost data several times. A repair brings back the messages from before one loss at a time.`)
  );
}

/** Returns the sentences that offer the salvaged sets of the first few streams, each with a leading space. */
export function describeSalvagedSets(
  streams: readonly Pick<SeenStream, 'name' | 'lastVerifiedBackup' | 'repair'>[],
): string {
  const texts = streams.map(describeSalvage).filter(Boolean);
  const others = texts.length - maxSalvagedStreams;
  const more = others > 0 ? ` Salvaged sets also apply to ${countOf(others, 'other stream')}.` : '';
  return texts.slice(0, maxSalvagedStreams).join('') + more;
}

/** Returns `at <time>`, or `between <time> and <time>` if the backups were taken more than a minute apart. */
export function describeBackupTimes(backups: Iterable<Pick<VerifiedBackup, 'startedAt'>>): string {
  const times = Array.from(backups, ({ startedAt }) => startedAt).sort();
  const from = times[0] ?? '';
  const to = times.at(-1) ?? '';
  return Date.parse(to) - Date.parse(from) > 60_000 ? `between ${from} and ${to}` : `at ${from}`;
}
