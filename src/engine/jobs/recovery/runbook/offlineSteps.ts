import { replacementBackupOf } from '../../../catalog/queries/recoveryBackups';
import type { RecoveryReport, VerifiedBackup } from '../../../results/recoveryResults';
import { clientRestartAdvice } from '../../server/clientRestart';
import { buildNatsCommand, toContextFlags } from '../../../util/text/shellCommand';
import {
  describeBackupTimes,
  describeResetCaveats,
  describeSalvagedSets,
  formatNamesOrCount,
  singularOrPlural,
  type RunbookPhase,
  type RunbookStep,
  type RunbookStepKind,
  type RunbookText,
  type UnnumberedStep,
} from './step';

/** Information available while no server responds. */
interface OfflineState {
  context: string;
  /** Latest verified backup of each stream, by stream name. */
  backups: ReadonlyMap<string, VerifiedBackup>;
  /** Most recent assessment of the account. Absent if there is none. */
  last?: RecoveryReport;
}

/** Returns the ordered recovery steps for an account whose servers are all unreachable. */
export function buildOfflineSteps(offline: OfflineState): RunbookStep[] {
  const { context, last } = offline;
  const backups = new Map<string, VerifiedBackup>();
  for (const [name, each] of offline.backups) {
    const backup = replacementBackupOf({ lastVerifiedBackup: each });
    if (backup !== undefined) backups.set(name, backup);
  }
  const backedUpStreams = [...backups.keys()].sort();
  const knownStreams = new Set([...(last?.streams ?? []).map(({ name }) => name), ...offline.backups.keys()]);
  const streamsWithoutBackup = [...knownStreams].filter((name) => !backups.has(name));
  const servers = (last?.servers ?? []).map(({ name }) => name);
  return [
    createOpenStep('findServers', 'first', [], {
      text: 'Check whether the servers are down or only unreachable.',
      why: 'Try to connect from another machine, and check the servers directly.',
      typed: [buildNatsCommand('server check connection', [], toContextFlags(context))],
    }),
    createOpenStep('startServers', 'first', servers, describeStartServersStep(servers, last)),
    ...(streamsWithoutBackup.length === 0
      ? []
      : [createOpenStep('keepDisks', 'ifGone', streamsWithoutBackup, describeKeepDisksStep(streamsWithoutBackup))]),
    createOpenStep('startAnew', 'ifGone', [], {
      text: 'Start a new server or cluster, with an empty data directory.',
      why: `If it uses the old address, context ${context} connects to it. Otherwise, edit that context or add a new one.`,
      commands: [{ id: 'addContext', targets: [{}], elsewhere: true }],
    }),
    backedUpStreams.length === 0
      ? createOpenStep('restoreAnew', 'ifGone', [], noBackupStepText)
      : buildRestoreStep(backedUpStreams, backups, offline.backups),
    ...(backedUpStreams.length === 0
      ? []
      : [createOpenStep('extract', 'ifGone', backedUpStreams, describeExtractStep(backedUpStreams, backups))]),
  ].map((step, index) => ({ ...step, number: index + 1 }));
}

function describeStartServersStep(servers: readonly string[], last: RecoveryReport | undefined): RunbookText {
  const quorumSize = last?.quorumOfMeta?.needed ?? Math.floor(servers.length / 2) + 1;
  const quorumNote =
    servers.length > 1
      ? ` The cluster resumes once ${quorumSize} of its servers ${quorumSize === 1 ? 'is' : 'are'} online.`
      : '';
  return {
    text: `Start ${servers.length === 0 ? 'the servers' : formatNamesOrCount(servers, 'servers')} with the original disks.`,
    why: `A server loads its streams from disk at startup, so nothing has to be restored.${quorumNote}`,
  };
}

function describeKeepDisksStep(streamsWithoutBackup: readonly string[]): RunbookText {
  return {
    text: `Preserve any remaining disks: they hold the only copy of ${formatNamesOrCount(streamsWithoutBackup)}.`,
    why: `${singularOrPlural(streamsWithoutBackup, 'This stream has', 'These streams have')} no verified backup.`,
  };
}

function buildRestoreStep(
  backedUpStreams: string[],
  backups: OfflineState['backups'],
  recorded: OfflineState['backups'],
): UnnumberedStep {
  const streams = [...recorded].map(([name, lastVerifiedBackup]) => ({ name, lastVerifiedBackup }));
  const caveats = describeResetCaveats(streams) + describeSalvagedSets(streams);
  return createOpenStep('restoreAnew', 'ifGone', backedUpStreams, {
    text: `Restore ${formatNamesOrCount(backedUpStreams)} to the new server or cluster.`,
    why: `Backed up ${describeBackupTimes(backups.values())}. Later messages are lost.${caveats} ${clientRestartAdvice}`,
    commands: [{ id: 'restoreStream', targets: buildBackupTargets(backedUpStreams, backups), elsewhere: true }],
  });
}

const noBackupStepText: RunbookText = {
  text: 'Look for backups elsewhere.',
  why: 'Neither the workspace nor an opened folder has a verified backup of this context.',
  commands: [{ id: 'openBackupFolder', targets: [{}], elsewhere: true }],
};

function describeExtractStep(backedUpStreams: readonly string[], backups: OfflineState['backups']): RunbookText {
  return {
    text: "Alternatively, extract the backups to the new server's data directory before you start it.",
    why: 'This works only for a standalone server.',
    commands: [{ id: 'extractToStore', targets: buildBackupTargets(backedUpStreams, backups), elsewhere: true }],
  };
}

function buildBackupTargets(
  backedUpStreams: readonly string[],
  backups: OfflineState['backups'],
): { stream: string; source: string }[] {
  return backedUpStreams.map((stream) => ({ stream, source: backups.get(stream)?.directory ?? '' }));
}

function createOpenStep(kind: RunbookStepKind, phase: RunbookPhase, open: string[], text: RunbookText): UnnumberedStep {
  return { ...text, kind, phase, state: 'open', after: [], open, underWay: [], done: [] };
}
