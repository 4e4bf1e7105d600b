import type { RecoveryVerdict, StreamRecovery } from '../../../results/recoveryResults';
import { isOffline } from '../conditions';
import { singularOrPlural, named, type RunbookCommand, type RunbookState, type StepRule } from './step';
import { typedLine } from './typedLine';
import { countOf } from '../../../util/countOf';

/** Maximum number of per-stream command lines or commands shown in a step. The rest appear as these are completed. */
const maxPerStreamCommands = 5;

const namesOf = (streams: readonly StreamRecovery[]) => streams.map(({ name }) => name);
const withVerdict = (verdict: RecoveryVerdict) => (runbookState: RunbookState) => namesOf(runbookState.having(verdict));

const whenHealthy: StepRule['settled'] = (name, { streams }) => {
  const verdict = streams.get(name)?.verdict;
  return verdict === 'healthy' ? 'done' : verdict === 'healsByItself' ? 'underWay' : undefined;
};

const whenSaved: StepRule['settled'] = (name, { streams }) =>
  streams.get(name)?.lastVerifiedBackup === undefined ? undefined : 'done';

const describeAvailable = (names: readonly string[]) =>
  `${named(names)} ${singularOrPlural(names, 'is', 'are')} available again.`;
const describeReplicated = (names: readonly string[]) =>
  `${named(names)} ${singularOrPlural(names, 'is', 'are')} fully replicated again.`;
const describeBackedUp = (names: readonly string[]) =>
  `${named(names)} ${singularOrPlural(names, 'has', 'have')} a verified backup.`;

/**
 * Returns whether a stream with missing replicas is still available, meaning that its quorum is not known to be lost.
 */
const isDegraded = ({ conditions }: StreamRecovery) => conditions.quorum.state !== 'notMet';

const lacksServers = (runbookState: RunbookState) => runbookState.having('waitsForPeerRemoval', 'noFreeServer');

const hasNoFreeServer = ({ conditions }: StreamRecovery) => conditions.freeServer.state === 'notMet';

/**
 * Returns the streams that have lost their quorum and have no replacement server. Their peer is not removed
 * individually. They resume once the dead server is removed from the cluster.
 */
export function waitingForRemoval(runbookState: RunbookState): string[] {
  return namesOf(lacksServers(runbookState).filter((each) => !isDegraded(each) && hasNoFreeServer(each)));
}

export const saveFirst: StepRule = {
  kind: 'saveFirst',
  phase: 'first',
  concerns: (runbookState) =>
    namesOf(lacksServers(runbookState).filter((each) => isDegraded(each) && each.lastVerifiedBackup === undefined)),
  settled: whenSaved,
  describe: (names) => ({
    text: `Back up ${named(names)}.`,
    why:
      `${singularOrPlural(names, 'It has', 'They have')} fewer replicas than before and no verified backup. ` +
      'Another failure could cause permanent data loss.',
    commands: [{ id: 'backupStream', targets: names.map((stream) => ({ stream })) }],
  }),
  describeDone: describeBackedUp,
};

export const replaceEmptied: StepRule = {
  kind: 'replaceEmptied',
  phase: 'first',
  concerns: withVerdict('behindBackup'),
  settled: whenHealthy,
  describe: (names, runbookState) => ({
    text: `Restore ${named(names)} from before the reset, or accept the reset.`,
    why:
      `${singularOrPlural(names, 'The stream is', 'The streams are')} available but no longer ${singularOrPlural(names, 'holds', 'hold')} the messages that were backed up. ` +
      'A restore first takes a safety backup of the messages that were published since. Accept the reset if the loss was intended.',
    commands: [...restoreOf(names, runbookState), { id: 'acceptReset', targets: names.map((stream) => ({ stream })) }],
  }),
  describeDone: (names) => `${named(names)} ${singularOrPlural(names, 'has', 'have')} no unresolved reset.`,
};

/** Step that replaces the leftover of a failed restore from a backup, or deletes it if there is no backup. */
export const redoRestore: StepRule = {
  kind: 'redoRestore',
  phase: 'first',
  concerns: withVerdict('leftByRestore'),
  settled: (name, runbookState) => (runbookState.streams.has(name) ? whenHealthy(name, runbookState) : 'done'),
  describe: (names, runbookState) => {
    const unsaved = find(names, runbookState.streams).filter((each) => each.lastVerifiedBackup === undefined);
    const saved = names.filter((name) => unsaved.every((each) => each.name !== name));
    const cleanUp = namesOf(unsaved);
    const todo = [
      ...(saved.length === 0 ? [] : [`Restore ${named(saved)} again.`]),
      ...(cleanUp.length === 0 ? [] : [`Clean up the leftovers of ${named(cleanUp)}.`]),
    ];
    return {
      text: todo.join(' '),
      why: describeRedoReason(names, runbookState),
      commands: [
        ...(saved.length === 0 ? [] : restoreOf(saved, runbookState)),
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
function describeRedoReason(names: readonly string[], { streams }: RunbookState): string {
  const uncertain = namesOf(find(names, streams).filter(({ leftByRestore: left }) => left?.restore === undefined));
  if (uncertain.length === 0)
    return singularOrPlural(
      names,
      'A restore of this stream failed, and its name is still in use.',
      'Restores of these streams failed, and their names are still in use.',
    );
  const which = uncertain.length === names.length ? singularOrPlural(names, 'It', 'They') : named(uncertain);
  return (
    `${which} may have been left by ${singularOrPlural(uncertain, 'a failed restore', 'failed restores')}. The symptoms are the ` +
    "same if a server cannot open a stream's files, so check the server log before you delete anything."
  );
}

export const restore: StepRule = {
  kind: 'restore',
  phase: 'ifGone',
  concerns: withVerdict('restoreFromBackup'),
  settled: whenHealthy,
  describe: (names, runbookState) => ({
    text: `Restore ${named(names)} from ${singularOrPlural(names, 'its backup', 'their backups')}.`,
    why: [
      backupOf(names, runbookState),
      'The cluster still reserves the name of a lost stream, so the restore deletes the lost stream first.',
    ].join(' '),
    commands: restoreOf(names, runbookState),
  }),
  describeDone: describeAvailable,
};

/** Step that recovers streams from other streams that copied their messages. */
export const fromMirror: StepRule = {
  kind: 'fromMirror',
  phase: 'ifGone',
  concerns: withVerdict('restoreFromMirror'),
  settled: whenHealthy,
  describe: (names, { streams }) => {
    const found = find(names, streams);
    const mirrored = found.filter(({ command }) => command?.id === 'promoteMirror');
    const commands = mirrored.map(({ name: stream }): RunbookCommand => ({
      id: 'promoteMirror',
      targets: [{ stream }],
    }));
    const [only] = found;
    return {
      text: `Recover ${named(names)} from ${singularOrPlural(names, 'its mirror', 'their mirrors')}.`,
      why:
        found.length === 1 && only !== undefined
          ? only.why
          : 'There is no verified backup. A mirror keeps messages that were deleted from its origin and has different consumers.',
      ...(commands.length === 0 ? {} : { commands: commands.slice(0, maxPerStreamCommands) }),
    };
  },
  describeDone: describeAvailable,
};

export const keepDisks: StepRule = {
  kind: 'keepDisks',
  phase: 'ifGone',
  concerns: withVerdict('noWayBack'),
  settled: (name, runbookState) => (runbookState.streams.has(name) ? whenHealthy(name, runbookState) : 'done'),
  describe: (names, { report }) => ({
    text: `Preserve any remaining disks: they hold the only copy of ${named(names)}.`,
    why:
      'There is no verified backup and no mirror. If the data is permanently lost, delete ' +
      `${singularOrPlural(names, 'the stream, or it', 'these streams, or they')} will be recreated empty once the server is removed. ` +
      'The NATS CLI may report a timeout because no server replies for the stream, but the stream is still deleted.',
    typed: names.slice(0, maxPerStreamCommands).map((name) => typedLine('nats stream rm', name, report.context)),
  }),
  describeDone: (names) =>
    `${named(names)} ${singularOrPlural(names, 'was', 'were')} deleted or ${singularOrPlural(names, 'is', 'are')} available again.`,
};

export const continueWithRemaining: StepRule = {
  kind: 'goOnWithRest',
  phase: 'ifGone',
  concerns: (runbookState) =>
    namesOf(lacksServers(runbookState).filter((each) => !isDegraded(each) && !hasNoFreeServer(each))),
  settled: whenHealthy,
  describe: (names, runbookState) => ({
    text: `Resume ${named(names)} with the remaining replicas.`,
    why:
      `${singularOrPlural(names, 'It has', 'They have')} no quorum, so nothing can be written. Once the lost peer is removed, ` +
      `${singularOrPlural(names, 'it resumes', 'they resume')} but may be missing the latest messages.`,
    commands: removalOf(names, runbookState),
  }),
  describeDone: describeAvailable,
};

export const removePeer: StepRule = {
  kind: 'removePeer',
  phase: 'ifGone',
  concerns: (runbookState) => namesOf(runbookState.having('waitsForPeerRemoval').filter(isDegraded)),
  settled: whenHealthy,
  describe: (names, runbookState) => {
    const commands = removalOf(names, runbookState);
    const found = find(names, runbookState.streams);
    const gone = new Set<string>();
    for (const { peers } of found) for (const peer of peers) if (isOffline(peer)) gone.add(peer.server);
    const isKnown = found.every(({ conditions }) => conditions.freeServer.state === 'met');
    return {
      text: `Remove ${named([...gone], 'servers')} from the peers of ${named(names)}, so that another server can take over.`,
      why: commands.includes(chooseSystem) ? uncertain : isKnown ? copies : `${copies} ${ifFree}`,
      commands,
    };
  },
  describeDone: describeReplicated,
};

export const addServer: StepRule = {
  kind: 'addServer',
  phase: 'ifGone',
  concerns: (runbookState) => namesOf(runbookState.having('noFreeServer').filter(isDegraded)),
  settled: (name, { streams }) => (streams.has(name) ? 'done' : undefined),
  describe: (names) => ({
    text: 'Add a server to the cluster, under a new name.',
    why:
      `${named(names)} ${singularOrPlural(names, 'is', 'are')} running on the remaining replicas, ` +
      'and no other server can host the missing replica.',
  }),
  describeDone: (names) => `The replicas of ${named(names)} can be placed again.`,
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
    const reading = `${named(readers)} ${singularOrPlural(readers, 'reads', 'read')} from a restored stream`;
    return {
      text: "Compare the server's configuration with the configuration files.",
      why:
        readers.length === 0
          ? 'A backup does not include changes made after it was created.'
          : `${reading} and may be ahead of the backup. A stream that is ahead will miss the next messages.`,
      commands: [{ id: 'compareWithLive', targets: [{}] }],
    };
  },
  describeDone: () => '',
  after: () => ['replaceEmptied', 'restore', 'fromMirror'],
};

export const backUp: StepRule = {
  kind: 'backUp',
  phase: 'afterwards',
  concerns: (runbookState) =>
    namesOf(runbookState.having('healthy').filter((each) => each.lastVerifiedBackup === undefined)),
  settled: whenSaved,
  describe: (names) => ({
    text: `Back up ${named(names)}.`,
    why: `${singularOrPlural(names, 'It has', 'They have')} no verified backup.`,
    commands: [{ id: 'backupStream', targets: names.map((stream) => ({ stream })) }],
  }),
  describeDone: describeBackedUp,
};

/** Returns the streams with the given names, skipping unknown names. */
function find(names: readonly string[], streams: RunbookState['streams']): StreamRecovery[] {
  return names.map((name) => streams.get(name)).filter((stream) => stream !== undefined);
}

function restoreOf(names: readonly string[], { streams }: RunbookState): RunbookCommand[] {
  const targets: { stream: string; source: string }[] = [];
  for (const { name: stream, lastVerifiedBackup: backup } of find(names, streams)) {
    if (backup !== undefined) targets.push({ stream, source: backup.directory });
  }
  return [{ id: 'restoreStream', targets }];
}

const copies = 'The new peer copies all messages from the other replicas, and nothing is lost.';
const ifFree = 'If there is no spare server, the removal is rejected. In that case, add a server to the cluster first.';
const uncertain =
  'On nats-server 2.14 and earlier, a stream permanently loses the replica if there is no spare server. ' +
  'Choose a system account context to check whether there is one.';
const chooseSystem: RunbookCommand = { id: 'chooseSystemContext', targets: [{}] };

/**
 * Returns one command for each peer to remove. If the removal is not known to be safe, returns the command that selects
 * a system context instead.
 */
function removalOf(names: readonly string[], { streams, rules }: RunbookState): RunbookCommand[] {
  const found = find(names, streams);
  const isUncertain = found.some(({ conditions }) => conditions.freeServer.state === 'notKnown');
  if (isUncertain && !rules.refusedRemovalKeepsPeer) return [chooseSystem];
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

function backupOf(names: readonly string[], { streams }: RunbookState): string {
  let [messages, from, to] = [0, '', ''];
  for (const { lastVerifiedBackup: backup } of find(names, streams)) {
    if (backup === undefined) continue;
    messages += backup.messages;
    if (from === '' || backup.takenAt < from) from = backup.takenAt;
    if (backup.takenAt > to) to = backup.takenAt;
  }
  const holds = countOf(messages, 'message');
  return `Backed up ${holds} ${from === to ? `at ${from}` : `between ${from} and ${to}`}. Later messages are lost.`;
}
