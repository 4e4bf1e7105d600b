import type { PrunedSet } from '../../../engine';
import { joinNames } from '../format';
import { t } from '../l10n';

/** Returns the sorted names of the deleted streams whose last backup is in one of the sets. */
export function listReleasedStreams(sets: readonly PrunedSet[]): string[] {
  return [...new Set(sets.flatMap(({ lastBackupOf = [] }) => lastBackupOf))].sort();
}

/** Returns a warning if deleting the sets removes the last backup of a deleted stream. */
export function describeReleasedStreams(sets: readonly PrunedSet[]): string | undefined {
  const streams = listReleasedStreams(sets);
  if (streams.length === 0) return undefined;
  return t('No backup will be left of these deleted streams: {0}.', joinNames(streams));
}
