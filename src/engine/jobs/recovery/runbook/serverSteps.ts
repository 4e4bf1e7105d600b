import { waitingForRemoval } from './streamSteps';
import { isOffline } from '../conditions';
import { forNumber, named, type Sight, type StepRule } from './step';

/** Placeholder for offline servers whose names are unknown. A lost quorum implies that some are offline. */
export const namelessServers = 'what does not answer';

const isOnline = (name: string, { report }: Sight) =>
  report.servers.some((server) => server.name === name && server.online);

const away = ({ dead, hasMajority }: Sight) => (hasMajority || dead.length > 0 ? [...dead] : [namelessServers]);

export const startServers: StepRule = {
  kind: 'startServers',
  phase: 'first',
  concerns: away,
  settled: (name, sight) => (isOnline(name, sight) ? 'done' : undefined),
  describe: (names, { report: { quorumOfMeta: meta }, hasMajority }) => {
    const online = (meta?.size ?? 0) - names.length;
    const missing = (meta?.needed ?? 0) - online;
    const enough =
      missing > 0 && missing < names.length
        ? ` ${missing} of them ${missing === 1 ? 'is' : 'are'} enough for a majority.`
        : '';
    return {
      text: `Start ${named(names, 'servers')}, if ${forNumber(names, 'its disk is', 'their disks are')} still there. Remove no server from the cluster yet.`,
      why:
        `A server that comes back brings its streams with it.${hasMajority ? '' : enough} Once it is removed, a stream that lived on it ` +
        'alone comes up empty on another one, and what is on the old disk is not taken back.',
    };
  },
  describeDone: (names) => `${named(names, 'servers')} ${forNumber(names, 'answers', 'answer')} again.`,
};

export const updateServer: StepRule = {
  kind: 'updateServer',
  phase: 'first',
  concerns: (sight) => sight.having('needsNewerServer').map(({ name }) => name),
  settled: (name, { streams }) => (streams.get(name)?.verdict === 'healthy' ? 'done' : undefined),
  describe: (names) => ({
    text: `Update the server that keeps ${named(names)} offline.`,
    why: 'Nothing is lost: it is too old for what they need.',
  }),
  describeDone: (names) => `${named(names)} ${forNumber(names, 'is', 'are')} online.`,
};

/** Optional step to evacuate a running server that is also about to fail. */
export const evacuate: StepRule = {
  kind: 'evacuate',
  phase: 'first',
  concerns: ({ report, streams, dead, hasMajority, rules }) => {
    const alive = [...streams.values()].filter(({ peers }) => peers.some((peer) => !isOffline(peer)));
    // Observed on 2.15.2: if no server is free, the stream loses the replica.
    const hasRoom = alive.length > 0 && alive.every(({ conditions }) => conditions.freeServer.state === 'met');
    if (!rules.evacuatesServers || !hasMajority || !hasRoom || dead.length === 0) return [];
    return report.servers.filter(({ online }) => online).map(({ name }) => name);
  },
  settled: () => undefined,
  describe: () => ({
    text: 'Only if another server is about to fail too: move its streams away while it still runs.',
    why: 'As a user of the system account. Wait until nothing is left on it before you stop it.',
    typed: ['nats server cluster evacuate NAME'],
  }),
  describeDone: () => '',
};

export const regainMajority: StepRule = {
  kind: 'regainMajority',
  phase: 'ifGone',
  concerns: (sight) => (sight.hasMajority ? [] : away(sight)),
  settled: (_, { hasMajority }) => (hasMajority ? 'done' : undefined),
  describe: (names, { rules, streams, report }) => {
    if (rules.rescuesMeta) {
      const online = report.servers.filter((server) => server.online);
      const needed = report.allServers ? `${online.length}, those that answer` : 'as many as still answer';
      return {
        text: 'Let the cluster go on without a majority.',
        why:
          `As a user of the system account. It asks how many servers are needed: ${needed}. That holds ` +
          'for five minutes, in which the next steps are to be done. Never do so on two sides of a broken link: they part for ever.',
        typed: ['nats server cluster rescue'],
      };
    }
    const saved = [...streams.values()].flatMap(({ name, lastVerifiedBackup: backup }) =>
      backup === undefined ? [] : [{ stream: name, source: backup.directory }],
    );
    return {
      text: `Start a new cluster, and restore the account into it.`,
      why:
        'Without a majority nothing can be restored, moved or removed, and this version of nats-server cannot go on with ' +
        `less. Back up what still answers before you stop ${forNumber(names, 'the old server', 'the old servers')}.`,
      ...(saved.length === 0 ? {} : { commands: [{ id: 'restoreStream', targets: saved, elsewhere: true }] }),
    };
  },
  describeDone: (_, { report }) =>
    report.quorumOfMeta?.isRescued
      ? 'The cluster goes on without a majority, for five minutes: take the next steps now.'
      : 'The cluster has its majority again.',
};

export const removeServer: StepRule = {
  kind: 'removeServer',
  phase: 'ifGone',
  concerns: ({ dead, report }) => (report.clustered ? [...dead] : []),
  settled: (name, sight) => (sight.dead.includes(name) || isOnline(name, sight) ? undefined : 'done'),
  describe: (names, sight) => {
    const waiting = waitingForRemoval(sight);
    const goOn = `${named(waiting)} then ${forNumber(waiting, 'goes', 'go')} on with what is left, and may lack the newest messages.`;
    return {
      text: `Remove ${named(names, 'servers')} from the cluster.`,
      why: [
        `Until then ${forNumber(names, 'it counts', 'they count')} for the majority.`,
        ...(waiting.length === 0 ? [] : [goOn]),
        sight.rules.removedServersReturn
          ? 'What only an old disk holds is not taken back after that.'
          : 'After that a server comes back only under another name.',
      ].join(' '),
      commands: names.map((server) => ({ id: 'removePeer', targets: [{ server }] })),
    };
  },
  describeDone: (names) => `${named(names, 'servers')} ${forNumber(names, 'is', 'are')} removed from the cluster.`,
  after: ({ report }) => [
    ...(['regainMajority', 'restore', 'fromMirror', 'keepDisks', 'goOnWithRest', 'removePeer'] as const),
    // A rescue lasts only a few minutes, which leaves no time to add a server.
    ...(report.quorumOfMeta?.isRescued ? [] : (['addServer'] as const)),
  ],
};
