import { lossStatusOf, riskOf, statusOf, type StreamRecovery, type StreamStatus } from '../../../engine';
import { t } from '../l10n';
import { newestBackupOf } from './recoveryTexts';

/** Display text of each recovery status, most severe first. */
const recoveryStatusLabels: Readonly<Record<StreamStatus, string>> = {
  noWayBack: t('unrecoverable'),
  offlineWithoutBackup: t('offline, no backup'),
  behindBackup: t('data loss'),
  backupMismatch: t('backup mismatch'),
  leftByRestore: t('possibly left by a failed restore'),
  restoreFromBackup: t('restore from backup'),
  restoreFromMirror: t('restore from a mirror'),
  offline: t('offline'),
  noQuorum: t('unavailable, no quorum'),
  noLeader: t('unavailable, no leader'),
  shortReplica: t('short replica'),
  paused: t('rejects publishers'),
  unfinishedRestore: t('unfinished restore'),
  unfinishedApply: t('unfinished apply'),
  consumerAhead: t('consumer skips messages'),
  positionsToRestore: t('positions to restore'),
  noFreeServer: t('available, no spare server'),
  waitsForPeerRemoval: t('available, waiting for peer removal'),
  unknown: t('not checked'),
  needsNewerServer: t('needs a newer server'),
  healsByItself: t('recovering'),
  singleCopy: t('single copy'),
  healthy: t('healthy'),
};

export function formatRecoveryStatus(stream: StreamRecovery): string {
  return recoveryStatusLabels[statusOf(stream)];
}

/** Returns the display text of the status of a stream with an open loss. */
export function formatLossStatus(repair: StreamRecovery['repair']): string {
  return recoveryStatusLabels[lossStatusOf(repair)];
}

/** Groups streams by the display text of their status, most severe first. */
export function groupByRecoveryStatus(streams: readonly StreamRecovery[]): Map<string, StreamRecovery[]> {
  const groups = Map.groupBy(streams, formatRecoveryStatus);
  return new Map([...groups].sort(([, [a]], [, [b]]) => (a && b ? compareBySeverity(a, b) : 0)));
}

const statusesBySeverity = Object.keys(recoveryStatusLabels) as StreamStatus[];

/** Compares by recovery status, most severe first. */
export function compareBySeverity(a: StreamRecovery, b: StreamRecovery): number {
  return statusesBySeverity.indexOf(statusOf(a)) - statusesBySeverity.indexOf(statusOf(b));
}

type SortableStream = Pick<StreamRecovery, 'name' | 'verdict' | 'lastVerifiedBackup'>;

/** The available sort orders for streams. Ties are sorted by name. */
export const streamComparators = {
  verdict: compareBySeverity,
  name: () => 0,
  /** Sorts streams without a verified backup first, then by oldest backup. */
  backup: (a: SortableStream, b: SortableStream) => lastBackupTimeOf(a) - lastBackupTimeOf(b),
};

export type StreamOrder = keyof typeof streamComparators;

function lastBackupTimeOf({ lastVerifiedBackup }: SortableStream): number {
  const backup = newestBackupOf(lastVerifiedBackup);
  return backup === undefined ? 0 : Date.parse(backup.takenAt);
}

/** Formats the number of streams in each recovery status, most severe first: `unrecoverable: 2 · healthy: 10`. */
export function formatRecoveryStatusCounts(streams: readonly StreamRecovery[]): string {
  return [...groupByRecoveryStatus(streams)].map(([label, { length }]) => `${label}: ${length}`).join(' · ');
}

/** Returns the color class of a stream's status. A stream at risk that needs no action still looks like a warning. */
export function statusShapeOf(stream: StreamRecovery): 'error' | 'warning' | 'ok' {
  const risk = riskOf(stream);
  return risk === undefined ? 'ok' : risk === 'error' ? 'error' : 'warning';
}
