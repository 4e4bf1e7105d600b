import { restorableBackupOf } from '../../../catalog/queries/recoveryBackups';
import type { RecoveryReport } from '../../../results/recoveryResults';
import { reusedNameAdvice } from '../../server/interestAdvice';
import { isOffline } from '../risks/peerStates';
import { planCliRemoval } from '../risks/planCliRemoval';
import { buildNatsCommand, type ShellCommand } from '../../../util/text/shellCommand';
import { findStreamsAwaitingServerRemoval } from './replicaSteps';
import { formatNamesOrCount, singularOrPlural, type RunbookState, type RunbookText, type StepRule } from './step';

/** Placeholder for offline servers whose names are unknown. A lost quorum implies that some are offline. */
export const unknownServersPlaceholder = 'each unresponsive server';

const isOnline = (name: string, { report }: RunbookState) =>
  report.servers.some((server) => server.name === name && server.online);

const listOfflineServers = ({ deadServers: dead, hasMetaQuorum: hasQuorum }: RunbookState) =>
  hasQuorum || dead.length > 0 ? [...dead] : [unknownServersPlaceholder];

/** Builds a command for the system account. The NATS CLI selects the servers by its domain, which no flag can unset. */
function buildSystemCommand(command: string, report: RecoveryReport, domain: string | undefined): ShellCommand {
  if (planCliRemoval(report).needsOtherContext)
    return buildNatsCommand(command, [], ['--context', { placeholder: 'SYSTEM-CONTEXT WITHOUT A DOMAIN' }]);
  const context = report.systemContext ?? { placeholder: 'SYSTEM-CONTEXT' };
  return buildNatsCommand(
    command,
    [],
    [...(domain === undefined ? [] : ['--js-domain', domain]), '--context', context],
  );
}

export const startServersRule: StepRule = {
  kind: 'startServers',
  phase: 'first',
  findAffected: listOfflineServers,
  getSettledState: (name, runbookState) => (isOnline(name, runbookState) ? 'done' : undefined),
  describe: (names, { report: { quorumOfMeta: meta }, hasMetaQuorum: hasQuorum }) => {
    const online = (meta?.size ?? 0) - names.length;
    const missing = (meta?.needed ?? 0) - online;
    const quorumNote =
      missing > 0 && missing < names.length ? ` Starting ${missing} of them is enough to restore quorum.` : '';
    return {
      text:
        `Start ${formatNamesOrCount(names, 'servers')} if ${singularOrPlural(names, 'its disk is', 'their disks are')} intact. ` +
        'Do not remove any server from the cluster yet.',
      why:
        `A server that comes back online still has its streams.${hasQuorum ? '' : quorumNote} Once a server is removed, ` +
        'any stream that existed only on it is recreated empty on another server, and the data on the old disk is not reused.',
    };
  },
  describeDone: (names) =>
    `${formatNamesOrCount(names, 'servers')} ${singularOrPlural(names, 'is', 'are')} responding again.`,
};

export const updateServerRule: StepRule = {
  kind: 'updateServer',
  phase: 'first',
  findAffected: (runbookState) => runbookState.streamsWithVerdict('needsNewerServer').map(({ name }) => name),
  getSettledState: (name, { streams }) => (streams.get(name)?.verdict === 'healthy' ? 'done' : undefined),
  describe: (names) => ({
    text: `Update the server that keeps ${formatNamesOrCount(names)} offline.`,
    why: `No data is lost. The server is too old for the features that ${singularOrPlural(names, 'the stream uses', 'the streams use')}.`,
  }),
  describeDone: (names) => `${formatNamesOrCount(names)} ${singularOrPlural(names, 'is', 'are')} online.`,
};

/** Optional step to evacuate a running server that is also about to fail. */
export const evacuateServerRule: StepRule = {
  kind: 'evacuate',
  phase: 'first',
  findAffected: ({ report, streams, deadServers: dead, hasMetaQuorum: hasQuorum, rules }) => {
    const reachableStreams = [...streams.values()].filter(({ peers }) => peers.some((peer) => !isOffline(peer)));
    // Observed on 2.15.2: if no server is free, the stream loses the replica.
    const hasSpareServer =
      reachableStreams.length > 0 && reachableStreams.every(({ conditions }) => conditions.freeServer.state === 'met');
    if (!rules.supportsServerEvacuation || !hasQuorum || !hasSpareServer || dead.length === 0) return [];
    return report.servers.filter(({ online }) => online).map(({ name }) => name);
  },
  getSettledState: () => undefined,
  describe: (_, { report }) => ({
    text: 'If another server is also about to fail, move its streams to other servers while it is still running.',
    why: 'Run this command as a system account user. Wait until the server has no streams before you stop it.',
    typed: [buildSystemCommand('server cluster evacuate NAME', report, planCliRemoval(report).domain)],
  }),
  describeDone: () => '',
};

export const regainQuorumRule: StepRule = {
  kind: 'regainMajority',
  phase: 'ifGone',
  findAffected: (runbookState) => (runbookState.hasMetaQuorum ? [] : listOfflineServers(runbookState)),
  getSettledState: (_, { hasMetaQuorum: hasQuorum }) => (hasQuorum ? 'done' : undefined),
  describe: (names, runbookState) => {
    const { rules, streams, report } = runbookState;
    const text = describeReplacement(names);
    const why = [
      'The cluster then resumes with the data of the running servers. From nats-server 2.12, it waits until every lost server is replaced.',
      describeEmptyRestart(runbookState, 'Stop the publishers first, and recover the streams afterward.'),
      reusedNameAdvice,
    ].join(' ');
    if (rules.supportsMetaRescue) {
      const online = report.servers.filter((server) => server.online);
      const needed = report.allServers
        ? `${online.length}, the number of responding servers`
        : 'the number of servers that still respond';
      const rescueAdvice =
        `If you cannot start replacements, rescue the cluster with this command. When asked how many servers are needed, enter ${needed}. ` +
        'The rescue lasts five minutes, so complete the next steps within that time. ' +
        'Never run it on both sides of a network partition: the cluster would split permanently.';
      return {
        text,
        why: `${why} ${rescueAdvice}`,
        typed: [buildSystemCommand('server cluster rescue', report, report.quorumOfMeta?.domain)],
      };
    }
    const restoreTargets = [...streams.values()].flatMap(({ name, lastVerifiedBackup }) => {
      const backup = restorableBackupOf(lastVerifiedBackup);
      return backup === undefined ? [] : [{ stream: name, source: backup.directory }];
    });
    return {
      text,
      why: `${why} If you cannot start replacements, back up the streams that still respond, and restore the account into a new cluster.`,
      ...(restoreTargets.length === 0
        ? {}
        : { commands: [{ id: 'restoreStream', targets: restoreTargets, elsewhere: true }] }),
    };
  },
  describeDone: (_, { report }) =>
    report.quorumOfMeta?.isRescued
      ? 'The cluster can operate without a quorum for five minutes. Complete the next steps now.'
      : 'The cluster has a quorum again.',
};

export const replaceServerRule: StepRule = {
  kind: 'replaceServer',
  phase: 'ifGone',
  findAffected: ({ serversToReplace }) => [...serversToReplace],
  getSettledState: (name, runbookState) => {
    const { hasMetaQuorum, streamsWithVerdict } = runbookState;
    const canPlaceReplicas = hasMetaQuorum && streamsWithVerdict('noFreeServer').length === 0;
    return canPlaceReplicas || isOnline(name, runbookState) ? 'done' : undefined;
  },
  describe: (names, runbookState) =>
    runbookState.needsOldNames ? describeOldNameStep(names, runbookState) : describeNewNameStep(names),
  describeDone: (names, runbookState) =>
    names.every((name) => isOnline(name, runbookState))
      ? `${formatNamesOrCount(names, 'servers')} ${singularOrPlural(names, 'is', 'are')} in the cluster again.`
      : `The replicas of ${formatNamesOrCount(names, 'servers')} can be placed on other servers.`,
  after: () => ['restore', 'fromMirror', 'keepDisks'],
};

function describeNewNameStep(names: readonly string[]): RunbookText {
  return {
    text: `Start a replacement for ${formatNamesOrCount(names, 'servers')} under a new server name, with the same tags and an empty disk.`,
    why: `Wait until it has joined the cluster. It gets the replicas once the lost server is removed. Reuse the old name only if it cannot change. ${reusedNameAdvice}`,
  };
}

function describeOldNameStep(names: readonly string[], runbookState: RunbookState): RunbookText {
  return {
    text: describeReplacement(names),
    why: [
      describeEmptyRestart(runbookState, 'Recover or delete them first.'),
      'Streams with a replica on another server are copied to the replacement, and then need no peer removal.',
      reusedNameAdvice,
      'Alternatively, add a spare server under a new name. This runbook then lists the peers to remove.',
    ].join(' '),
  };
}

/**
 * Returns the instruction to replace servers. Two empty servers that start together can elect one of themselves and
 * discard the cluster's streams (seen on 2.9.10).
 */
function describeReplacement(names: readonly string[]): string {
  const text = `Start a replacement for ${formatNamesOrCount(names, 'servers')} under the same server name, even with an empty disk.`;
  const isSingleServer = names.length === 1 && !names.includes(unknownServersPlaceholder);
  return isSingleServer
    ? text
    : `${text} Start one at a time, and wait at least a minute after each, or until its replicas are current.`;
}

/** Warns about the streams that an empty replacement would recreate without their messages. */
function describeEmptyRestart({ streamsWithVerdict }: RunbookState, advice: string): string {
  const lost = streamsWithVerdict('restoreFromBackup', 'restoreFromMirror', 'noWayBack').map(({ name }) => name);
  const warning =
    'A stream of any account that has no running replica starts again empty and accepts messages from sequence 1.';
  return lost.length === 0 ? warning : `${warning} This applies to ${formatNamesOrCount(lost)}. ${advice}`;
}

const unseenServerNote =
  'Without a system context, this step stays open even after the removal. Skip it for a server that has returned.';

export const removeServerRule: StepRule = {
  kind: 'removeServer',
  phase: 'ifGone',
  findAffected: ({ deadServers, unseenServers, serversToReplace, needsOldNames, hasMetaQuorum, report }) => {
    const isReused = (name: string) => needsOldNames && serversToReplace.includes(name);
    return report.clustered && hasMetaQuorum
      ? [...deadServers, ...unseenServers].filter((name) => !isReused(name))
      : [];
  },
  getSettledState: (name, runbookState) =>
    runbookState.deadServers.includes(name) || isOnline(name, runbookState) ? undefined : 'done',
  describe: (names, runbookState) => {
    const waiting = findStreamsAwaitingServerRemoval(runbookState);
    const continueText =
      `After the removal, ${formatNamesOrCount(waiting)} ${singularOrPlural(waiting, 'resumes', 'resume')} with the remaining replicas ` +
      'and may be missing the latest messages.';
    return {
      text: `Remove ${formatNamesOrCount(names, 'servers')} from the cluster.`,
      why: [
        `The single-replica streams that other accounts have on ${singularOrPlural(names, 'it', 'them')} would restart empty, and their single-replica consumers would lose their positions, so assess and restore those accounts first.`,
        `Until the removal, ${singularOrPlural(names, 'it still counts', 'they still count')} toward the quorum size.`,
        ...(waiting.length === 0 ? [] : [continueText]),
        runbookState.rules.removedServersRejoin
          ? 'Data that exists only on the disk of a removed server is not reused.'
          : 'A removed server can rejoin only under a different name.',
        ...planCliRemoval(runbookState.report).preparations,
        ...(runbookState.unseenServers.length === 0 ? [] : [unseenServerNote]),
      ].join(' '),
      commands: names.map((server) => ({ id: 'removePeer', targets: [{ server }] })),
    };
  },
  describeDone: (names) =>
    `${formatNamesOrCount(names, 'servers')} ${singularOrPlural(names, 'was', 'were')} removed from the cluster.`,
  after: ({ needsOldNames }) => [
    ...(['moveLeaders', 'restore', 'fromMirror', 'keepDisks', 'goOnWithRest', 'removePeer'] as const),
    ...(needsOldNames ? [] : ['replaceServer' as const]),
  ],
};
