import { join } from 'node:path';
import type { ConsumerConfig, StreamConfig } from '../../model';
import { ConfigurationFiles, updateConfigurationFile } from './configurationFolder';
import { formatSetFolderName, undoFolderName } from '../layout/layout';
import { contextFolderName } from '../layout/names';
import { createPrivateFolder } from '../../disk/privateFile';
import { hideFromGit, isHiddenFromGit } from '../../disk/gitIgnore';
import { writeUndoRecord, type UndoRecord } from './undoRecord';

/**
 * Returns the folder in which a context's configurations are saved before a change: `<backupFolder>/<context>/undo`.
 */
export function undoFolderOf(backupFolder: string, context: string): string {
  return join(backupFolder, contextFolderName(context), undoFolderName);
}

/**
 * Saves the configurations from before a change in a new folder named after the current time.
 *
 * @param saved.consumers Consumers by stream name. Each stream must be in `saved.streams`.
 * @returns The absolute path of the new folder.
 * @throws BackupError `diskFull`, `fileAccess`
 */
export async function saveConfigurations(
  undoFolder: string,
  saved: { streams: StreamConfig[]; consumers: ReadonlyMap<string, ConsumerConfig[]> },
  createRecord?: (folder: string) => UndoRecord,
): Promise<string> {
  const folder = await createUndoFolder(undoFolder, formatSetFolderName(new Date()));
  if (createRecord !== undefined) await writeUndoRecord(folder, createRecord(folder));
  const files = new ConfigurationFiles(saved.streams.map(({ name }) => name));
  for (const config of saved.streams) {
    for (const file of files.generateFiles(config, saved.consumers.get(config.name) ?? [])) {
      await updateConfigurationFile(folder, file);
    }
  }
  return folder;
}

/** Creates the folder for one change, hidden from Git. Appends `-2`, `-3` and so on if several changes happen in the same second. */
export async function createUndoFolder(undoFolder: string, name: string): Promise<string> {
  if ((await createPrivateFolder(undoFolder)) !== undefined) await hideFromGit(undoFolder);
  for (let number = 1; ; number += 1) {
    const folder = join(undoFolder, number === 1 ? name : `${name}-${number}`);
    if ((await createPrivateFolder(folder)) === undefined) continue;
    // An existing parent may have the user's own files, which must stay visible.
    if (!(await isHiddenFromGit(undoFolder))) await hideFromGit(folder);
    return folder;
  }
}
