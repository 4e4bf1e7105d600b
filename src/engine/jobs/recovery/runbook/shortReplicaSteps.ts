import type { StreamRecovery } from '../../../results/recoveryResults';
import { joinFirstNames } from '../../../util/text/format';
import { isOffline, listReplicasToHeal, needsHealing } from '../risks/peerStates';
import { groupPeerRemovals } from './replicaSteps';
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
const maxNamedStreams = 50;

export const moveLeadersRule: StepRule = {
  kind: 'moveLeaders',
  phase: 'first',
  findAffected: ({ streams }) => namesOf([...streams.values()].filter((each) => listShortLeaders(each).length > 0)),
  getSettledState: (name, { streams }) => (streams.has(name) ? 'done' : undefined),
  describe: (names, runbookState) => {
    const targets = lookUpStreams(names, runbookState.streams)
      .sort((a, b) => Number(isDoubtful(a)) - Number(isDoubtful(b)))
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
  findAffected: (runbookState) => namesOf(findStreamsToHeal(runbookState).filter(canRemovePeer)),
  getSettledState: settleWhenHealthy,
  describe: (names, runbookState) => ({
    text: `Remove ${formatShortServers(names, runbookState)} from the peers of ${formatNamesOrCount(names)}, so that a spare server gets a complete copy.`,
    why: describeHealing(names, runbookState),
    commands: groupPeerRemovals(
      lookUpStreams(names, runbookState.streams).flatMap((stream) =>
        listReplicasToHeal(stream).map(({ server }) => ({ stream: stream.name, server })),
      ),
    ),
  }),
  describeDone: describeReplicated,
  after: () => ['moveLeaders'],
};

/** This step has no commands, because it stops a server, and its conditions concern all accounts. */
export const healReplicaRule: StepRule = {
  kind: 'healReplica',
  phase: 'first',
  findAffected: (runbookState) => namesOf(findStreamsToHeal(runbookState).filter((each) => !canRemovePeer(each))),
  getSettledState: settleWhenHealthy,
  describe: (names, runbookState) => ({
    text: `Heal the replicas of ${formatNamesOrCount(names)} on ${formatShortServers(names, runbookState)}: see "Heal a short replica" in the manual.`,
    why: `A restart does not heal them. ${describeHealing(names, runbookState)}`,
  }),
  describeDone: describeReplicated,
  after: () => ['moveLeaders'],
};

/** Returns the doubtful streams first, because an assessment finds them only while another replica is short. */
function findStreamsToHeal({ streamsWithVerdict }: RunbookState): StreamRecovery[] {
  const doubtful = streamsWithVerdict('healthy', 'healsByItself', 'consumerAhead', 'behindBackup').filter(isDoubtful);
  return [...doubtful.filter(({ peers }) => !peers.some(isOffline)), ...streamsWithVerdict('shortReplica')];
}

function isDoubtful({ doubtfulReplica }: StreamRecovery): boolean {
  return doubtfulReplica !== undefined;
}

function canRemovePeer(stream: StreamRecovery): boolean {
  return listReplicasToHeal(stream).length === 1 && stream.conditions.freeServer.candidate !== undefined;
}

/** Returns the consumers of a stream that a short replica leads, and the stream itself if it leads that too. */
function listShortLeaders(recovery: StreamRecovery): RunbookCommand['targets'] {
  const { name: stream, leader } = recovery;
  return listReplicasToHeal(recovery).flatMap(({ server, ledConsumers }) => [
    ...ledConsumers.map((consumer) => ({ stream, consumer })),
    ...(server === leader ? [{ stream }] : []),
  ]);
}

function findCompleteReplica(stream: StreamRecovery): string | undefined {
  const complete = stream.peers.filter((peer) => !isOffline(peer) && !needsHealing(stream, peer.server));
  return (complete.find(({ state }) => state === 'current') ?? complete[0])?.server;
}

function formatShortServers(names: readonly string[], { streams }: RunbookState): string {
  const replicas = lookUpStreams(names, streams).flatMap(listReplicasToHeal);
  return formatNamesOrCount([...new Set(replicas.map(({ server }) => server))].sort(), 'servers') || 'their servers';
}

function describeHealing(names: readonly string[], runbookState: RunbookState): string {
  const servers = formatShortServers(names, runbookState);
  const doubtful = namesOf(lookUpStreams(names, runbookState.streams).filter(isDoubtful));
  const included =
    doubtful.length === 0
      ? ''
      : `this step includes ${joinFirstNames(doubtful, maxNamedStreams)}. For the same reason, `;
  return (
    `Running workers can hide a small gap, so ${included}heal the interest streams of every other account on ${servers} too, if two other servers have complete, current replicas. ` +
    `Do not restart another server before this step is done, because that can move leaders to ${servers}.`
  );
}
