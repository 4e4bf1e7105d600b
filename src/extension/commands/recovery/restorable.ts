import type { ServerRemovalPlan } from '../../../engine';
import { t } from '../../ui/l10n';
import type { RestoreSource } from '../restore/restoreSource';

/**
 * The streams of a context that a verified backup can bring back before a server is removed, by their backups. One that other
 * servers have a replica of is none of them: without the dead server it goes on with more than the backup holds.
 */
export function restorable(context: string, { atStake }: ServerRemovalPlan): RestoreSource[] {
  const sources = new Map<string, RestoreSource>();
  for (const { context: of, name, loses, lastVerifiedBackup: backup } of atStake) {
    if (of !== context || loses === 'newest' || backup === undefined) continue;
    const { directory: source, takenAt } = backup;
    const known = sources.get(source) ?? { source, name: t('the backup of {0}', takenAt), streams: [] };
    sources.set(source, { ...known, streams: [...known.streams, name] });
  }
  return [...sources.values()];
}
