import { findOpenResets, replacementBackupOf } from '../../../catalog/queries/recoveryBackups';
import type {
  LossFigures,
  RecoveryReport,
  RepairCaution,
  SavedStream,
  StreamRecovery,
} from '../../../results/recoveryResults';
import { hasQuietLoss } from './assessRisks';
import { findMirrorAhead } from './assessUnreachable';
import { describeReset, findRepairMirror } from './describeResetBackups';
import { isOffline } from './peerStates';
import { isUnavailable, statusOf } from './streamStatus';

/** The streams of a report by their situation. Every stream is in at least one group, unless only its consumers need a restore. */
export interface RiskGroups {
  losses: LossFigures[];
  /** The facts to know before the losses are repaired. */
  cautions: (RepairCaution & { streams: string[] })[];
  offline: Pick<LossFigures, 'stream' | 'backup'>[];
  withoutQuorum: string[];
  /** The streams that are available, but have an offline replica. */
  degraded: string[];
  /** The explanations of the streams that the other groups do not describe completely. */
  notes: { kind: string; stream: string; text: string }[];
  singleCopies: string[];
  /** The available streams that have no backup, but more than one copy. */
  unsaved: string[];
  /** The streams that exist only in backups, and are not lost. */
  deleted: string[];
  /** The streams that need nothing, each with the time of its backup. */
  healthy: { stream: string; takenAt: string }[];
}

/** Groups the streams of a report, so that a front end can state each fact once. */
export function groupRisks(report: RecoveryReport): RiskGroups {
  const { streams, onlyInBackups = [], closedStreams = [] } = report;
  const streamsByName = new Map(streams.map((stream) => [stream.name, stream]));
  const select = (test: (stream: StreamRecovery) => boolean | undefined) =>
    streams.filter(test).map(({ name }) => name);
  const lost = findOpenResets(report);
  const notes = [
    ...closedStreams.map(({ name, text }) => ({ kind: 'closed', stream: name, text })),
    ...streams
      .filter((stream) => !closedStreams.some(({ name }) => name === stream.name))
      .flatMap((stream) => explainStream(stream, streamsByName)),
    ...onlyInBackups
      .filter(hasUnusualLoss)
      .map(({ name, lastVerifiedBackup, repair }) =>
        createNote(`missing ${repair?.reason}`, name, describeReset(lastVerifiedBackup, repair)),
      ),
  ];
  const explained = new Set(notes.map(({ stream }) => stream));
  return {
    losses: lost.map((stream) => toLossFigures(stream, !streamsByName.has(stream.name))),
    cautions: groupCautions(lost.filter(({ repair }) => !repair?.mismatch)),
    offline: streams
      .filter((each) => each.isOffline)
      .map((each) => ({ stream: each.name, backup: replacementBackupOf(each) })),
    withoutQuorum: select((each) => lacksServer(each) && ['noQuorum', 'noLeader'].includes(statusOf(each))),
    degraded: select((each) => lacksServer(each) && !isUnavailable(each)),
    notes,
    singleCopies: select(({ hasSingleCopy }) => hasSingleCopy),
    unsaved: select(
      (each) => (each.verdict === 'healthy' || lacksServer(each)) && !each.hasSingleCopy && !each.lastVerifiedBackup,
    ),
    deleted: onlyInBackups.flatMap(({ name, lastVerifiedBackup }) => (lastVerifiedBackup.reset ? [] : name)),
    healthy: streams.flatMap(({ name, verdict, resetConsumers, lastVerifiedBackup: backup }) =>
      verdict === 'healthy' && backup && !resetConsumers && !explained.has(name)
        ? { stream: name, takenAt: backup.takenAt }
        : [],
    ),
  };
}

function lacksServer({ verdict, peers }: StreamRecovery): boolean {
  return (verdict === 'noFreeServer' || verdict === 'waitsForPeerRemoval') && peers.some(isOffline);
}

function explainStream(
  stream: StreamRecovery,
  streamsByName: ReadonlyMap<string, StreamRecovery>,
): RiskGroups['notes'] {
  const { name, verdict, why, repair, isPaused, consumersAhead, shortReplicas, unfinishedRestore, unfinishedApply } =
    stream;
  const isPlainLoss = verdict === 'behindBackup' && !hasUnusualLoss(stream) && !findMirrorAhead(stream, streamsByName);
  const isGrouped = verdict === 'healthy' || isPlainLoss || stream.isOffline || lacksServer(stream);
  const kind = [
    verdict,
    repair?.reason,
    isPaused && 'paused',
    unfinishedApply && 'unfinishedApply',
    consumersAhead && 'consumerAhead',
    shortReplicas ? 'shortReplica' : stream.differing?.length && 'differing',
    stream.peers.some(({ silent }) => silent) && 'silent',
  ]
    .filter(Boolean)
    .join(' ');
  return [
    ...(isGrouped && !isPaused && !consumersAhead && !shortReplicas && !unfinishedRestore && !unfinishedApply
      ? []
      : [createNote(kind, name, why)]),
    ...(hasQuietLoss(repair) ? [createNote(repair.reason, name, repair.why)] : []),
  ];
}

/** Returns whether a stream has a loss that a default repair leaves out, or for which a salvaged set or a mirror has more. */
function hasUnusualLoss({ repair, lastVerifiedBackup: backup }: StreamRecovery | SavedStream): boolean {
  // A mismatch is stated once, with the figures of the losses.
  if (repair?.mismatch) return false;
  if (backup?.reset === undefined) return false;
  return (repair?.action ?? 'none') === 'none' || (backup.salvaged ?? findRepairMirror(repair)) !== undefined;
}

function createNote(kind: string, stream: string, why: string): RiskGroups['notes'][number] {
  return { kind, stream, text: `${stream}: ${why}` };
}

function toLossFigures({ name, lastVerifiedBackup: before, repair }: SavedStream, isMissing: boolean): LossFigures {
  const { reason = '', count = 1 } = before.reset ?? {};
  // The plan for an unresponsive stream can use a backup from after the loss.
  const planned = repair?.reason === 'unresponsive' ? undefined : repair?.backup;
  return {
    stream: name,
    isMissing,
    mismatch: repair?.mismatch,
    reason,
    count,
    backup: planned ?? (before.isDamaged ? undefined : before),
  };
}

function groupCautions(lost: readonly SavedStream[]): RiskGroups['cautions'] {
  const cautions = lost.flatMap(({ name, repair }) => repair?.cautions.map((caution) => ({ name, caution })) ?? []);
  return [...Map.groupBy(cautions, ({ caution }) => JSON.stringify(caution)).values()].map((group) => ({
    ...group[0]!.caution,
    streams: group.map(({ name }) => name),
  }));
}
