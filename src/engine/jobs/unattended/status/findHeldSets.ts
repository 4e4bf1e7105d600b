import { basename } from 'node:path';
import type { Catalog } from '../../../catalog/catalog';
import type { CatalogSet } from '../../../catalog/restorePoint';
import { applyRetention, type KeepReason } from '../../../catalog/retention/applyRetention';
import { isStreamSelected, type StreamSelection } from '../../../util/streamSelection';
import { isCommandLine } from '../../../util/userTerms';
import type { HeldSet } from './backupStatus';

const deletedRule = isCommandLine() ? '--keep-deleted' : 'a custom rule that includes "deleted"';
const resolveReset = 'Restore the lost messages or accept the loss.';
const releaseSafetyBackup = `Back up the stream or, if it was deleted, prune with ${deletedRule}.`;

/** The action that releases a set, for each reason that does not depend on the retention rule. */
const releases: Partial<Record<KeepReason, string>> = {
  beforeReset: resolveReset,
  afterReset: resolveReset,
  stray: 'Prune 30 days after the backups returned to the right server.',
  beforePartialLoss: 'Repair or accept the loss.',
  lastCopy: `Accept the loss, or prune with ${deletedRule}.`,
  beforeShortLeader: 'Back up again, after moving any leader that the backup warns of.',
  precaution: 'Prune 30 days after the loss or the repair.',
  deleted: `Prune with ${deletedRule}.`,
  beforeKeyChange: 'Verify a newer backup with the private key.',
  onlyCopy: releaseSafetyBackup,
  neededSafety: releaseSafetyBackup,
};

/** Returns the sets with selected streams that prune keeps under every rule, apart from the latest backups and their chains. */
export async function findHeldSets(catalog: Catalog, selection: StreamSelection): Promise<HeldSet[]> {
  const { decisions } = await applyRetention(catalog, {});
  const held = new Map<CatalogSet, Pick<HeldSet, 'why' | 'release'>>();
  const others: CatalogSet[] = [];
  for (const [set, { isKept, reason, why }] of decisions) {
    const release = reason && releases[reason];
    if (release === undefined && isKept) others.push(set);
    if (release !== undefined && set.points.some(({ stream }) => isStreamSelected(stream, selection)))
      held.set(set, { why, release });
  }
  const neededAnyway = new Set([...others, ...catalog.chains.findNeededSets(others).keys()]);
  for (const [set, { release }] of [...held]) {
    const why = `The increments in ${basename(set.directory)} need it.`;
    for (const needed of catalog.chains.findNeededSets([set]).keys())
      if (!held.has(needed) && !neededAnyway.has(needed)) held.set(needed, { why, release });
  }
  return [...held]
    .sort(([a], [b]) => a.started - b.started)
    .map(([{ directory, bytes }, explanation]) => ({ directory, bytes, ...explanation }));
}
