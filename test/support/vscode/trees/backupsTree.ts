import { BackupSets } from '../../../../src/extension/services/backups/backupSets';
import { OpenedFolders } from '../../../../src/extension/services/backups/openedFolders';
import type { Disposables } from '../../../../src/extension/services/disposables';
import { RefreshRequests } from '../../../../src/extension/services/refreshRequests';
import { Settings } from '../../../../src/extension/services/settings';
import { createBackupsTree } from '../../../../src/extension/views/backups/backupsView';
import type { RowTree } from '../../../../src/extension/views/rowTree';
import { createInMemoryMemento } from '../extensionState';

/** Creates a Backups tree with its own services and one open folder. */
export async function createTestBackupsTree(
  disposables: Disposables,
  folder: string,
): Promise<{ tree: RowTree; sets: BackupSets }> {
  const requests = disposables.add(new RefreshRequests());
  const openedFolders = disposables.add(new OpenedFolders(createInMemoryMemento()));
  const sets = disposables.add(new BackupSets(new Settings(), openedFolders, requests));
  await openedFolders.add(folder);
  return { tree: disposables.add(createBackupsTree(sets)), sets };
}
