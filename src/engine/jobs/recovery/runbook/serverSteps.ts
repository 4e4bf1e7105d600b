import { waitingForRemoval } from './streamSteps';
import { isOffline } from '../conditions';
import { singularOrPlural, named, type RunbookState, type StepRule } from './step';

/** Placeholder for offline servers whose names are unknown. A lost quorum implies that some are offline. */
export const namelessServers = 'each unresponsive server';

const isOnline = (name: string, { report }: RunbookState) =>
  report.servers.some((server) => server.name === name && server.online);

const offlineServers = ({ dead, hasMajority }: RunbookState) =>
  hasMajority || dead.length > 0 ? [...dead] : [namelessServers];

export const startServers: StepRule = {
  kind: 'startServers',
  phase: 'first',
  concerns: offlineServers,
  settled: (name, runbookState) => (isOnline(name, runbookState) ? 'done' : undefined),
  describe: (names, { report: { quorumOfMeta: meta }, hasMajority }) => {
    const online = (meta?.size ?? 0) - names.length;
    const missing = (meta?.needed ?? 0) - online;
    const enough =
      missing > 0 && missing < names.length ? ` Starting ${missing} of them is enough to restore quorum.` : '';
    return {
      text:
        `Start ${named(names, 'servers')} if ${singularOrPlural(names, 'its disk is', 'their disks are')} intact. ` +
        'Do not remove any server from the cluster yet.',
      why:
        `A server that comes back online still has its streams.${hasMajority ? '' : enough} Once a server is removed, ` +
        'any stream that existed only on it is recreated empty on another server, and the data on the old disk is not reused.',
    };
  },
  describeDone: (names) => `${named(names, 'servers')} ${singularOrPlural(names, 'is', 'are')} responding again.`,
};

export const updateServer: StepRule = {
  kind: 'updateServer',
  phase: 'first',
  concerns: (runbookState) => runbookState.having('needsNewerServer').map(({ name }) => name),
  settled: (name, { streams }) => (streams.get(name)?.verdict === 'healthy' ? 'done' : undefined),
  describe: (names) => ({
    text: `Update the server that keeps ${named(names)} offline.`,
    why: `No data is lost. The server is too old for the features that ${singularOrPlural(names, 'the stream uses', 'the streams use')}.`,
  }),
  describeDone: (names) => `${named(names)} ${singularOrPlural(names, 'is', 'are')} online.`,
};

/** Optional step to evacuate a running server that is also about to fail. */
export const evacuate: StepRule = {
  kind: 'evacuate',
  phase: 'first',
  concerns: ({ report, streams, dead, hasMajority, rules }) => {
    const alive = [...streams.values()].filter(({ peers }) => peers.some((peer) => !isOffline(peer)));
    // Observed on 2.15.2: if no server is free, the stream loses the replica.
    const hasSpareServer = alive.length > 0 && alive.every(({ conditions }) => conditions.freeServer.state === 'met');
    if (!rules.evacuatesServers || !hasMajority || !hasSpareServer || dead.length === 0) return [];
    return report.servers.filter(({ online }) => online).map(({ name }) => name);
  },
  settled: () => undefined,
  describe: () => ({
    text: 'If another server is also about to fail, move its streams to other servers while it is still running.',
    why: 'Run this as a system account user. Wait until the server is empty before you stop it.',
    typed: ['nats server cluster evacuate NAME'],
  }),
  describeDone: () => '',
};

export const regainMajority: StepRule = {
  kind: 'regainMajority',
  phase: 'ifGone',
  concerns: (runbookState) => (runbookState.hasMajority ? [] : offlineServers(runbookState)),
  settled: (_, { hasMajority }) => (hasMajority ? 'done' : undefined),
  describe: (names, { rules, streams, report }) => {
    if (rules.rescuesMeta) {
      const online = report.servers.filter((server) => server.online);
      const needed = report.allServers
        ? `${online.length}, the number of responding servers`
        : 'the number of servers that still respond';
      return {
        text: 'Rescue the cluster so that it can operate without a quorum.',
        why:
          `Run this as a system account user. When asked how many servers are needed, enter ${needed}. ` +
          'The rescue lasts five minutes, so complete the next steps within that time. ' +
          'Never run it on both sides of a network partition: the cluster would split permanently.',
        typed: ['nats server cluster rescue'],
      };
    }
    const saved = [...streams.values()].flatMap(({ name, lastVerifiedBackup: backup }) =>
      backup === undefined ? [] : [{ stream: name, source: backup.directory }],
    );
    return {
      text: `Start a new cluster, and restore the account into it.`,
      why:
        'Without a quorum, nothing can be restored, moved, or removed, and this version of nats-server cannot lower the ' +
        `quorum. Back up any streams that still respond before you stop ${singularOrPlural(names, 'the old server', 'the old servers')}.`,
      ...(saved.length === 0 ? {} : { commands: [{ id: 'restoreStream', targets: saved, elsewhere: true }] }),
    };
  },
  describeDone: (_, { report }) =>
    report.quorumOfMeta?.isRescued
      ? 'The cluster can operate without a quorum for five minutes. Complete the next steps now.'
      : 'The cluster has a quorum again.',
};

export const removeServer: StepRule = {
  kind: 'removeServer',
  phase: 'ifGone',
  concerns: ({ dead, report }) => (report.clustered ? [...dead] : []),
  settled: (name, runbookState) =>
    runbookState.dead.includes(name) || isOnline(name, runbookState) ? undefined : 'done',
  describe: (names, runbookState) => {
    const waiting = waitingForRemoval(runbookState);
    const continueText =
      `After the removal, ${named(waiting)} ${singularOrPlural(waiting, 'resumes', 'resume')} with the remaining replicas ` +
      'and may be missing the latest messages.';
    return {
      text: `Remove ${named(names, 'servers')} from the cluster.`,
      why: [
        `Until then, ${singularOrPlural(names, 'it still counts', 'they still count')} toward the quorum size.`,
        ...(waiting.length === 0 ? [] : [continueText]),
        runbookState.rules.removedServersReturn
          ? 'Data that exists only on the disk of a removed server is not reused.'
          : 'A removed server can rejoin only under a different name.',
      ].join(' '),
      commands: names.map((server) => ({ id: 'removePeer', targets: [{ server }] })),
    };
  },
  describeDone: (names) =>
    `${named(names, 'servers')} ${singularOrPlural(names, 'was', 'were')} removed from the cluster.`,
  after: ({ report }) => [
    ...(['regainMajority', 'restore', 'fromMirror', 'keepDisks', 'goOnWithRest', 'removePeer'] as const),
    // A rescue lasts only a few minutes, which leaves no time to add a server.
    ...(report.quorumOfMeta?.isRescued ? [] : (['addServer'] as const)),
  ],
};
