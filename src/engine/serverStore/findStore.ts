import { lstat, readdir, stat } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { readLeadingBytes } from '../disk/compressionFormat';
import { withFileErrors } from '../disk/fileError';
import { ifExists, readJsonObject } from '../disk/readJson';
import { resolveLinks } from '../disk/resolveLinks';
import { BackupError } from '../errors';
import type { StreamConfig } from '../model';
import { inParallel } from '../util/async/inParallel';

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
  /** Names of the accounts that have a folder. Before 2.14.11 and 2.15.4, only an account with a stream is sure to have one. */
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
async function listSubfolders(path: string, action = 'list the folder'): Promise<string[]> {
  const entries = await withFileErrors(action, path, () => readdir(path, { withFileTypes: true }));
  return entries.flatMap((each) => (each.isDirectory() && !each.name.startsWith('.') ? [each.name] : []));
}

function clusteredStoreError(clusterFolderPath: string): BackupError {
  const text =
    `Cannot extract to the data directory of a clustered server (${clusterFolderPath}). At startup, a cluster deletes every stream ` +
    `that its servers have not agreed on. Start the cluster and restore the backup to it.`;
  return new BackupError('notSupported', text, { option: 'storeDirectory' });
}

const maxConcurrentStreams = 16;
const maxMetadataBytes = 16 * 1024 * 1024;
/** The first byte of an `index.db`; the second is its version. */
const indexMagic = 11;

/** An account as found in a server's data directory. */
interface StoredAccount {
  /** Absolute path of the folder that contains one folder per stream. It may not exist yet. */
  folder: string;
  /** Configurations of the account's streams. Excludes unreadable ones, such as those of encrypted streams. */
  streams: StreamConfig[];
  encrypted: boolean;
  /**
   * Newest `index.db` version in the account. 0 if the streams use the format of servers before 2.10, and undefined if
   * unknown.
   */
  indexVersion?: number;
}

interface StoredStream {
  config?: StreamConfig;
  encrypted: boolean;
  indexVersion?: number;
}

/**
 * Reads the stream configurations, encryption status and index version of an account in a data directory.
 *
 * @throws BackupError `invalidOption` if the data directory contains only other accounts; `fileAccess`
 */
export async function readAccount(store: ServerStore, account: string): Promise<StoredAccount> {
  const folder = join(store.path, account, streamsFolder);
  assertAccount(store, account);
  if (!store.accounts.includes(account)) return { folder, streams: [], encrypted: false };
  const names = await listSubfolders(folder, 'list the streams');
  const storedStreams = await inParallel(names, maxConcurrentStreams, (name) => readStream(join(folder, name)));
  const versions = storedStreams.flatMap(({ indexVersion }) => indexVersion ?? []);
  return {
    folder,
    streams: storedStreams.flatMap(({ config }) => config ?? []),
    encrypted: storedStreams.some(({ encrypted }) => encrypted),
    ...(versions.length === 0 ? {} : { indexVersion: Math.max(...versions) }),
  };
}

/**
 * Checks that the account name is a valid folder name and exists in the data directory. An account without streams may have
 * no folder, so any valid name is accepted if the directory has no account folders.
 */
function assertAccount({ path, accounts }: ServerStore, account: string): void {
  const details = { option: 'account' };
  if (/[/\\\0]/.test(account) || /^\.*$/.test(account)) {
    throw new BackupError('invalidOption', `${JSON.stringify(account)} is not a valid account folder name.`, details);
  }
  if (accounts.length === 0 || accounts.includes(account)) return;
  const text =
    `${path} has no folder for account ${account}, only for ${accounts.join(', ')}. An account's folder is named after ` +
    `the account in the server's configuration, its public key (A…) in operator mode, or "$G" if no accounts are ` +
    `configured. If the name is correct, create the folder ${join(path, account, streamsFolder)} first.`;
  throw new BackupError('invalidOption', text, details);
}

async function readStream(folder: string): Promise<StoredStream> {
  const fileExists = async (name: string) => (await ifExists(lstat(join(folder, name)))) !== undefined;
  // With a key file, both the configuration and the index are encrypted.
  if (await fileExists('meta.key')) return { encrypted: true };
  const indexVersion = await readIndexVersion(join(folder, 'msgs'));
  const indexVersionField = indexVersion === undefined ? {} : { indexVersion };
  try {
    const config = (await readJsonObject(join(folder, 'meta.inf'), maxMetadataBytes)) as StreamConfig;
    return { encrypted: false, ...indexVersionField, ...(typeof config.name === 'string' ? { config } : {}) };
  } catch {
    // The server also skips a stream whose metadata it cannot read.
    return { encrypted: false, ...indexVersionField };
  }
}

async function readIndexVersion(messagesFolder: string): Promise<number | undefined> {
  const index = join(messagesFolder, 'index.db');
  if ((await ifExists(stat(index)))?.isFile()) {
    const [magic, version] = await readLeadingBytes(index, 2);
    return magic === indexMagic ? version : undefined;
  }
  const files = (await ifExists(readdir(messagesFolder))) ?? [];
  return files.some((name) => name.endsWith('.idx')) ? 0 : undefined;
}
