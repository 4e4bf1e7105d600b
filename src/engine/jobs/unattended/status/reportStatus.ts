import { basename } from 'node:path';
import { describeThawing } from '../../../catalog/setHealth';
import { createRepairStep, type NextStep } from '../../../nextStep';
import { restrictNames, type StreamSelection } from '../../../util/streamSelection';
import { countOf, formatAge, formatBytes } from '../../../util/text/format';
import { listFollowerSteps, listPartialLossSteps } from '../../repairPlan/listRepairSteps';
import { adviseOnUsedFollowers } from '../../repairPlan/usedFollowers';
import type { RunReport } from '../../run/assessment';
import type { BackupStatus, HeldSet, OpenFailure, StreamBackupState } from './backupStatus';

/** Maximum number of held sets that are named for each action. The result has all of them. */
const maxNamedSets = 10;

/** Builds the report for a status check. A location without a backup of an existing stream is never `ok`. */
export function reportStatus(status: BackupStatus, selection: StreamSelection = {}): RunReport {
  const { directory, streams, failedRuns, unreadableSets, notes, lastDrill, archivedSets = [] } = status;
  const archivedCount = unreadableSets.filter(({ isArchived }) => isArchived).length;
  const countIn = (state: StreamBackupState) => streams.filter((stream) => stream.state === state).length;
  const current = streams.filter(({ state }) => state !== 'missing');
  const details = [
    ...(lastDrill === undefined ? [] : [`Last drill, at ${lastDrill.ended}: ${lastDrill.summary}`]),
    ...streams.flatMap(({ name, state, problems }) =>
      state === 'missing'
        ? `${name}: The stream no longer exists. Its last backup is kept.`
        : problems.map((problem) => `${name}: ${problem}`),
    ),
    ...adviseOnUsedFollowers(status.usedFollowers ?? []).map(({ text }) => text),
    ...notes,
    ...describeHeldSets(status.heldSets ?? []),
    ...archivedSets.filter((set) => !unreadableSets.some(({ directory }) => directory === set)).map(describeThawing),
    ...unreadableSets.map(({ problem }) => problem),
    ...(archivedSets.length + archivedCount > 0
      ? ['Change the lifecycle rule so that it leaves the latest backups readable.']
      : []),
    ...failedRuns.flatMap(describeFailure),
    ...(status.isDiskFull
      ? ['The disk is full, so backups fail and may not be recorded. Free some space, for example with prune.']
      : []),
  ];
  const describeCount = (count: number, noun: string, condition: string) =>
    count === 0 ? undefined : `${countOf(count, noun)} ${condition}`;
  const mismatchCount = streams.filter(({ state, mismatch }) => state === 'reset' && mismatch).length;
  const oversizedCount = unreadableSets.filter(({ exceedsLimit }) => exceedsLimit).length;
  const candidates: [RunReport['status'], string | undefined][] = [
    ['damaged', describeCount(countIn('damaged'), 'stream', 'with a damaged backup')],
    [
      'damaged',
      describeCount(
        unreadableSets.length - oversizedCount - archivedCount,
        'backup set',
        'without a readable manifest',
      ),
    ],
    ['reset', describeCount(countIn('reset') - mismatchCount, 'stream', 'with data loss')],
    ['reset', describeCount(mismatchCount, 'stream', 'with backups that do not match')],
    ['overdue', current.length + archivedCount === 0 ? 'no backup of an existing stream' : undefined],
    ['overdue', describeCount(countIn('overdue'), 'stream', 'overdue')],
    ['incomplete', describeCount(countIn('failed'), 'stream', 'with a failed backup')],
    ['incomplete', describeCount(countIn('archived'), 'stream', 'with an archived backup')],
    ['incomplete', describeCount(archivedCount, 'backup set', 'with an archived manifest')],
    ['incomplete', describeCount(oversizedCount, 'backup set', 'with a manifest that exceeds a limit')],
    ['incomplete', describeCount(failedRuns.length, 'backup job', 'failed')],
    ['incomplete', describeCount(status.closedStreams?.length ?? 0, 'stream', 'with an unfinished operation')],
    ['incomplete', status.isDiskFull && 'full disk'],
  ];
  const findings = candidates.filter(([, text]) => text !== undefined);
  const partlyLost = streams.flatMap(({ name, hasPartialLoss, hasOpenReset, isMerged }) =>
    hasPartialLoss && !hasOpenReset && !isMerged ? name : [],
  );
  const steps = [
    ...listMismatchSteps(status),
    ...listLossSteps(status, selection),
    ...listPartialLossSteps(partlyLost),
    ...partlyLost.slice(0, 1).map((stream): NextStep => ({
      kind: 'acceptLoss',
      streams: [stream],
      goal: `accept the removal of the messages of ${stream} instead`,
    })),
  ];
  const [worst] = findings;
  if (worst !== undefined) {
    const summary = `The backups need attention (${findings.map(([, text]) => text).join(', ')}): ${directory}`;
    return { status: worst[0], details, summary, steps };
  }
  const oldest = current.reduce((time, { takenAt = '' }) => Math.min(time, Date.parse(takenAt)), Infinity);
  const withoutData = current.filter(({ messages }) => messages === undefined).length;
  const facts = [
    countOf(current.length, 'stream'),
    ...(withoutData === 0 ? [] : [`${withoutData} with configuration only`]),
    `at most ${formatAge(Date.now() - oldest)} old`,
  ];
  return { status: 'ok', details, steps, summary: `The backups are good (${facts.join(', ')}): ${directory}` };
}

function listMismatchSteps({ streams }: BackupStatus): NextStep[] {
  const names = streams.flatMap(({ name, mismatch }) => (mismatch ? name : []));
  if (names.length === 0) return [];
  const acceptance: NextStep = {
    kind: 'acceptLoss',
    streams: names,
    goal: 'accept the change, which lets prune delete the earlier backups',
  };
  if (!streams.some(({ mismatch }) => mismatch?.kind === 'otherServer')) return [acceptance];
  return [{ kind: 'backUp', goal: 'back up the right server, once the connection leads to it again' }, acceptance];
}

/** A status has no live state, so it leaves the choice of backups and actions to the repair. */
function listLossSteps({ streams, usedFollowers = [] }: BackupStatus, selection: StreamSelection): NextStep[] {
  const lost = streams.flatMap(({ name, hasOpenReset, mismatch }) => (hasOpenReset && !mismatch ? name : []));
  if (lost.length === 0) return [];
  const repairable = lost.filter((stream) => !usedFollowers.some(({ name }) => name === stream));
  // A repair would also bring back a named stream that was deleted on purpose.
  const repairs = repairable.length === 0 ? [] : [createRepairStep(restrictNames(selection, repairable))];
  return [...repairs, ...listFollowerSteps(usedFollowers), { kind: 'acceptLoss', streams: lost }];
}

function describeHeldSets(sets: readonly HeldSet[]): string[] {
  return [...Map.groupBy(sets, ({ release }) => release)].flatMap(([release, group]) => {
    const size = formatBytes(group.reduce((sum, { bytes }) => sum + bytes, 0));
    const named = group.slice(0, maxNamedSets);
    return [
      `Prune keeps ${countOf(group.length, 'backup set')} (${size}) regardless of its rule. To release ${group.length === 1 ? 'it' : 'them'}: ${release}`,
      ...named.map(({ directory, bytes, why }) => `  ${basename(directory)} (${formatBytes(bytes)}): ${why}`),
      ...(named.length < group.length ? [`  Use --json to list the other ${group.length - named.length}.`] : []),
    ];
  });
}

function describeFailure({ selection, ended, problem, paths }: OpenFailure): string[] {
  const job = paths === undefined ? 'The scheduled backup' : `The job "${`backup ${selection}`.trim()}"`;
  return [
    `${job} did not succeed at ${ended}: ${problem}`,
    ...(paths === undefined || selection === ''
      ? []
      : [`  If you no longer run this job, delete ${paths.join(' and ')}`]),
  ];
}
