import type { ShellCommand } from '../../../util/text/shellCommand';
import { restorableBackupOf } from '../../../catalog/queries/recoveryBackups';
import type { ServerRules } from '../../../nats/api/serverRules';
import type {
  RecoveryReport,
  RecoveryVerdict,
  SeenStream,
  StreamRecovery,
  VerifiedBackup,
} from '../../../results/recoveryResults';
import { countOf, groupDigits, joinNames } from '../../../util/text/format';
import { describeSalvage } from '../risks/describeSalvage';
import type { LostStreamConsumer } from '../risks/lostConsumers';

/** Kind of action that a step performs. */
export type RunbookStepKind =
  | 'startServers'
  | 'moveLeaders'
  | 'removeShortPeer'
  | 'healReplica'
  | 'regainLeader'
  | 'saveFirst'
  | 'replaceEmptied'
  | 'redoRestore'
  | 'moveConsumers'
  | 'updateServer'
  | 'evacuate'
  | 'regainMajority'
  | 'restore'
  | 'fromMirror'
  | 'keepDisks'
  | 'goOnWithRest'
  | 'raiseLimit'
  | 'stopConsumers'
  | 'restorePositions'
  | 'replaceServer'
  | 'addServer'
  | 'removePeer'
  | 'removeServer'
  | 'compare'
  | 'backUp'
  | 'restoreAnew'
  | 'restoreSalvaged'
  // Steps for an account whose servers are all unreachable:
  | 'findServers'
  | 'startAnew'
  | 'extract';

/** When to perform a step: immediately, once the loss is known to be permanent, or after recovery. */
export type RunbookPhase = 'first' | 'ifGone' | 'afterwards';

/** Target of a command, in the runbook's context. */
interface RunbookTarget {
  stream?: string;
  consumer?: string;
  /** Absolute path of a backup. */
  source?: string;
  /** The peer to remove, or the preferred next leader. */
  server?: string;
}

/** A command that performs a step, identified by its ID without the `jetstream.` prefix. */
export interface RunbookCommand {
  id:
    | 'acceptReset'
    | 'addContext'
    | 'backupStream'
    | 'chooseSystemContext'
    | 'cleanUpRestore'
    | 'compareWithLive'
    | 'dismissConsumers'
    | 'extractToStore'
    | 'openBackupFolder'
    | 'promoteMirror'
    | 'removePeer'
    | 'restoreConsumers'
    | 'restoreStream'
    | 'stepDown';
  /** Targets, all handled by a single invocation. */
  targets: RunbookTarget[];
  /** True if the command prompts for another context instead of using the runbook's context. */
  elsewhere?: true;
  /** True if `restoreStream` repairs its targets as the repair plan says. Otherwise it replaces those that exist. */
  isRepair?: true;
  /** True if `restoreStream` omits the placement of its targets, because no running server matches it. */
  isUnplaced?: true;
  /** The consumer that `restoreConsumers` returns to its position. Without it, the targets move to the first message. */
  lostConsumer?: LostStreamConsumer;
  /** The targets that may be deleted although the cluster does not report their servers as offline yet. */
  assumeLost?: string[];
}

/** User-visible content of a step. */
export interface RunbookText {
  /** The instruction, in one or two sentences. */
  text: string;
  why?: string;
  commands?: RunbookCommand[];
  /** Command lines to run in a terminal if the extension has no command for the step. */
  typed?: ShellCommand[];
}

export interface RunbookStep extends RunbookText {
  kind: RunbookStepKind;
  /** Number that the step keeps during a recovery. A step that is added later after step 3 gets 3.1, unless it is the last. */
  number: number;
  phase: RunbookPhase;
  /**
   * Progress of the step. `waits` means that it is blocked by the steps listed in `after`. `underWay` means that it was
   * performed and is still taking effect.
   */
  state: 'open' | 'waits' | 'underWay' | 'done';
  /** Numbers of the steps that must come first. */
  after: number[];
  /** Streams or servers that still need this step. */
  open: string[];
  /** Streams or servers that are recovering automatically. */
  underWay: string[];
  /** Streams or servers for which the cluster shows this step as completed. */
  done: string[];
}

export type UnnumberedStep = Omit<RunbookStep, 'number'>;

/** Observed state from which the steps are built. */
export interface RunbookState {
  report: RecoveryReport;
  /** Streams by name, including those that are missing from the account while they await recovery. */
  streams: ReadonlyMap<string, StreamRecovery>;
  streamsWithVerdict: (...verdicts: RecoveryVerdict[]) => StreamRecovery[];
  /** Servers that are cluster members but do not respond. */
  deadServers: readonly string[];
  /** Servers that were to be removed, and that are invisible without a system account since they lost their last replica. */
  unseenServers: readonly string[];
  /** Dead servers that need a replacement, because no other server can take over their replicas. */
  serversToReplace: readonly string[];
  /** Whether the replacements need the old names, because a stream on the dead servers has no quorum. */
  needsOldNames: boolean;
  /** Whether the meta group has a quorum. */
  hasMetaQuorum: boolean;
  /** Streams that are lost or have lost messages, and those that have since been restored. */
  restoredStreams: readonly string[];
  rules: ServerRules;
}

/** Definition of one kind of step: what it applies to and how it is described. */
export interface StepRule {
  kind: RunbookStepKind;
  phase: RunbookPhase;
  /** Returns the names of the streams or servers that currently need the step. */
  findAffected: (runbookState: RunbookState) => string[];
  /**
   * Returns the state of a stream or server that needed the step earlier, or undefined if another step now covers it.
   */
  getSettledState: (name: string, runbookState: RunbookState) => 'done' | 'underWay' | undefined;
  describe: (names: readonly string[], runbookState: RunbookState) => RunbookText;
  /** Returns a sentence that describes the completed step. */
  describeDone: (names: readonly string[], runbookState: RunbookState) => string;
  /** Returns the kinds of steps that must come first. */
  after?: (runbookState: RunbookState) => readonly RunbookStepKind[];
}

const maxListedNames = 3;

/** Formats names as `A`, `A and B` or `12 streams`. */
export function formatNamesOrCount(names: readonly string[], pluralNoun = 'streams'): string {
  if (names.length > maxListedNames) return `${groupDigits(names.length)} ${pluralNoun}`;
  return joinNames(names);
}

/** Selects the singular or plural form for the number of items. */
export function singularOrPlural({ length }: readonly unknown[], one: string, several: string): string {
  return length === 1 ? one : several;
}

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
    repair === undefined || repair.actionIfNamed === 'none' || repair.mismatch ? [] : repair,
  );
  return [repairs.filter(({ action }) => action !== 'none'), repairs.filter(({ action }) => action === 'none')]
    .filter((group) => group.length > 0)
    .map((group) => ({
      id: 'restoreStream',
      isRepair: true,
      targets: group.map(({ name: stream, backup }) => ({ stream, ...(backup && { source: backup.directory }) })),
    }));
}

/** Returns the step for streams of which none seems to be the one that was backed up, or undefined for other streams. */
export function describeMismatchStep(
  streams: readonly Pick<SeenStream, 'name' | 'repair'>[],
): ReturnType<StepRule['describe']> | undefined {
  const [first] = streams;
  if (first?.repair === undefined || !streams.every(({ repair }) => repair?.mismatch)) return undefined;
  const names = formatNamesOrCount(streams.map(({ name }) => name));
  return { text: `Check that the backups of ${names} belong to this server.`, why: first.repair.why, commands: [] };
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
