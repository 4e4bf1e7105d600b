import { readdir, stat } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { withFileErrors } from '../disk/fileError';
import { ifExists } from '../disk/readJson';
import { resolveLinks } from '../disk/resolveLinks';
import { BackupError } from '../errors';

/** Folder name that the server appends to its `store_dir`. */
const storeFolderName = 'jetstream';
/** Subfolder of an account that contains one folder per stream. */
export const streamsFolder = 'streams';
/** Subfolder of the system account that contains the Raft state of a cluster. */
export const clusterFolder = '_js_';

/** The data directory of a standalone server. */
export interface ServerStore {
  /** Absolute path with symbolic links resolved. Contains one folder per account. */
  path: string;
  /** Names of the accounts that have a stream. */
  accounts: string[];
  /** Owner of the directory, which is the user that the server runs as. */
  owner: StoreOwner;
}

export interface StoreOwner {
  uid: number;
  gid: number;
}

/**
 * Locates and inspects a server's data directory.
 *
 * @param directory Absolute path of the server's `store_dir`, or of the `jetstream` folder inside it.
 * @throws BackupError `invalidOption` if it is not a data directory; `notSupported` if it belongs to a clustered
 * server; `fileAccess`
 */
export async function findStore(directory: string): Promise<ServerStore> {
  const path = await withFileErrors('read the data directory', directory, () => resolveStorePath(directory));
  const { uid, gid } = await stat(path);
  const folders = await listSubfolders(path);
  const accounts: string[] = [];
  for (const name of folders) {
    const subfolders = await listSubfolders(join(path, name));
    if (subfolders.includes(clusterFolder)) throw clusteredStoreError(join(path, name, clusterFolder));
    if (subfolders.includes(streamsFolder)) accounts.push(name);
  }
  return { path, accounts: accounts.sort(), owner: { uid, gid } };
}

async function resolveStorePath(directory: string): Promise<string> {
  const isFolder = async (path: string) => (await ifExists(stat(path)))?.isDirectory() === true;
  for (const path of [join(directory, storeFolderName), directory]) {
    // A `jetstream` folder that directly contains `streams` is an account with that name.
    if (basename(path) !== storeFolderName || (await isFolder(join(path, streamsFolder)))) continue;
    if (await isFolder(path)) return await resolveLinks(path);
  }
  const text =
    `${directory} is not a nats-server data directory: it has no "${storeFolderName}" folder. Specify the store_dir from the ` +
    `server's configuration. A new server creates the folder when it first starts.`;
  throw new BackupError('invalidOption', text, { option: 'storeDirectory' });
}

/** Lists subfolders, except those whose name starts with a dot, which the server removes at startup. */
async function listSubfolders(path: string): Promise<string[]> {
  const entries = await withFileErrors('list the folder', path, () => readdir(path, { withFileTypes: true }));
  return entries.flatMap((each) => (each.isDirectory() && !each.name.startsWith('.') ? [each.name] : []));
}

function clusteredStoreError(clusterFolderPath: string): BackupError {
  const text =
    `Cannot extract to the data directory of a clustered server (${clusterFolderPath}). At startup, a cluster deletes every stream ` +
    `that its servers have not agreed on. Start the cluster and restore the backup to it.`;
  return new BackupError('notSupported', text, { option: 'storeDirectory' });
}
