import type { RecordedStep } from '../../../catalog/logs/runbookLog';
import { findOpenResets } from '../../../catalog/queries/recoveryBackups';
import { serverRules } from '../../../nats/api/serverRules';
import type { RecoveryReport, RecoveryServer, StreamRecovery } from '../../../results/recoveryResults';
import { EventLoopYielder } from '../../../util/async/eventLoopYielder';
import { clientRestartAdvice } from '../../server/clientRestart';
import { describeConsumersAhead } from '../../server/consumersAhead';
import { describeLimitsInReach, explainLostBytes, limitLabelOf } from '../risks/limitsInReach';
import { isOffline } from '../risks/peerStates';
import { findServerName, isSameServer } from '../risks/serverStatusTracker';
import { restorePositionsRule, stopConsumersRule } from './lostConsumerSteps';
import {
  compareConfigurationRule,
  keepDisksRule,
  recoverFromMirrorRule,
  redoRestoreRule,
  replaceResetStreamsRule,
  restoreFromBackupRule,
} from './lostStreamSteps';
import { restoreMissingStreamsRule, restoreSalvagedStreamsRule } from './missingStreamSteps';
import {
  addServerRule,
  backUpDegradedStreamsRule,
  backUpHealthyStreamsRule,
  regainLeaderRule,
  removePeerRule,
  resumeWithRemainingReplicasRule,
} from './replicaSteps';
import {
  evacuateServerRule,
  regainQuorumRule,
  removeServerRule,
  replaceServerRule,
  startServersRule,
  unknownServersPlaceholder,
  updateServerRule,
} from './serverSteps';
import { healReplicaRule, moveLeadersRule, removeShortPeerRule } from './shortReplicaSteps';
import {
  formatNamesOrCount,
  lookUpStreams,
  selectNamesByStatus,
  type RunbookState,
  type RunbookStep,
  type RunbookStepKind,
  type StepRule,
  type UnnumberedStep,
} from './step';

/** Maximum number of consumers that the step handles. The next assessment shows more. */
const maxConsumers = 5;

const moveConsumersRule: StepRule = {
  kind: 'moveConsumers',
  phase: 'first',
  findAffected: selectNamesByStatus('consumerAhead'),
  // A stream that grows past its consumer also looks healthy, but the skipped messages were never delivered.
  getSettledState: (name, { streams }) => (streams.get(name)?.verdict === 'healthy' ? 'done' : undefined),
  describe: (names, { streams }) => {
    const consumers = lookUpStreams(names, streams)
      .flatMap(({ name: stream, consumersAhead = [] }) => consumersAhead.map((each) => ({ ...each, stream })))
      .slice(0, maxConsumers);
    const unmovable = consumers.filter(({ remedy }) => remedy === 'newConsumer');
    return {
      text: `Move back the consumers that are ahead of ${formatNamesOrCount(names)}.`,
      why: [
        'They skip every new message until their stream reaches their position. From the first message, they miss nothing,',
        'but can repeat messages. If you know the last message that was processed, continue after it instead.',
        ...unmovable.flatMap((each) => describeConsumersAhead(each.stream, [each])),
      ].join(' '),
      commands: consumers
        .filter((each) => !unmovable.includes(each))
        .map(({ stream, name: consumer }) => ({ id: 'restoreConsumers', targets: [{ stream, consumer }] })),
    };
  },
  describeDone: (names) =>
    `No consumer is ahead of ${formatNamesOrCount(names)} now. A consumer that you did not move back has still skipped messages.`,
};

const raiseLimitRule: StepRule = {
  kind: 'raiseLimit',
  phase: 'first',
  findAffected: ({ report }) => report.limitsInReach?.map(limitLabelOf) ?? [],
  getSettledState: (_, { hasMetaQuorum }) => (hasMetaQuorum ? 'done' : undefined),
  describe: (_, { report }) => ({
    text: describeLimitsInReach(report.limitsInReach ?? []),
    why: `${explainLostBytes(report)} If you cannot raise it, see "If the account is near its limit" in the manual.`,
  }),
  describeDone: () => "The account's limit leaves room for the recovery.",
};

/** Ordered recovery steps for the observed state of a cluster. */
export interface Runbook {
  report: RecoveryReport;
  steps: RunbookStep[];
  /** Set if the runbook has had steps that recover streams or servers, and all of them are done. */
  isComplete?: true;
  /** State carried over to the next runbook. */
  memory: RunbookMemory;
}

interface RunbookMemory {
  /** Every step that was shown, including those that no longer apply. */
  steps: RecordedStep[];
  /** Whether a step is unfinished, other than routine work and a removal that the assessment cannot see. */
  isRecovering: boolean;
  /** Unhealthy streams, including those that are missing from the account and still need to be recovered. */
  streams: StreamRecovery[];
  /** Names of the lost streams that were restored, as opposed to returning with their servers. */
  restored: string[];
}

/**
 * Step rules, in the order that preserves data. Streams that exist only on a dead server are recovered or deleted
 * before the server is removed, because they would otherwise restart empty on another server.
 */
const rules: readonly StepRule[] = [
  ...[
    moveLeadersRule,
    startServersRule,
    raiseLimitRule,
    removeShortPeerRule,
    healReplicaRule,
    regainLeaderRule,
    backUpDegradedStreamsRule,
    replaceResetStreamsRule,
    restoreMissingStreamsRule,
    restoreSalvagedStreamsRule,
    redoRestoreRule,
    moveConsumersRule,
    updateServerRule,
    evacuateServerRule,
  ],
  ...[
    regainQuorumRule,
    restoreFromBackupRule,
    recoverFromMirrorRule,
    keepDisksRule,
    stopConsumersRule,
    replaceServerRule,
    resumeWithRemainingReplicasRule,
    addServerRule,
    removePeerRule,
    removeServerRule,
  ],
  ...[restorePositionsRule, compareConfigurationRule, backUpHealthyStreamsRule],
];

/** Steps that require a meta leader. */
const stepsRequiringQuorum: readonly RunbookStepKind[] = [
  ...(['replaceEmptied', 'redoRestore', 'restore', 'fromMirror', 'keepDisks'] as const),
  ...(['goOnWithRest', 'addServer', 'removePeer', 'removeShortPeer', 'healReplica'] as const),
];

/**
 * Statuses of recoverable streams. If such a stream is missing from the account, it was deleted for a restore that has
 * not completed.
 */
const recoverableStatuses: readonly StreamRecovery['verdict'][] = [
  'restoreFromBackup',
  'restoreFromMirror',
  'behindBackup',
];

/**
 * Builds the steps that lead from the observed state to a healthy account. The result depends only on the arguments.
 *
 * @param before The previous runbook. Its steps that have since been resolved are shown as done.
 */
export async function buildRunbook(report: RecoveryReport, before?: Pick<Runbook, 'memory'>): Promise<Runbook> {
  const memory = before?.memory ?? { steps: [], isRecovering: false, streams: [], restored: [] };
  const runbookState = buildRunbookState(report, memory);
  const named = new Map<string, string[]>();
  const unnumbered: UnnumberedStep[] = [];
  const yielder = new EventLoopYielder();
  for (const rule of rules) {
    await yielder.yieldIfDue();
    const open = rule.findAffected(runbookState);
    const earlier = listEarlierNames(memory, rule.kind);
    // A server that is now known only by its ID, or by its name again, was not removed.
    const current = rule.kind === 'removeServer' ? earlier.map((name) => findServerName(report, name)) : earlier;
    const allNames = [...new Set([...current, ...open])];
    named.set(rule.kind, allNames);
    await yielder.yieldIfDue();
    const step = buildStep(rule, open, allNames, runbookState);
    if (step !== undefined) unnumbered.push(step);
  }
  const isRecovering = unnumbered.some((step) => isRecoveryStep(step, runbookState) && step.state !== 'done');
  const isNewIncident =
    isRecovering && !memory.isRecovering && unnumbered.some(({ kind }) => listEarlierNames(memory, kind).length === 0);
  const numbers = numberSteps(unnumbered, isNewIncident ? [] : memory.steps);
  const steps = unnumbered.map((step) => ({ ...step, number: numbers.get(step.kind) ?? 0 }));
  const shown = [...numbers].map(([kind, number]) => ({ kind, number, names: named.get(kind) ?? [] }));
  const unhealthy = [...runbookState.streams.values()].filter(({ verdict }) => verdict !== 'healthy');
  const lost = new Set(runbookState.streamsWithVerdict(...recoverableStatuses).map(({ name }) => name));
  const restored = runbookState.restoredStreams.filter((name) => !lost.has(name));
  const hasRecovered = !isRecovering && unnumbered.some((step) => isRecoveryStep(step, runbookState));
  return {
    report,
    ...(hasRecovered && !report.closedStreams?.length && { isComplete: true }),
    steps: withRestartAdvice(withDependencies(steps, runbookState)),
    memory: { steps: shown, isRecovering, streams: unhealthy, restored },
  };
}

function listEarlierNames({ steps }: RunbookMemory, kind: RunbookStepKind): string[] {
  return steps.find((step) => step.kind === kind)?.names ?? [];
}

function isRecoveryStep({ kind, phase }: UnnumberedStep, { deadServers }: RunbookState): boolean {
  if (kind === 'removeServer') return deadServers.length > 0;
  return phase !== 'afterwards' || kind === 'restorePositions';
}

/** Returns the number of each kind of step. Earlier steps keep theirs, and no number is used twice. */
function numberSteps(steps: readonly UnnumberedStep[], earlier: readonly RecordedStep[]): Map<string, number> {
  const numbers = new Map(earlier.map(({ kind, number }) => [kind, number]));
  const current = new Set(steps.map(({ kind }) => kind));
  let previous = 0;
  for (const { kind } of rules) {
    if (current.has(kind) && !numbers.has(kind)) {
      const used = [...numbers.values()];
      const base = Math.floor(previous);
      const insertions = used.filter((number) => number > base && number < base + 1).length;
      const isLast = used.every((number) => number <= previous);
      numbers.set(kind, isLast ? base + 1 : Number(`${base}.${insertions < 9 ? '' : '9'}${(insertions % 9) + 1}`));
    }
    previous = numbers.get(kind) ?? previous;
  }
  return numbers;
}

function buildRunbookState(report: RecoveryReport, memory: RunbookMemory): RunbookState {
  const { quorumOfMeta: meta, servers } = report;
  const hasMetaQuorum = meta?.held !== false;
  const streams = new Map(report.streams.map((stream) => [stream.name, stream]));
  // The step for missing streams covers these, whatever their status was before.
  const lost = new Set(findOpenResets(report).map(({ name }) => name));
  for (const stream of memory.streams.filter(({ name }) => !lost.has(name))) {
    // Streams cannot be listed without a quorum, so an unlisted stream may still exist.
    if ((!hasMetaQuorum || recoverableStatuses.includes(stream.verdict)) && !streams.has(stream.name))
      streams.set(stream.name, stream);
  }
  const streamsByStatus = Map.groupBy(streams.values(), ({ verdict }) => verdict);
  const streamsWithVerdict: RunbookState['streamsWithVerdict'] = (...verdicts) =>
    verdicts.flatMap((verdict) => streamsByStatus.get(verdict) ?? []);
  const members = hasMetaQuorum ? meta?.peers : undefined;
  const offline = [
    ...servers.filter(({ online }) => !online).map(({ name }) => name),
    ...(meta?.peers?.filter(isOffline).map(({ server }) => server) ?? []),
  ];
  // Streams continue to list a server after it was removed from the cluster.
  const isClusterMember = (name: string) => members === undefined || members.some(({ server }) => server === name);
  const deadServers = [...new Set(offline)].filter(isClusterMember).sort();
  const stranded = streamsWithVerdict('noFreeServer');
  const hasStrandedReplica = (name: string) =>
    stranded.some(({ peers }) => peers.some(({ server }) => server === name));
  return {
    report,
    streams,
    streamsWithVerdict,
    deadServers,
    unseenServers: report.allServers
      ? []
      : listEarlierNames(memory, 'removeServer').filter(
          (name) => !servers.some((each) => isSameServer(each.name, name)),
        ),
    // A rescue lasts only a few minutes, in which the dead servers must be removed.
    serversToReplace: hasMetaQuorum && !meta?.isRescued ? deadServers.filter(hasStrandedReplica) : [],
    needsOldNames: stranded.some(({ conditions }) => conditions.quorum.state === 'notMet'),
    hasMetaQuorum,
    restoredStreams: findRestoredStreams(streamsWithVerdict(...recoverableStatuses), servers, memory),
    rules: serverRules(report.serverVersion),
  };
}

/**
 * Returns the streams that need a restore or were restored. Excludes lost streams that recovered because their servers
 * came back online, since their data is unchanged.
 */
function findRestoredStreams(
  lost: readonly StreamRecovery[],
  servers: readonly RecoveryServer[],
  memory: RunbookMemory,
): string[] {
  const isOnline = (name: string) => servers.some((each) => each.name === name && each.online);
  const areServersBackOnline = listEarlierNames(memory, 'startServers').every(
    (name) => name === unknownServersPlaceholder || isOnline(name),
  );
  const before = [
    ...memory.restored,
    ...listEarlierNames(memory, 'replaceEmptied'),
    ...(areServersBackOnline
      ? []
      : [...listEarlierNames(memory, 'restore'), ...listEarlierNames(memory, 'fromMirror')]),
  ];
  return [...new Set([...lost.map(({ name }) => name), ...before])];
}

function buildStep(
  rule: StepRule,
  open: string[],
  allNames: readonly string[],
  runbookState: RunbookState,
): UnnumberedStep | undefined {
  const { kind, phase } = rule;
  const openNames = new Set(open);
  const settled = allNames
    .filter((name) => !openNames.has(name))
    .map((name) => ({ name, as: rule.getSettledState(name, runbookState) }));
  const [done, underWay] = (['done', 'underWay'] as const).map((state) =>
    settled.filter(({ as }) => as === state).map(({ name }) => name),
  ) as [string[], string[]];
  const common = { kind, phase, after: [], open, underWay, done };
  if (open.length > 0) return { ...rule.describe(open, runbookState), ...common, state: 'open' };
  if (underWay.length > 0) return { text: rule.describe(underWay, runbookState).text, ...common, state: 'underWay' };
  return done.length > 0 ? { text: rule.describeDone(done, runbookState), ...common, state: 'done' } : undefined;
}

/** Adds the advice to restart clients to the last step that restores streams. */
function withRestartAdvice(steps: readonly RunbookStep[]): RunbookStep[] {
  const last = steps.findLast(({ commands }) => commands?.some(({ id }) => id === 'restoreStream'));
  return steps.map((step) =>
    step === last ? { ...step, why: `${step.why ?? ''} ${clientRestartAdvice}`.trim() } : step,
  );
}

/** Marks each open step that must wait for other steps, and records their numbers. */
function withDependencies(steps: readonly RunbookStep[], runbookState: RunbookState): RunbookStep[] {
  const after = new Map(rules.map(({ kind, after }) => [kind, after?.(runbookState) ?? []]));
  return steps.map((step) => {
    if (step.state !== 'open') return step;
    const before = [
      ...(after.get(step.kind) ?? []),
      ...(stepsRequiringQuorum.includes(step.kind) ? ['regainMajority'] : []),
    ];
    const blockingStepNumbers = steps.flatMap(({ kind, state, number }) =>
      before.includes(kind) && state !== 'done' ? [number] : [],
    );
    return blockingStepNumbers.length === 0 ? step : { ...step, state: 'waits', after: blockingStepNumbers };
  });
}
