import type { RecoveryReport, VerifiedBackup } from '../../../recoveryResults';
import { forNumber, named, type RunbookPhase, type RunbookStep, type RunbookStepKind, type RunbookText } from './step';
import { typedLine } from './typedLine';

/** Information available while no server responds. */
export interface OfflineSight {
  context: string;
  /** Latest verified backup of each stream, by stream name. */
  backups: ReadonlyMap<string, VerifiedBackup>;
  /** Most recent assessment of the account. Absent if there is none. */
  last?: RecoveryReport;
}

/** Returns the ordered recovery steps for an account whose servers are all unreachable. */
export function offlineSteps(sight: OfflineSight): RunbookStep[] {
  const { context, backups, last } = sight;
  const saved = [...backups.keys()].sort();
  const unsaved = (last?.streams ?? []).map(({ name }) => name).filter((name) => !backups.has(name));
  const servers = (last?.servers ?? []).map(({ name }) => name);
  return [
    step('findServers', 'first', [], {
      text: 'Find out whether the servers are gone, or only the way to them.',
      why: 'Try it from another machine, and look at the servers themselves.',
      typed: [typedLine('nats server check connection', '', context)],
    }),
    step('startServers', 'first', servers, startText(servers, last)),
    ...(unsaved.length === 0 ? [] : [step('keepDisks', 'ifGone', unsaved, keepText(unsaved))]),
    step('startAnew', 'ifGone', [], {
      text: 'Start a new server or cluster, with an empty data directory.',
      why: `At the old address context ${context} leads to it. At another one it needs a context of its own.`,
      commands: [{ id: 'addContext', targets: [{}], elsewhere: true }],
    }),
    saved.length === 0 ? step('restoreAnew', 'ifGone', [], withoutBackup) : restoreStep(saved, backups),
    ...(saved.length === 0 ? [] : [step('extract', 'ifGone', saved, extractText(saved, backups))]),
  ];
}

function startText(servers: readonly string[], last: RecoveryReport | undefined): RunbookText {
  const needed = last?.quorumOfMeta?.needed ?? Math.floor(servers.length / 2) + 1;
  const majority = servers.length > 1 ? ` A cluster goes on once ${needed} of its servers are there.` : '';
  return {
    text: `Start ${servers.length === 0 ? 'the servers' : named(servers, 'servers')} with the disks that they had.`,
    why: `They bring their streams with them, and nothing has to be restored.${majority}`,
  };
}

function keepText(unsaved: readonly string[]): RunbookText {
  return {
    text: `Save what is left of the disks: nothing else holds ${named(unsaved)}.`,
    why: `There is no verified backup of ${forNumber(unsaved, 'it', 'them')}.`,
  };
}

function restoreStep(saved: string[], backups: OfflineSight['backups']): RunbookStep {
  return step('restoreAnew', 'ifGone', saved, {
    text: `Restore ${named(saved)} into it.`,
    why: `${agesOf(backups)} Later messages are gone.`,
    commands: [{ id: 'restoreStream', targets: sourcesOf(saved, backups), elsewhere: true }],
  });
}

const withoutBackup: RunbookText = {
  text: 'Look for backups elsewhere.',
  why: 'Neither the workspace nor an opened folder has a verified backup of this context.',
  commands: [{ id: 'openBackupFolder', targets: [{}], elsewhere: true }],
};

function extractText(saved: readonly string[], backups: OfflineSight['backups']): RunbookText {
  return {
    text: 'Or lay them into the data directory of the new server before it starts.',
    why: 'Only for a server without a cluster, and for backups of nats-server up to 2.14.',
    commands: [{ id: 'extractToStore', targets: sourcesOf(saved, backups), elsewhere: true }],
  };
}

function sourcesOf(saved: readonly string[], backups: OfflineSight['backups']): { stream: string; source: string }[] {
  return saved.map((stream) => ({ stream, source: backups.get(stream)?.directory ?? '' }));
}

function agesOf(backups: OfflineSight['backups']): string {
  const times = [...backups.values()].map(({ takenAt }) => takenAt).sort();
  const [from = '', to = ''] = [times[0], times.at(-1)];
  return from === to ? `Saved ${from}.` : `Saved ${from} to ${to}.`;
}

function step(kind: RunbookStepKind, phase: RunbookPhase, open: string[], text: RunbookText): RunbookStep {
  return { ...text, kind, phase, state: 'open', after: [], open, underWay: [], done: [] };
}
