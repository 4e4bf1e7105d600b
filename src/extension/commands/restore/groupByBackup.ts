import type { StreamRepair } from '../../../engine';
import type { RestoreSource } from './restoreSource';
import { toReviewSource } from './review/reviewBackups';

/** Returns one source for each backup of the streams. Omits the streams that have none. */
export function groupByBackup(streams: readonly Pick<StreamRepair, 'name' | 'backup'>[]): RestoreSource[] {
  const sources = new Map<string, RestoreSource>();
  for (const { name, backup } of streams) {
    if (backup === undefined) continue;
    const source = sources.get(backup.directory) ?? { ...toReviewSource(backup), streams: [] };
    source.streams.push(name);
    sources.set(backup.directory, source);
  }
  return [...sources.values()];
}
