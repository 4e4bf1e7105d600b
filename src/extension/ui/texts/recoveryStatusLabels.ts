import { hasLostData, riskOf, type RecoveryVerdict, type StreamRecovery } from '../../../engine';
import { groupBy } from '../../../engine/helpers';
import { t } from '../l10n';
import { newestBackupOf } from './recoveryTexts';

/** Display text of each recovery status, most severe first. */
export const recoveryStatusLabels: Readonly<Record<RecoveryVerdict, string>> = {
  noWayBack: t('unrecoverable'),
  behindBackup: t('data loss'),
  leftByRestore: t('possibly left by a failed restore'),
  restoreFromBackup: t('restore from backup'),
  restoreFromMirror: t('restore from a mirror'),
  noLeader: t('no leader'),
  shortReplica: t('short replica'),
  paused: t('rejects publishers'),
  consumerAhead: t('consumer skips messages'),
  noFreeServer: t('no spare server'),
  waitsForPeerRemoval: t('waiting for peer removal'),
  unknown: t('not checked'),
  needsNewerServer: t('needs a newer server'),
  healsByItself: t('recovering'),
  healthy: t('healthy'),
};

type LabeledStream = Pick<StreamRecovery, 'verdict' | 'hasSingleCopy' | 'isOffline' | 'repair'>;

const singleCopyLabel = t('single copy');
const offlineLabel = t('offline');
const offlineWithoutBackupLabel = t('offline, no backup');

/** Returns the display text of a stream's status. A healthy stream with a single copy shows that risk instead. */
export function formatRecoveryStatus({ verdict, hasSingleCopy, isOffline, repair }: LabeledStream): string {
  if (isOffline) return verdict === 'noWayBack' ? offlineWithoutBackupLabel : offlineLabel;
  if (hasLostData({ verdict })) return formatLossStatus(repair);
  return hasSingleCopy ? singleCopyLabel : recoveryStatusLabels[verdict];
}

/** Returns the display text of the status of a stream with an open loss. */
export function formatLossStatus(repair: StreamRecovery['repair']): string {
  return repair?.mismatch ? t('backup mismatch') : recoveryStatusLabels.behindBackup;
}

/** Groups streams by the display text of their status, most severe first. */
export function groupByRecoveryStatus<T extends LabeledStream>(streams: readonly T[]): Map<string, T[]> {
  const groups = groupBy(streams, formatRecoveryStatus);
  return new Map([...groups].sort(([, [a]], [, [b]]) => (a && b ? compareBySeverity(a, b) : 0)));
}

const statusesBySeverity = Object.keys(recoveryStatusLabels) as RecoveryVerdict[];

/** Compares by recovery status, most severe first. */
export function compareBySeverity(a: LabeledStream, b: LabeledStream): number {
  const byStatus = statusesBySeverity.indexOf(a.verdict) - statusesBySeverity.indexOf(b.verdict);
  return byStatus || Number(b.hasSingleCopy === true) - Number(a.hasSingleCopy === true);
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
export function formatRecoveryStatusCounts(streams: readonly LabeledStream[]): string {
  return [...groupByRecoveryStatus(streams)].map(([label, { length }]) => `${label}: ${length}`).join(' · ');
}

/** Returns the color class of a stream's status. A stream at risk that needs no action still looks like a warning. */
export function statusShapeOf(stream: LabeledStream): 'error' | 'warning' | 'ok' {
  const risk = riskOf(stream);
  return risk === undefined ? 'ok' : risk === 'error' ? 'error' : 'warning';
}
