import type { StreamRecovery } from '../../../results/recoveryResults';
import { describeScaleUpRisk, isRiskyScaleUp } from '../../server/interestAdvice';
import { isOffline } from '../risks/peerStates';
import {
  describeAvailable,
  describeBackedUp,
  describeReplicated,
  formatNamesOrCount,
  hasRestorableBackup,
  lookUpStreams,
  namesOf,
  selectNamesByStatus,
  settleWhenHealthy,
  singularOrPlural,
  type RunbookCommand,
  type RunbookState,
  type StepRule,
} from './step';

const settleWhenBackedUp: StepRule['getSettledState'] = (name, { streams }) =>
  hasRestorableBackup(streams.get(name)) ? 'done' : undefined;

/**
 * Returns whether a stream with missing replicas is still available, meaning that its quorum is not known to be lost.
 */
const isDegraded = ({ conditions }: StreamRecovery) => conditions.quorum.state !== 'notMet';

const findStreamsLackingServers = (runbookState: RunbookState) =>
  runbookState.streamsWithVerdict('waitsForPeerRemoval', 'noFreeServer');

/**
 * Returns the streams that have lost their quorum and have no replacement server. Their peer is not removed
 * individually. They resume once the dead server is removed from the cluster.
 */
export function findStreamsAwaitingServerRemoval(runbookState: RunbookState): string[] {
  return namesOf(runbookState.streamsWithVerdict('noFreeServer').filter((each) => !isDegraded(each)));
}

export const regainLeaderRule: StepRule = {
  kind: 'regainLeader',
  phase: 'first',
  findAffected: selectNamesByStatus('noLeader'),
  getSettledState: settleWhenHealthy,
  describe: (names) => ({
    text:
      `Check the server logs for why ${formatNamesOrCount(names)} ${singularOrPlural(names, 'has', 'have')} no leader. ` +
      'If the storage is full, raise its limit and restart the servers.',
    why: 'The replicas are online, so do not replace the stream with a backup, which would delete its newer messages.',
  }),
  describeDone: describeAvailable,
};

export const backUpDegradedStreamsRule: StepRule = {
  kind: 'saveFirst',
  phase: 'first',
  findAffected: (runbookState) =>
    namesOf(findStreamsLackingServers(runbookState).filter((each) => isDegraded(each) && !hasRestorableBackup(each))),
  getSettledState: settleWhenBackedUp,
  describe: (names) => ({
    text: `Back up ${formatNamesOrCount(names)}.`,
    why:
      `${singularOrPlural(names, 'It has', 'They have')} fewer replicas than before and no verified backup. ` +
      'Another failure could cause permanent data loss.',
    commands: [{ id: 'backupStream', targets: names.map((stream) => ({ stream })) }],
  }),
  describeDone: describeBackedUp,
};

export const resumeWithRemainingReplicasRule: StepRule = {
  kind: 'goOnWithRest',
  phase: 'ifGone',
  findAffected: (runbookState) =>
    namesOf(runbookState.streamsWithVerdict('waitsForPeerRemoval').filter((each) => !isDegraded(each))),
  getSettledState: settleWhenHealthy,
  describe: (names, runbookState) => ({
    text: `Resume ${formatNamesOrCount(names)} with the remaining replicas.`,
    why:
      `${singularOrPlural(names, 'It has', 'They have')} no quorum, so nothing can be written. Once the lost peer is removed, ` +
      `${singularOrPlural(names, 'it resumes', 'they resume')} but may be missing the latest messages.` +
      describeUncheckedPlacement(names, runbookState),
    commands: buildPeerRemovalCommands(names, runbookState),
  }),
  describeDone: describeAvailable,
};

export const removePeerRule: StepRule = {
  kind: 'removePeer',
  phase: 'ifGone',
  findAffected: (runbookState) => namesOf(runbookState.streamsWithVerdict('waitsForPeerRemoval').filter(isDegraded)),
  getSettledState: settleWhenHealthy,
  describe: (names, runbookState) => {
    const found = lookUpStreams(names, runbookState.streams);
    const offlineServerNames = new Set<string>();
    for (const { peers } of found) for (const peer of peers) if (isOffline(peer)) offlineServerNames.add(peer.server);
    return {
      text: `Remove ${formatNamesOrCount([...offlineServerNames], 'servers')} from the peers of ${formatNamesOrCount(names)}, so that another server can take over.`,
      why: `The new peer copies all messages from the other replicas, and no message is lost.${describeUncheckedPlacement(names, runbookState)}`,
      commands: buildPeerRemovalCommands(names, runbookState),
    };
  },
  describeDone: describeReplicated,
  // The new peer copies the leader.
  after: () => ['moveLeaders'],
};

export const addServerRule: StepRule = {
  kind: 'addServer',
  phase: 'ifGone',
  findAffected: ({ streamsWithVerdict, deadServers, hasMetaQuorum }) => {
    const hasDeadPeer = ({ peers }: StreamRecovery) => peers.some(({ server }) => deadServers.includes(server));
    return hasMetaQuorum ? namesOf(streamsWithVerdict('noFreeServer').filter((each) => !hasDeadPeer(each))) : [];
  },
  getSettledState: (name, { streams }) => (streams.has(name) ? 'done' : undefined),
  describe: (names, runbookState) => ({
    text: 'Add a server to the cluster, under a new name.',
    why:
      `${formatNamesOrCount(names)} ${singularOrPlural(names, 'has', 'have')} fewer replicas than configured. ` +
      `The cluster assigns a missing replica when a server joins.${warnOfScaleUp(names, runbookState)}`,
  }),
  describeDone: (names) => `The replicas of ${formatNamesOrCount(names)} can be placed again.`,
};

export const backUpHealthyStreamsRule: StepRule = {
  kind: 'backUp',
  phase: 'afterwards',
  findAffected: (runbookState) =>
    namesOf(runbookState.streamsWithVerdict('healthy').filter((each) => each.lastVerifiedBackup === undefined)),
  getSettledState: settleWhenBackedUp,
  describe: (names) => ({
    text: `Back up ${formatNamesOrCount(names)}.`,
    why: `${singularOrPlural(names, 'It has', 'They have')} no verified backup.`,
    commands: [{ id: 'backupStream', targets: names.map((stream) => ({ stream })) }],
  }),
  describeDone: describeBackedUp,
};

/** Returns a warning about the interest streams that have only one replica left, or an empty string. */
function warnOfScaleUp(names: readonly string[], { streams, report }: RunbookState): string {
  const atRisk = lookUpStreams(names, streams).filter(({ hasInterestRetention, peers, replicas }) =>
    isRiskyScaleUp({ hasInterestRetention, from: peers.length, to: replicas }, report.serverVersion),
  );
  return atRisk.length === 0 ? '' : ` ${describeScaleUpRisk(formatNamesOrCount(namesOf(atRisk)))}`;
}

/** Returns a warning if the placement rules for a spare server could not be checked, or an empty string. */
function describeUncheckedPlacement(names: readonly string[], { streams, rules }: RunbookState): string {
  const uncertain = lookUpStreams(names, streams).find(({ conditions }) => conditions.freeServer.state !== 'met');
  if (uncertain === undefined) return '';
  const consequence = rules.refusedRemovalKeepsPeer
    ? 'the removal is rejected'
    : 'the stream loses the replica until you add a server';
  return ` ${uncertain.conditions.freeServer.seen} If no server can host the replica, ${consequence}.`;
}

/** Returns one command for each peer to remove. */
function buildPeerRemovalCommands(names: readonly string[], { streams }: RunbookState): RunbookCommand[] {
  const removals = lookUpStreams(names, streams).flatMap(({ name, command }) =>
    command?.id === 'removePeer' ? { stream: name, server: command.options.peer } : [],
  );
  return groupPeerRemovals(removals);
}

export function groupPeerRemovals(removals: readonly { stream: string; server: string }[]): RunbookCommand[] {
  const byServer = Map.groupBy(removals, ({ server }) => server);
  return [...byServer.values()].map((targets) => ({ id: 'removePeer', targets }));
}
