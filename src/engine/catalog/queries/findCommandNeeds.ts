import { identifySource } from '../../backupSet/manifest/identifySource';
import { ManifestCache } from '../../backupSet/manifest/manifestCache';
import { readCatalog } from '../catalogReader';
import { ignoreUnreadable } from '../logs/catalogFolder';
import { isDataRestorePoint } from '../restorePoint';

/** The options that a command needs to work with some backups. */
export interface CommandNeeds {
  /** True if reading them can need a private key. */
  needsIdentity: boolean;
  /** True if the latest one is encrypted, so that the next one should be too. */
  needsRecipients: boolean;
  /** True if the context alone may not lead to the account that was last backed up. */
  needsConnectionOptions?: boolean;
}

/** Returns which options one backup, or the backups of a context in a location, need. Reads no archive. */
export async function findCommandNeeds(
  backups: { source: string } | { location: string; context: string },
  signal?: AbortSignal,
): Promise<CommandNeeds> {
  const manifests = new ManifestCache();
  if ('source' in backups) {
    const { path, set } = await identifySource(backups.source, manifests);
    const isEncrypted =
      set === undefined ? path.endsWith('.age') : (await manifests.read(set.path))?.encryption !== undefined;
    return { needsIdentity: isEncrypted, needsRecipients: isEncrypted };
  }
  const { input, regularSets } = await readCatalog(backups.location, backups.context, { signal });
  const latest = regularSets.find(({ points }) => points.some(isDataRestorePoint));
  const manifest = latest && (await manifests.read(latest.directory).catch(ignoreUnreadable));
  return {
    needsConnectionOptions: manifest?.options['overridesContext'] === true,
    needsIdentity: input.sets.some(({ recipientsId }) => recipientsId !== undefined),
    needsRecipients: latest?.recipientsId !== undefined,
  };
}
