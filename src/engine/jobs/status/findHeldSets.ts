import type { Catalog } from '../../catalog/catalog';
import { applyRetention, type KeepReason } from '../../catalog/retention';
import { isStreamSelected, type StreamSelection } from '../../util/streamSelection';
import type { HeldSet } from './backupStatus';

const resolveReset = 'Restore the lost messages or accept the reset.';
const releaseSafetyBackup = 'Back up the stream or, if it was deleted, prune with --keep-deleted.';

/** The action that releases a set, for each reason that does not depend on the retention rule. */
const releases: Partial<Record<KeepReason, string>> = {
  beforeReset: resolveReset,
  afterReset: resolveReset,
  beforePartialLoss: 'Prune 30 days after the loss.',
  deleted: 'Prune with --keep-deleted.',
  beforeKeyChange: 'Verify a newer backup with the private key.',
  onlyCopy: releaseSafetyBackup,
  neededSafety: releaseSafetyBackup,
};

/** Returns the sets with selected streams that prune keeps under every rule, apart from the latest backups. */
export async function findHeldSets(catalog: Catalog, selection: StreamSelection): Promise<HeldSet[]> {
  const { decisions } = await applyRetention(catalog, {});
  return [...decisions]
    .sort(([a], [b]) => a.started - b.started)
    .flatMap(([{ directory, bytes, points }, { reason, why }]) => {
      const release = reason && releases[reason];
      const isSelected = points.some(({ stream }) => isStreamSelected(stream, selection));
      return release !== undefined && isSelected ? { directory, bytes, why, release } : [];
    });
}
