import type { ServerRemovalPlan } from '../../../engine';
import { groupByBackup } from '../restore/groupByBackup';
import type { RestoreSource } from '../restore/restoreSource';

/**
 * Returns the streams of a context that a server removal puts at risk and that can first be restored from a verified
 * backup, grouped by backup. Excludes streams with a replica on another server, because that replica has more data than
 * the backup.
 */
export function findRestorableSources(context: string, { atStake }: ServerRemovalPlan): RestoreSource[] {
  const restorable = atStake.flatMap(({ context: streamContext, name, loses, lastVerifiedBackup }) =>
    streamContext !== context || loses === 'newest' || lastVerifiedBackup === undefined
      ? []
      : { name, backup: lastVerifiedBackup },
  );
  return groupByBackup(restorable);
}
