import type { RecoveryVerdict, StreamRecovery } from '../../engine';
import { t } from './l10n';

/** Display text of each recovery status, most severe first. */
export const recoveryStatusLabels: Readonly<Record<RecoveryVerdict, string>> = {
  noWayBack: t('unrecoverable'),
  behindBackup: t('messages lost'),
  leftByRestore: t('possibly left by a failed restore'),
  restoreFromBackup: t('restore from backup'),
  restoreFromMirror: t('restore from a mirror'),
  noFreeServer: t('no spare server'),
  waitsForPeerRemoval: t('waiting for peer removal'),
  needsNewerServer: t('needs a newer server'),
  healsByItself: t('recovering'),
  healthy: t('healthy'),
};

const statusesBySeverity = Object.keys(recoveryStatusLabels) as RecoveryVerdict[];

/** Compares by recovery status, most severe first. */
export function compareBySeverity(a: { verdict: RecoveryVerdict }, b: { verdict: RecoveryVerdict }): number {
  return statusesBySeverity.indexOf(a.verdict) - statusesBySeverity.indexOf(b.verdict);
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

function lastBackupTimeOf({ lastVerifiedBackup: backup }: SortableStream): number {
  return backup === undefined ? 0 : Date.parse(backup.takenAt);
}

/** Formats the number of streams in each recovery status, most severe first: `unrecoverable: 2 · healthy: 10`. */
export function formatRecoveryStatusCounts(streams: readonly { verdict: RecoveryVerdict }[]): string {
  const counts = statusesBySeverity.map(
    (verdict) => [verdict, streams.filter((stream) => stream.verdict === verdict).length] as const,
  );
  return counts
    .flatMap(([verdict, count]) => (count === 0 ? [] : [`${recoveryStatusLabels[verdict]}: ${count}`]))
    .join(' · ');
}
