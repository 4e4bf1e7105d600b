import type { ServerRemovalPlan } from '../../../engine';
import { describeTimestamp } from '../../ui/format';
import { t } from '../../ui/l10n';
import type { RestoreSource } from '../restore/restoreSource';

/**
 * Returns the streams of a context that a server removal puts at risk and that can first be restored from a verified
 * backup, grouped by backup. Excludes streams with a replica on another server, because that replica has more data than
 * the backup.
 */
export function findRestorableSources(context: string, { atStake }: ServerRemovalPlan): RestoreSource[] {
  const sources = new Map<string, RestoreSource>();
  for (const { context: streamContext, name, loses, lastVerifiedBackup: backup } of atStake) {
    if (streamContext !== context || loses === 'newest' || backup === undefined) continue;
    const { directory: source, takenAt } = backup;
    const existingSource = sources.get(source) ?? {
      source,
      name: t('the backup taken at {0}', describeTimestamp(takenAt)),
      streams: [],
    };
    sources.set(source, { ...existingSource, streams: [...existingSource.streams, name] });
  }
  return [...sources.values()];
}
