import { identifySource } from '../../backupSet/manifest/identifySource';
import { ManifestCache } from '../../backupSet/manifest/manifestCache';
import { readCatalog } from '../catalogReader';
import { isDataRestorePoint } from '../restorePoint';

/** The keys that work on some backups needs. */
export interface KeyNeeds {
  /** True if reading them can need a private key. */
  needsIdentity: boolean;
  /** True if the latest one is encrypted, so that the next one should be too. */
  needsRecipients: boolean;
}

/** Returns which keys one backup, or the backups of a context in a location, need. Reads no archive. */
export async function findKeyNeeds(
  backups: { source: string } | { location: string; context: string },
  signal?: AbortSignal,
): Promise<KeyNeeds> {
  if ('source' in backups) {
    const manifests = new ManifestCache();
    const { path, set } = await identifySource(backups.source, manifests);
    const isEncrypted =
      set === undefined ? path.endsWith('.age') : (await manifests.read(set.path))?.encryption !== undefined;
    return { needsIdentity: isEncrypted, needsRecipients: isEncrypted };
  }
  const { input, regularSets } = await readCatalog(backups.location, backups.context, { signal });
  const latest = regularSets.find(({ points }) => points.some(isDataRestorePoint));
  return {
    needsIdentity: input.sets.some(({ recipientsId }) => recipientsId !== undefined),
    needsRecipients: latest?.recipientsId !== undefined,
  };
}
