import type { RecoveryReport, VerifiedBackup } from '../../../results/recoveryResults';
import {
  singularOrPlural,
  named,
  type RunbookPhase,
  type RunbookStep,
  type RunbookStepKind,
  type RunbookText,
} from './step';
import { typedLine } from './typedLine';

/** Information available while no server responds. */
export interface OfflineState {
  context: string;
  /** Latest verified backup of each stream, by stream name. */
  backups: ReadonlyMap<string, VerifiedBackup>;
  /** Most recent assessment of the account. Absent if there is none. */
  last?: RecoveryReport;
}

/** Returns the ordered recovery steps for an account whose servers are all unreachable. */
export function offlineSteps(offline: OfflineState): RunbookStep[] {
  const { context, backups, last } = offline;
  const saved = [...backups.keys()].sort();
  const unsaved = (last?.streams ?? []).map(({ name }) => name).filter((name) => !backups.has(name));
  const servers = (last?.servers ?? []).map(({ name }) => name);
  return [
    step('findServers', 'first', [], {
      text: 'Check whether the servers are down or only unreachable.',
      why: 'Try to connect from another machine, and check the servers directly.',
      typed: [typedLine('nats server check connection', '', context)],
    }),
    step('startServers', 'first', servers, startText(servers, last)),
    ...(unsaved.length === 0 ? [] : [step('keepDisks', 'ifGone', unsaved, keepText(unsaved))]),
    step('startAnew', 'ifGone', [], {
      text: 'Start a new server or cluster, with an empty data directory.',
      why: `If it uses the old address, context ${context} connects to it. Otherwise, add a new context.`,
      commands: [{ id: 'addContext', targets: [{}], elsewhere: true }],
    }),
    saved.length === 0 ? step('restoreAnew', 'ifGone', [], withoutBackup) : restoreStep(saved, backups),
    ...(saved.length === 0 ? [] : [step('extract', 'ifGone', saved, extractText(saved, backups))]),
  ];
}

function startText(servers: readonly string[], last: RecoveryReport | undefined): RunbookText {
  const needed = last?.quorumOfMeta?.needed ?? Math.floor(servers.length / 2) + 1;
  const majority =
    servers.length > 1
      ? ` The cluster resumes once ${needed} of its servers ${needed === 1 ? 'is' : 'are'} online.`
      : '';
  return {
    text: `Start ${servers.length === 0 ? 'the servers' : named(servers, 'servers')} with the original disks.`,
    why: `A server loads its streams from disk at startup, so nothing has to be restored.${majority}`,
  };
}

function keepText(unsaved: readonly string[]): RunbookText {
  return {
    text: `Preserve any remaining disks: they hold the only copy of ${named(unsaved)}.`,
    why: `${singularOrPlural(unsaved, 'This stream has', 'These streams have')} no verified backup.`,
  };
}

function restoreStep(saved: string[], backups: OfflineState['backups']): RunbookStep {
  return step('restoreAnew', 'ifGone', saved, {
    text: `Restore ${named(saved)} to the new server or cluster.`,
    why: `${agesOf(backups)} Later messages are lost.`,
    commands: [{ id: 'restoreStream', targets: sourcesOf(saved, backups), elsewhere: true }],
  });
}

const withoutBackup: RunbookText = {
  text: 'Look for backups elsewhere.',
  why: 'Neither the workspace nor an opened folder has a verified backup of this context.',
  commands: [{ id: 'openBackupFolder', targets: [{}], elsewhere: true }],
};

function extractText(saved: readonly string[], backups: OfflineState['backups']): RunbookText {
  return {
    text: "Alternatively, extract the backups to the new server's data directory before you start it.",
    why: 'This works only for a standalone server, and only with backups from nats-server 2.14 or earlier.',
    commands: [{ id: 'extractToStore', targets: sourcesOf(saved, backups), elsewhere: true }],
  };
}

function sourcesOf(saved: readonly string[], backups: OfflineState['backups']): { stream: string; source: string }[] {
  return saved.map((stream) => ({ stream, source: backups.get(stream)?.directory ?? '' }));
}

function agesOf(backups: OfflineState['backups']): string {
  const times = [...backups.values()].map(({ takenAt }) => takenAt).sort();
  const [from = '', to = ''] = [times[0], times.at(-1)];
  return from === to ? `Backed up at ${from}.` : `Backed up between ${from} and ${to}.`;
}

function step(kind: RunbookStepKind, phase: RunbookPhase, open: string[], text: RunbookText): RunbookStep {
  return { ...text, kind, phase, state: 'open', after: [], open, underWay: [], done: [] };
}
