import type { SavedStream } from '../../../engine';
import { groupBy } from '../../../engine/helpers';
import { describeTimestamp } from '../../ui/format';
import { t } from '../../ui/l10n';
import type { RestoreSource } from './restoreSource';

/** Returns one source for each backup that is the last verified one of some of the streams. */
export function groupByBackup(streams: readonly SavedStream[]): RestoreSource[] {
  return [...groupBy(streams, ({ lastVerifiedBackup }) => lastVerifiedBackup.directory)].map(([source, group]) => ({
    source,
    name: t('the backup taken at {0}', describeTimestamp(group[0]?.lastVerifiedBackup.takenAt ?? '')),
    streams: group.map(({ name }) => name),
  }));
}
