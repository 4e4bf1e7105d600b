import { stat } from 'node:fs/promises';
import { basename, dirname } from 'node:path';
import { contextFolderName, type HistoryLocation, type HistoryRequest } from '../../../engine';
import { isRemote, isWithin } from '../../../engine/helpers';
import type { BackupSets } from '../../services/backups/backupSets';
import type { ListedBackup } from '../../services/backups/listedBackup';
import { t } from '../../ui/l10n';

type FoundLocations = Required<Pick<HistoryRequest, 'locations' | 'otherSets'>> & { errors: string[] };

/** Finds the locations and sets of a context in the Backups view, and the errors of those that cannot be listed. */
export async function findHistoryLocations(sets: BackupSets, context: string): Promise<FoundLocations> {
  const errors = sets.findSettingProblems().map(({ message }) => message);
  const listingsByRoot = new Map<string, ListedBackup[]>();
  for (const { path, opened } of sets.folders()) {
    const stats = await stat(path).catch(() => undefined);
    // The backup folder of a workspace does not exist before the first backup. An opened folder may be unmounted.
    if (stats === undefined && opened)
      errors.push(
        t('Could not read {0}. The folder is missing or inaccessible. Connect its drive, or close it.', path),
      );
    else if (stats?.isFile() !== true) listingsByRoot.set(path, await sets.list(path));
  }
  const version = sets.remote.generation;
  const remoteListings = sets.remote.urls().map(async (url) => ({ url, ...(await sets.remote.list(url)) }));
  for (const { url, backups, error } of await Promise.all(remoteListings)) {
    if (error === undefined) listingsByRoot.set(url, backups);
    else errors.push(error.code === 'timeout' ? error.message : t('Could not read {0}. {1}', url, error.message));
  }
  const paths = new Set(listingsByRoot.keys());
  const otherSets = new Set<string>();
  for (const [root, backups] of listingsByRoot) {
    for (const backup of backups) {
      const folder = dirname(backup.path);
      const isOwnSet = backup.kind === 'set' && backup.summary.context === context;
      const isBucket = isRemote(folder) && !isRemote(dirname(folder));
      const isInContextFolder = basename(folder) === contextFolderName(context) && isWithin(folder, root) && !isBucket;
      // The user may have opened a context's folder, or a folder that contains several locations.
      if (isInContextFolder && (isOwnSet || backup.kind === 'damaged')) paths.add(dirname(folder));
      if (isOwnSet) otherSets.add(backup.path);
    }
  }
  const locations = [...paths].map((path): HistoryLocation => (isRemote(path) ? { path, version } : { path }));
  return { locations, otherSets: [...otherSets], errors };
}
