import { replacementBackupOf } from '../../../catalog/queries/recoveryBackups';
import { isCancelled } from '../../../errors';
import type { SeenStream } from '../../../results/recoveryResults';
import { openBackup } from '../../source/openBackup';

/**
 * Gives the streams that no server reports the placement that their restore would request. A cluster reveals the
 * configuration of such a stream only once its servers count as offline, which takes minutes after a crash.
 */
export async function withSavedPlacements(streams: readonly SeenStream[], signal: AbortSignal): Promise<SeenStream[]> {
  const silent = streams.filter(({ holds, placement }) => holds === undefined && placement === undefined);
  const placements = new Map<string, SeenStream['placement']>();
  for (const [directory, group] of Map.groupBy(silent, (stream) => replacementBackupOf(stream)?.directory)) {
    if (directory === undefined) continue;
    const names = group.map(({ name }) => name);
    const backup = openBackup(directory);
    try {
      for (const { name, config } of (await backup.inspect(names, signal)).streams)
        if (names.includes(name)) placements.set(name, config?.placement);
    } catch (error) {
      // The restore reports a backup that cannot be read.
      if (isCancelled(error)) throw error;
    }
  }
  return streams.map((stream) => {
    const placement = placements.get(stream.name);
    return placement ? { ...stream, placement } : stream;
  });
}
