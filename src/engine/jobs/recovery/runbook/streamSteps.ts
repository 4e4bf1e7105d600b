import type { RecoveryVerdict, StreamRecovery } from '../../../recoveryResults';
import { isOffline } from '../conditions';
import { forNumber, named, type RunbookCommand, type Sight, type StepRule } from './step';
import { typedLine } from './typedLine';
import { countOf } from '../../../util/countOf';

/** Maximum number of per-stream command lines or commands shown in a step. The rest appear as these are completed. */
const mostSingle = 5;

const namesOf = (streams: readonly StreamRecovery[]) => streams.map(({ name }) => name);
const withVerdict = (verdict: RecoveryVerdict) => (sight: Sight) => namesOf(sight.having(verdict));

const whenWell: StepRule['settled'] = (name, { streams }) => {
  const verdict = streams.get(name)?.verdict;
  return verdict === 'healthy' ? 'done' : verdict === 'healsByItself' ? 'underWay' : undefined;
};

const whenSaved: StepRule['settled'] = (name, { streams }) =>
  streams.get(name)?.lastVerifiedBackup === undefined ? undefined : 'done';

const isThereAgain = (names: readonly string[]) => `${named(names)} ${forNumber(names, 'is', 'are')} there again.`;
const isWhole = (names: readonly string[]) => `${named(names)} ${forNumber(names, 'is', 'are')} whole again.`;
const isSaved = (names: readonly string[]) => `${named(names)} ${forNumber(names, 'has', 'have')} a verified backup.`;

/**
 * Returns whether a stream with missing replicas is still available, meaning that its quorum is not known to be lost.
 */
const isDegraded = ({ conditions }: StreamRecovery) => conditions.quorum.state !== 'notMet';

const lacksServers = (sight: Sight) => sight.having('waitsForPeerRemoval', 'noFreeServer');

const hasNoFreeServer = ({ conditions }: StreamRecovery) => conditions.freeServer.state === 'notMet';

/**
 * Returns the streams that have lost their quorum and have no replacement server. Their peer is not removed
 * individually. They resume once the dead server is removed from the cluster.
 */
export function waitingForRemoval(sight: Sight): string[] {
  return namesOf(lacksServers(sight).filter((each) => !isDegraded(each) && hasNoFreeServer(each)));
}

export const saveFirst: StepRule = {
  kind: 'saveFirst',
  phase: 'first',
  concerns: (sight) =>
    namesOf(lacksServers(sight).filter((each) => isDegraded(each) && each.lastVerifiedBackup === undefined)),
  settled: whenSaved,
  describe: (names) => ({
    text: `Back up ${named(names)}.`,
    why: `${forNumber(names, 'It has', 'They have')} fewer replicas than before and no verified backup: the next loss may be the last.`,
    commands: [{ id: 'backupStream', targets: names.map((stream) => ({ stream })) }],
  }),
  describeDone: isSaved,
};

export const replaceEmptied: StepRule = {
  kind: 'replaceEmptied',
  phase: 'first',
  concerns: withVerdict('behindBackup'),
  settled: whenWell,
  describe: (names, sight) => ({
    text: `Restore ${named(names)} from before the reset, or accept the reset.`,
    why:
      `${forNumber(names, 'The stream is', 'The streams are')} available but no longer ${forNumber(names, 'holds', 'hold')} the messages that were backed up. ` +
      'A restore first takes a safety backup of the messages that were published since. Accept the reset if the loss was intended.',
    commands: [...restoreOf(names, sight), { id: 'acceptReset', targets: names.map((stream) => ({ stream })) }],
  }),
  describeDone: (names) => `${named(names)} ${forNumber(names, 'has', 'have')} no open reset.`,
};

/** Step that replaces the leftover of a failed restore from a backup, or deletes it if there is no backup. */
export const redoRestore: StepRule = {
  kind: 'redoRestore',
  phase: 'first',
  concerns: withVerdict('leftByRestore'),
  settled: (name, sight) => (sight.streams.has(name) ? whenWell(name, sight) : 'done'),
  describe: (names, sight) => {
    const unsaved = find(names, sight.streams).filter((each) => each.lastVerifiedBackup === undefined);
    const saved = names.filter((name) => unsaved.every((each) => each.name !== name));
    const cleanUp = namesOf(unsaved);
    const todo = [
      ...(saved.length === 0 ? [] : [`Restore ${named(saved)} once more.`]),
      ...(cleanUp.length === 0 ? [] : [`Clean up what is left of ${named(cleanUp)}.`]),
    ];
    return {
      text: todo.join(' '),
      why: whyRedone(names, sight),
      commands: [
        ...(saved.length === 0 ? [] : restoreOf(saved, sight)),
        ...(cleanUp.length === 0
          ? []
          : [{ id: 'cleanUpRestore' as const, targets: cleanUp.map((stream) => ({ stream })) }]),
      ],
    };
  },
  describeDone: (names) => `Nothing is left of the failed restore of ${named(names)}.`,
};

/**
 * Explains the step. Only this machine records failed restores, so without such a record the stream may have a
 * different problem.
 */
function whyRedone(names: readonly string[], { streams }: Sight): string {
  const unsure = namesOf(find(names, streams).filter(({ leftByRestore: left }) => left?.restore === undefined));
  if (unsure.length === 0)
    return `A restore of ${forNumber(names, 'it', 'them')} failed, and ${forNumber(names, 'the name is', 'the names are')} taken since.`;
  const which = unsure.length === names.length ? forNumber(names, 'It', 'They') : named(unsure);
  return (
    `${which} ${forNumber(unsure, 'is as a restore that failed leaves it', 'are as restores that failed leave them')}. A server ` +
    'that cannot open the files of a stream shows the same: look into the log of its server before you delete anything.'
  );
}

export const restore: StepRule = {
  kind: 'restore',
  phase: 'ifGone',
  concerns: withVerdict('restoreFromBackup'),
  settled: whenWell,
  describe: (names, sight) => ({
    text: `Restore ${named(names)} from ${forNumber(names, 'its backup', 'their backups')}.`,
    why: [backupOf(names, sight), 'The cluster keeps the name of what it lost: it is given up on the way.'].join(' '),
    commands: restoreOf(names, sight),
  }),
  describeDone: isThereAgain,
};

/** Step that recovers streams from other streams that copied their messages. */
export const fromMirror: StepRule = {
  kind: 'fromMirror',
  phase: 'ifGone',
  concerns: withVerdict('restoreFromMirror'),
  settled: whenWell,
  describe: (names, { streams }) => {
    const found = find(names, streams);
    const mirrored = found.filter(({ command }) => command?.id === 'promoteMirror');
    const commands = mirrored.map(({ name: stream }): RunbookCommand => ({
      id: 'promoteMirror',
      targets: [{ stream }],
    }));
    const [only] = found;
    return {
      text: `Bring back ${named(names)} from ${forNumber(names, 'the stream that mirrors it', 'their mirrors')}.`,
      why:
        found.length === 1 && only !== undefined
          ? only.why
          : 'There is no verified backup. A mirror keeps messages that were deleted, and has other consumers.',
      ...(commands.length === 0 ? {} : { commands: commands.slice(0, mostSingle) }),
    };
  },
  describeDone: isThereAgain,
};

export const keepDisks: StepRule = {
  kind: 'keepDisks',
  phase: 'ifGone',
  concerns: withVerdict('noWayBack'),
  settled: (name, sight) => (sight.streams.has(name) ? whenWell(name, sight) : 'done'),
  describe: (names, { report }) => ({
    text: `Save what is left of the disks: nothing else holds ${named(names)}.`,
    why:
      'There is no verified backup and no mirror. If the data is lost for good, delete ' +
      `${forNumber(names, 'the stream: it would come', 'these streams: they would come')} up empty once the server is removed. ` +
      'The command line may report a timeout, as nobody answers for it, and deletes it all the same.',
    typed: names.slice(0, mostSingle).map((name) => typedLine('nats stream rm', name, report.context)),
  }),
  describeDone: (names) =>
    `${named(names)} ${forNumber(names, 'was', 'were')} given up, or ${forNumber(names, 'is', 'are')} there again.`,
};

export const goOnWithRest: StepRule = {
  kind: 'goOnWithRest',
  phase: 'ifGone',
  concerns: (sight) => namesOf(lacksServers(sight).filter((each) => !isDegraded(each) && !hasNoFreeServer(each))),
  settled: whenWell,
  describe: (names, sight) => ({
    text: `Have ${named(names)} go on with the replicas that are left.`,
    why:
      `${forNumber(names, 'It has', 'They have')} no majority, so that nothing can be written. Without the dead server ` +
      `${forNumber(names, 'it goes', 'they go')} on, and may lack the newest messages.`,
    commands: removalOf(names, sight),
  }),
  describeDone: isThereAgain,
};

export const removePeer: StepRule = {
  kind: 'removePeer',
  phase: 'ifGone',
  concerns: (sight) => namesOf(sight.having('waitsForPeerRemoval').filter(isDegraded)),
  settled: whenWell,
  describe: (names, sight) => {
    const commands = removalOf(names, sight);
    const found = find(names, sight.streams);
    const gone = new Set<string>();
    for (const { peers } of found) for (const peer of peers) if (isOffline(peer)) gone.add(peer.server);
    const isKnown = found.every(({ conditions }) => conditions.freeServer.state === 'met');
    return {
      text: `Take ${named([...gone], 'servers')} out of ${named(names)}: another server takes its place.`,
      why: commands.includes(chooseSystem) ? unsure : isKnown ? copies : `${copies} ${ifFree}`,
      commands,
    };
  },
  describeDone: isWhole,
};

export const addServer: StepRule = {
  kind: 'addServer',
  phase: 'ifGone',
  concerns: (sight) => namesOf(sight.having('noFreeServer').filter(isDegraded)),
  settled: (name, { streams }) => (streams.has(name) ? 'done' : undefined),
  describe: (names) => ({
    text: 'Add a server to the cluster, under a new name.',
    why: `${named(names)} ${forNumber(names, 'goes', 'go')} on with what is left, and no other server can take the replica that is missing.`,
  }),
  describeDone: (names) => `There is room again for the replicas of ${named(names)}.`,
};

/** Step that checks restored streams, which may be older than the streams that read from them. */
export const compare: StepRule = {
  kind: 'compare',
  phase: 'afterwards',
  concerns: ({ restored }) => [...restored],
  settled: () => undefined,
  describe: (names, { streams }) => {
    const readers = names.flatMap((name) => [
      ...(streams.get(name)?.mirrors ?? []),
      ...(streams.get(name)?.sourcedBy ?? []),
    ]);
    const reading = `${named(readers)} ${forNumber(readers, 'reads', 'read')} from what was lost`;
    return {
      text: 'Compare the configuration with its files.',
      why:
        readers.length === 0
          ? 'What was changed since the backup was made is not in it.'
          : `${reading}, and may have got further than the backup: then what comes next is missing there.`,
      commands: [{ id: 'compareWithLive', targets: [{}] }],
    };
  },
  describeDone: () => '',
  after: () => ['replaceEmptied', 'restore', 'fromMirror'],
};

export const backUp: StepRule = {
  kind: 'backUp',
  phase: 'afterwards',
  concerns: (sight) => namesOf(sight.having('healthy').filter((each) => each.lastVerifiedBackup === undefined)),
  settled: whenSaved,
  describe: (names) => ({
    text: `Back up ${named(names)}.`,
    why: `${forNumber(names, 'It has', 'They have')} no verified backup.`,
    commands: [{ id: 'backupStream', targets: names.map((stream) => ({ stream })) }],
  }),
  describeDone: isSaved,
};

/** Looks up streams by name in the map, because there may be thousands. */
function find(names: readonly string[], streams: Sight['streams']): StreamRecovery[] {
  return names.map((name) => streams.get(name)).filter((stream) => stream !== undefined);
}

function restoreOf(names: readonly string[], { streams }: Sight): RunbookCommand[] {
  const targets: { stream: string; source: string }[] = [];
  for (const { name: stream, lastVerifiedBackup: backup } of find(names, streams)) {
    if (backup !== undefined) targets.push({ stream, source: backup.directory });
  }
  return [{ id: 'restoreStream', targets }];
}

const copies = 'It gets a copy of all messages from the others, and nothing is lost.';
const ifFree = 'Where no server is free the removal is refused: then add one to the cluster first.';
const unsure =
  'Up to nats-server 2.14 a stream loses the replica for good if no server is free. A context of the system account tells whether one is.';
const chooseSystem: RunbookCommand = { id: 'chooseSystemContext', targets: [{}] };

/**
 * Returns one command for each peer to remove. If the removal is not known to be safe, returns the command that selects
 * a system context instead.
 */
function removalOf(names: readonly string[], { streams, rules }: Sight): RunbookCommand[] {
  const found = find(names, streams);
  const isUnsure = found.some(({ conditions }) => conditions.freeServer.state === 'notKnown');
  if (isUnsure && !rules.refusedRemovalKeepsPeer) return [chooseSystem];
  const byServer = new Map<string, { stream: string; server: string }[]>();
  for (const { name: stream, command } of found) {
    if (command?.id !== 'removePeer') continue;
    const { peer: server } = command.options;
    const targets = byServer.get(server) ?? [];
    targets.push({ stream, server });
    byServer.set(server, targets);
  }
  return [...byServer.values()].map((targets) => ({ id: 'removePeer', targets }));
}

function backupOf(names: readonly string[], { streams }: Sight): string {
  let [messages, from, to] = [0, '', ''];
  for (const { lastVerifiedBackup: backup } of find(names, streams)) {
    if (backup === undefined) continue;
    messages += backup.messages;
    if (from === '' || backup.takenAt < from) from = backup.takenAt;
    if (backup.takenAt > to) to = backup.takenAt;
  }
  const holds = countOf(messages, 'message');
  return `Saved ${from === to ? from : `${from} to ${to}`}, ${holds}: what came later is gone.`;
}
