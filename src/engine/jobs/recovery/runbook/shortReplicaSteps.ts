import type { StreamRecovery } from '../../../results/recoveryResults';
import { isOffline, isShortReplica, listShortReplicas } from '../risks/peerStates';
import { buildPeerRemovalCommands } from './replicaSteps';
import {
  describeReplicated,
  formatNamesOrCount,
  lookUpStreams,
  namesOf,
  settleWhenHealthy,
  singularOrPlural,
  type RunbookCommand,
  type RunbookState,
  type StepRule,
} from './step';

/** Maximum number of leaders that the step handles. The next assessment shows more. */
const maxStepDowns = 20;

export const moveLeadersRule: StepRule = {
  kind: 'moveLeaders',
  phase: 'first',
  findAffected: ({ streams }) => namesOf([...streams.values()].filter((each) => listShortLeaders(each).length > 0)),
  getSettledState: (name, { streams }) => (streams.has(name) ? 'done' : undefined),
  describe: (names, runbookState) => {
    const targets = lookUpStreams(names, runbookState.streams)
      .flatMap((stream) => {
        const server = runbookState.rules.supportsPreferredLeader ? findCompleteReplica(stream) : undefined;
        return listShortLeaders(stream).map((target) => ({ ...target, ...(server !== undefined && { server }) }));
      })
      // Only the leader of a consumer skips messages.
      .sort((a, b) => Number(a.consumer === undefined) - Number(b.consumer === undefined));
    const rest = targets.length > maxStepDowns ? ' The next assessment lists the remaining leaders.' : '';
    return {
      text: `Move the leaders of ${formatNamesOrCount(names)} and ${singularOrPlural(names, 'its', 'their')} consumers away from ${formatShortServers(names, runbookState)}.`,
      why: `Do this now. Once a consumer has skipped a message, the other replicas delete it too.${rest}`,
      commands: targets.slice(0, maxStepDowns).map((target) => ({ id: 'stepDown', targets: [target] })),
    };
  },
  describeDone: (names) =>
    `No short replica leads ${formatNamesOrCount(names)} or ${singularOrPlural(names, 'its', 'their')} consumers.`,
};

export const removeShortPeerRule: StepRule = {
  kind: 'removeShortPeer',
  phase: 'first',
  findAffected: ({ streamsWithVerdict }) => namesOf(streamsWithVerdict('shortReplica').filter(canRemovePeer)),
  getSettledState: settleWhenHealthy,
  describe: (names, runbookState) => ({
    text: `Remove ${formatShortServers(names, runbookState)} from the peers of ${formatNamesOrCount(names)}, so that a spare server gets a complete copy.`,
    why: describeLeaderRisk(names, runbookState),
    commands: buildPeerRemovalCommands(names, runbookState),
  }),
  describeDone: describeReplicated,
  after: () => ['moveLeaders'],
};

/** This step has no commands, because it stops a server, and its conditions concern all accounts. */
export const healReplicaRule: StepRule = {
  kind: 'healReplica',
  phase: 'first',
  findAffected: ({ streamsWithVerdict }) =>
    namesOf(streamsWithVerdict('shortReplica').filter((each) => !canRemovePeer(each))),
  getSettledState: settleWhenHealthy,
  describe: (names, runbookState) => ({
    text: `Heal the replicas of ${formatNamesOrCount(names)} on ${formatShortServers(names, runbookState)}: see "Heal a short replica" in the manual.`,
    why: `A restart does not heal them. ${describeLeaderRisk(names, runbookState)}`,
  }),
  describeDone: describeReplicated,
  after: () => ['moveLeaders'],
};

function canRemovePeer({ command }: StreamRecovery): boolean {
  return command?.id === 'removePeer';
}

/** Returns the consumers of a stream that a short replica leads, and the stream itself if it leads that too. */
function listShortLeaders(recovery: StreamRecovery): RunbookCommand['targets'] {
  const { name: stream, leader } = recovery;
  return listShortReplicas(recovery).flatMap(({ server, ledConsumers }) => [
    ...ledConsumers.map((consumer) => ({ stream, consumer })),
    ...(server === leader ? [{ stream }] : []),
  ]);
}

function findCompleteReplica(stream: StreamRecovery): string | undefined {
  const complete = stream.peers.filter((peer) => !isOffline(peer) && !isShortReplica(stream, peer.server));
  return (complete.find(({ state }) => state === 'current') ?? complete[0])?.server;
}

function formatShortServers(names: readonly string[], { streams }: RunbookState): string {
  const replicas = lookUpStreams(names, streams).flatMap(({ shortReplicas = [] }) => shortReplicas);
  return formatNamesOrCount([...new Set(replicas.map(({ server }) => server))].sort(), 'servers') || 'their servers';
}

function describeLeaderRisk(names: readonly string[], runbookState: RunbookState): string {
  return `Do not restart another server before this step is done, because that can move leaders to ${formatShortServers(names, runbookState)}.`;
}
