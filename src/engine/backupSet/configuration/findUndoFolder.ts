import { stat } from 'node:fs/promises';
import { basename, dirname, join, resolve } from 'node:path';
import { canWriteToFolder } from '../../disk/canWriteToFolder';
import { isWithin, traitsOf } from '../../storage/address';
import { configFolder, undoFolderName } from '../layout/layout';
import { contextFolderName } from '../layout/names';
import { undoFolderOf } from './saveConfigurations';

/** A workspace folder and its backup folder. Both paths are absolute. */
interface BackupRoot {
  path: string;
  backupFolder: string;
}

/**
 * Finds the folder in which to save a context's configurations before a change. Prefers a location next to the source
 * files, then the backup folder of the workspace folder that contains them, then one that already has backups of the
 * context. The folder is always local.
 *
 * @param allSources Absolute paths of the change's sources. Empty if the change does not come from a file.
 * @returns Undefined if no location is writable.
 */
export async function findUndoFolder(
  context: string,
  allSources: readonly string[],
  allRoots: readonly BackupRoot[],
): Promise<string | undefined> {
  const sources = allSources.filter((source) => traitsOf(source).isOnDisk);
  const roots = allRoots.filter(({ backupFolder }) => traitsOf(backupFolder).isOnDisk);
  const containsSource = ({ path }: BackupRoot) => sources.some((source) => isWithin(resolve(source), path));
  const rootsWithBackups = roots.map(async (root) =>
    stat(dirname(undoFolderOf(root.backupFolder, context))).then(
      () => [root],
      () => [],
    ),
  );
  const orderedRoots = [...roots.filter(containsSource), ...(await Promise.all(rootsWithBackups)).flat(), ...roots];
  const candidateFolders = [
    ...sources.flatMap((source) => findUndoFolderNear(source, context) ?? []),
    ...orderedRoots.map(({ backupFolder }) => undoFolderOf(backupFolder, context)),
  ];
  for (const candidateFolder of new Set(candidateFolders))
    if (await canWriteToFolder(candidateFolder)) return candidateFolder;
  return undefined;
}

/**
 * Returns the undo folder in the context's folder, if the source is inside that context's configuration folder,
 * timestamped backup sets or undo folder.
 */
function findUndoFolderNear(source: string, context: string): string | undefined {
  const parent = dirname(source);
  if (parent === source) return undefined;
  const isInContextFolder =
    basename(parent) === contextFolderName(context) && contextSubfolderPattern.test(basename(source));
  return isInContextFolder ? join(parent, undoFolderName) : findUndoFolderNear(parent, context);
}

const contextSubfolderPattern = new RegExp(
  `^(${configFolder}|${undoFolderName}|\\d{4}-\\d\\d-\\d\\dT\\d\\d-\\d\\d-\\d\\dZ)$`,
);
