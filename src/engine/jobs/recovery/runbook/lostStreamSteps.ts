import { replacementBackupOf } from '../../../catalog/queries/recoveryBackups';
import type { StreamRecovery } from '../../../results/recoveryResults';
import { countOf } from '../../../util/text/format';
import { adviseOnUsedFollowers } from '../../repairPlan/usedFollowers';
import { describeMirrorAhead, findMirrorAhead, findMirrorToPromote } from '../risks/assessUnreachable';
import { describeRepairMirror } from '../risks/describeResetBackups';
import { matchesNoServer } from '../risks/evaluateSpareServer';
import { hasQuorum, isOffline } from '../risks/peerStates';
import { buildNatsCommand, toContextFlags } from '../../../util/text/shellCommand';
import {
  buildRepairCommands,
  describeAvailable,
  describeBackupTimes,
  describeMismatchStep,
  describeResetCaveats,
  describeSalvagedSets,
  formatNamesOrCount,
  hasRestorableBackup,
  lookUpStreams,
  namesOf,
  selectNamesByStatus,
  settleWhenHealthy,
  singularOrPlural,
  type RunbookCommand,
  type RunbookState,
  type RunbookText,
  type StepRule,
} from './step';

/**
 * Maximum number of per-stream commands or command lines shown in a step. Further commands appear as the user completes
 * the first ones.
 */
const maxPerStreamCommands = 5;

export const replaceResetStreamsRule: StepRule = {
  kind: 'replaceEmptied',
  phase: 'first',
  findAffected: selectNamesByStatus('behindBackup'),
  getSettledState: settleWhenHealthy,
  describe: (names, runbookState) => {
    const found = lookUpStreams(names, runbookState.streams);
    const restorable = namesOf(found.filter(({ repair }) => repair?.backup !== undefined));
    const leftOut = found.flatMap(({ repair }) =>
      repair?.backup && !repair.mismatch && repair.actionIfNamed === 'none' ? repair : [],
    );
    const unmergeable = leftOut.flatMap(({ name: stream, backup }) =>
      backup ? { stream, source: backup.directory } : [],
    );
    const mismatchStep = describeMismatchStep(found);
    if (mismatchStep !== undefined) return mismatchStep;
    return {
      text:
        restorable.length === 0
          ? `Look for another copy of ${formatNamesOrCount(names)}, or accept the loss.`
          : `Restore ${formatNamesOrCount(restorable)} from before the loss, or accept the loss.`,
      why:
        `${singularOrPlural(names, 'The stream is', 'The streams are')} available but no longer ${singularOrPlural(names, 'holds', 'hold')} the messages that were backed up. ` +
        'A repair keeps any messages that were published since. Accept the loss if it was intended, or if you have already repaired it.' +
        describeUnmergeable(leftOut.flatMap(({ name, usedFollower }) => (usedFollower ? [] : name))) +
        adviseOnUsedFollowers(leftOut)
          .map(({ text }) => ` ${text}`)
          .join('') +
        describeResetCaveats(found) +
        describeSalvagedSets(found) +
        describeMirrorsAhead(names, runbookState),
      commands: [
        ...buildRepairCommands(found),
        ...(unmergeable.length === 0 ? [] : [{ id: 'restoreStream' as const, targets: unmergeable }]),
        ...buildPromotionCommands(names, runbookState),
        { id: 'acceptReset', targets: names.map((stream) => ({ stream })) },
      ],
    };
  },
  describeDone: (names) => `${formatNamesOrCount(names)} ${singularOrPlural(names, 'has', 'have')} no open data loss.`,
};

function describeUnmergeable(names: readonly string[]): string {
  if (names.length === 0) return '';
  return ` ${formatNamesOrCount(names)} cannot be merged. Choose between a copy under a new name and a replace, which moves the current messages to a safety backup.`;
}

/** Step that replaces the leftover of a failed restore from a backup, or deletes it if there is no backup. */
export const redoRestoreRule: StepRule = {
  kind: 'redoRestore',
  phase: 'first',
  findAffected: selectNamesByStatus('leftByRestore'),
  getSettledState: (name, runbookState) =>
    runbookState.streams.has(name) ? settleWhenHealthy(name, runbookState) : 'done',
  describe: (names, runbookState) => {
    const unsaved = lookUpStreams(names, runbookState.streams).filter((each) => !hasRestorableBackup(each));
    const saved = names.filter((name) => unsaved.every((each) => each.name !== name));
    const namesToCleanUp = namesOf(unsaved);
    const instructions = [
      ...(saved.length === 0 ? [] : [`Restore ${formatNamesOrCount(saved)} again.`]),
      ...(namesToCleanUp.length === 0 ? [] : [`Clean up the leftovers of ${formatNamesOrCount(namesToCleanUp)}.`]),
    ];
    return {
      text: instructions.join(' '),
      why:
        describeRedoReason(names, runbookState) +
        describeOmittedPlacements(saved, runbookState) +
        describeSalvagedSets(lookUpStreams(names, runbookState.streams)),
      commands: [
        ...buildRestoreCommands(saved, runbookState),
        ...(namesToCleanUp.length === 0
          ? []
          : [{ id: 'cleanUpRestore' as const, targets: namesToCleanUp.map((stream) => ({ stream })) }]),
      ],
    };
  },
  describeDone: (names) => `Nothing is left of the failed restore of ${formatNamesOrCount(names)}.`,
};

/**
 * Explains why the leftover of a failed restore must be replaced or deleted. Failed restores are recorded only on this
 * machine, so without such a record the text warns that the stream may have a different problem.
 */
function describeRedoReason(names: readonly string[], { streams }: RunbookState): string {
  const uncertain = namesOf(
    lookUpStreams(names, streams).filter(({ leftByRestore: left }) => left?.restore === undefined),
  );
  if (uncertain.length === 0)
    return singularOrPlural(
      names,
      'A restore of this stream failed, and its name is still in use.',
      'Restores of these streams failed, and their names are still in use.',
    );
  const sentenceSubject =
    uncertain.length === names.length ? singularOrPlural(names, 'It', 'They') : formatNamesOrCount(uncertain);
  return (
    `${sentenceSubject} may have been left by ${singularOrPlural(uncertain, 'a failed restore', 'failed restores')}. The symptoms are the ` +
    "same if a server cannot open a stream's files, so check the server log before you delete anything."
  );
}

export const restoreFromBackupRule: StepRule = {
  kind: 'restore',
  phase: 'ifGone',
  findAffected: selectNamesByStatus('restoreFromBackup'),
  getSettledState: settleWhenHealthy,
  describe: (names, runbookState) =>
    assumingLoss(names, runbookState, {
      text: `Restore ${formatNamesOrCount(names)} from ${singularOrPlural(names, 'its backup', 'their backups')}.`,
      why:
        describeBackupContents(names, runbookState) +
        describeResetCaveats(lookUpStreams(names, runbookState.streams)) +
        (describeMirrorsAhead(names, runbookState) ||
          ' Later messages are lost, unless a stream in another account or domain has copied them.') +
        ' The cluster still reserves the name of a lost stream, so the restore deletes the lost stream first.' +
        describeOmittedPlacements(names, runbookState) +
        describeSalvagedSets(lookUpStreams(names, runbookState.streams)),
      commands: [...buildRestoreCommands(names, runbookState), ...buildPromotionCommands(names, runbookState)],
    }),
  describeDone: describeAvailable,
};

/** Step that recovers streams from other streams that copied their messages. */
export const recoverFromMirrorRule: StepRule = {
  kind: 'fromMirror',
  phase: 'ifGone',
  findAffected: selectNamesByStatus('restoreFromMirror'),
  getSettledState: settleWhenHealthy,
  describe: (names, runbookState) => {
    const found = lookUpStreams(names, runbookState.streams);
    const commands = [...buildPromotionCommands(names, runbookState), ...buildRestoreCommands(names, runbookState)];
    const reasons = found
      .slice(0, maxPerStreamCommands)
      .map(({ name, why }) => (found.length === 1 ? why : `${name}: ${why}`));
    return assumingLoss(names, runbookState, {
      text: `Recover ${formatNamesOrCount(names)} from ${singularOrPlural(names, 'its mirror', 'their mirrors')}.`,
      why: `${reasons.join(' ')} A mirror keeps messages that were deleted from its origin and has different consumers.${describeOmittedPlacements(namesOf(found.filter(hasRestorableBackup)), runbookState)}${describeSalvagedSets(found)}`,
      ...(commands.length === 0 ? {} : { commands }),
    });
  },
  describeDone: describeAvailable,
  after: ({ streamsWithVerdict, streams }) => {
    const mirrors = streamsWithVerdict('restoreFromMirror').flatMap((each) => findMirrorAhead(each, streams) ?? []);
    return mirrors.every(hasQuorum) ? [] : ['goOnWithRest'];
  },
};

export const keepDisksRule: StepRule = {
  kind: 'keepDisks',
  phase: 'ifGone',
  findAffected: selectNamesByStatus('noWayBack'),
  getSettledState: (name, runbookState) =>
    runbookState.streams.has(name) ? settleWhenHealthy(name, runbookState) : 'done',
  describe: (names, { report, streams }) => ({
    text: `Preserve any remaining disks: they hold the only copy of ${formatNamesOrCount(names)}.`,
    why:
      'There is no verified backup and no mirror. If the data is permanently lost, delete ' +
      `${singularOrPlural(names, 'the stream, or it', 'these streams, or they')} will be recreated empty once the server is removed or replaced. ` +
      'The NATS CLI may report a timeout because the stream does not respond, but the stream is still deleted.' +
      describeSalvagedSets(lookUpStreams(names, streams)),
    typed: names
      .slice(0, maxPerStreamCommands)
      .map((name) => buildNatsCommand('stream rm', [name], toContextFlags(report.context))),
  }),
  describeDone: (names) =>
    `${formatNamesOrCount(names)} ${singularOrPlural(names, 'was', 'were')} deleted or ${singularOrPlural(names, 'is', 'are')} available again.`,
};

/** Step that checks the configuration of restored streams, which may be outdated. */
export const compareConfigurationRule: StepRule = {
  kind: 'compare',
  phase: 'afterwards',
  findAffected: ({ restoredStreams: restored }) => [...restored],
  getSettledState: () => undefined,
  describe: () => ({
    text: "Compare the server's configuration with the configuration files.",
    why: 'A backup does not include changes made after it was created.',
    commands: [{ id: 'compareWithLive', targets: [{}] }],
  }),
  describeDone: () => '',
  after: () => ['replaceEmptied', 'restore', 'fromMirror'],
};

/**
 * Lets a step's commands replace the streams that have no reachable replica, without the minutes that a cluster needs to report
 * a crashed server as offline. Without a meta leader, it is unknown where a stream's replicas are.
 */
function assumingLoss(
  names: readonly string[],
  { streams, hasMetaQuorum, report }: RunbookState,
  step: RunbookText,
): RunbookText {
  // A stream that does not reply has no known peers, and only the servers' reports rule out a running replica.
  const hasNoRunningReplica = ({ peers, replicas, wasNotQueried }: StreamRecovery) =>
    peers.length > 0 ? peers.every(isOffline) : !wasNotQueried && (replicas === 1 || report.allServers);
  const assumeLost = namesOf(lookUpStreams(names, streams).filter(hasNoRunningReplica));
  if (!hasMetaQuorum || assumeLost.length === 0 || step.commands === undefined) return step;
  return {
    ...step,
    why: `Make sure that the lost server is stopped, and not just unreachable, because its copy is deleted without a backup. ${step.why}`,
    commands: step.commands.map((command) => ({ ...command, assumeLost })),
  };
}

function describeMirrorsAhead(names: readonly string[], { streams }: RunbookState): string {
  return lookUpStreams(names, streams)
    .flatMap((each) => describeRepairMirror(each.repair) || describeMirrorAhead(each, streams) || [])
    .slice(0, maxPerStreamCommands)
    .join('');
}

function buildPromotionCommands(names: readonly string[], { streams }: RunbookState): RunbookCommand[] {
  return lookUpStreams(names, streams)
    .filter((each) => findMirrorToPromote(each, streams) !== undefined)
    .slice(0, maxPerStreamCommands)
    .map(({ name: stream }) => ({ id: 'promoteMirror', targets: [{ stream }] }));
}

function buildRestoreCommands(names: readonly string[], { streams, report }: RunbookState): RunbookCommand[] {
  const groups = Map.groupBy(lookUpStreams(names, streams), (each) => matchesNoServer(each, report));
  return [...groups].flatMap(([isUnplaced, group]): RunbookCommand[] => {
    const targets = group.flatMap((each) => {
      const backup = replacementBackupOf(each);
      return backup === undefined ? [] : { stream: each.name, source: backup.directory };
    });
    return targets.length === 0 ? [] : [{ id: 'restoreStream', targets, ...(isUnplaced && { isUnplaced }) }];
  });
}

function describeOmittedPlacements(names: readonly string[], { streams, report }: RunbookState): string {
  const unplaced = namesOf(lookUpStreams(names, streams).filter((each) => matchesNoServer(each, report)));
  if (unplaced.length === 0) return '';
  return ` No running server matches the placement of ${formatNamesOrCount(unplaced)}, so the restore omits it. Specify other tags to choose the servers.`;
}

function describeBackupContents(names: readonly string[], { streams }: RunbookState): string {
  const backups = lookUpStreams(names, streams).flatMap((each) => replacementBackupOf(each) ?? []);
  const messageCount = backups.reduce((sum, { messages }) => sum + messages, 0);
  return `Backed up ${countOf(messageCount, 'message')} ${describeBackupTimes(backups)}.`;
}
