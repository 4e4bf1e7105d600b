import { execFile } from 'node:child_process';
import { readdir } from 'node:fs/promises';
import { delimiter, isAbsolute, join } from 'node:path';
import { promisify } from 'node:util';
import { canWriteToFolder } from '../../../disk/canWriteToFolder';
import { cacheVariable, findCacheFolder } from '../../../disk/userFolders';
import { BackupError } from '../../../errors';
import { raceWithAbort } from '../../../util/async/abort';
import { isPlainVersion, minorVersionOf, olderVersionOf } from '../../../util/serverVersion';
import { downloadRelease, locateRelease, programNameOf } from './downloadRelease';

const versionTimeoutMs = 30_000;

/** The options of a drill that choose its nats-server. */
export interface ServerChoice {
  /** Version to restore on, such as `2.12.4`. It is never substituted. Default: the version that wrote each backup. */
  serverVersion?: string | undefined;
  /** Absolute path of a nats-server. It is used unless `serverVersion` specifies another version. */
  serverBinary?: string | undefined;
  /** Resolves to whether the user allows the download of a release. Default: no download. */
  approveDownload?: ((release: { version: string; url: string }) => Promise<boolean>) | undefined;
  /** Absolute path of the folder for downloaded servers. Default: a folder in the user's cache. */
  cacheFolder?: string | undefined;
  /** URL of the folder that has a subfolder `v<version>` for each release. Default: the official releases on GitHub. */
  releasesUrl?: string | undefined;
}

export interface ServerProgram {
  version: string;
  /** Absolute path of the program. */
  path: string;
}

/**
 * Finds the server for a drill: the specified program, or the required version on `PATH`, in the cache or by download.
 * If the backup's version is not available, returns the closest installed version.
 *
 * @param backupVersion Version that wrote the backup, from an untrusted manifest. Undefined if unknown.
 * @throws BackupError `invalidOption`; `notSupported` if there is no server; an error of the download
 */
export async function findServer(
  choice: ServerChoice,
  backupVersion: string | undefined,
  signal: AbortSignal,
): Promise<ServerProgram> {
  const { serverVersion, serverBinary, cacheFolder = findDefaultCacheFolder() } = choice;
  const required = serverVersion ?? backupVersion;
  if (serverBinary !== undefined) {
    const specified = await inspectSpecifiedProgram(serverBinary);
    if (serverVersion === undefined || serverVersion === specified.version) return specified;
  }
  const installed: ServerProgram[] = [];
  for (const path of await listCandidates(cacheFolder)) {
    const program = await inspectProgram(path);
    if (program !== undefined && program.version === required) return program;
    if (program !== undefined) installed.push(program);
  }
  const release = required === undefined ? undefined : locateRelease(required, choice.releasesUrl);
  const approval = release && choice.approveDownload?.({ version: release.version, url: release.url });
  if (release !== undefined && approval !== undefined && (await raceWithAbort(approval, signal, 'The drill'))) {
    const target = choice.cacheFolder ?? (await requireWritableCache(cacheFolder, release.version));
    return await inspectSpecifiedProgram(await downloadRelease(release, target, signal));
  }
  const substitute = serverVersion === undefined ? selectSubstitute(installed, backupVersion) : undefined;
  if (substitute !== undefined) return substitute;
  const name = required === undefined ? 'a nats-server' : `nats-server ${required}`;
  const advice = release === undefined ? 'Install it' : 'Allow its download, install it';
  const places = cacheFolder === undefined ? 'on PATH' : `on PATH or in ${cacheFolder}`;
  const text = `The drill needs ${name}, which is not ${places}. ${advice}, or specify its path.`;
  throw new BackupError('notSupported', text);
}

/** @throws BackupError `invalidOption` unless the version is a plain number of a supported server. */
export function assertServerVersion(version: string | undefined): void {
  if (version === undefined || (isPlainVersion(version) && olderVersionOf(version, '2.9.0') === '2.9.0')) return;
  const text = 'The server version must be a release number of 2.9.0 or later, such as 2.12.4.';
  throw new BackupError('invalidOption', text, { option: 'serverVersion' });
}

/** Prefers the newest patch of the backup's minor version, then of the next newer one, and then the newest server. */
function selectSubstitute(installed: readonly ServerProgram[], backupVersion?: string): ServerProgram | undefined {
  const newestFirst = installed.toSorted((a, b) => (olderVersionOf(a.version, b.version) === b.version ? -1 : 1));
  const minMinor = backupVersion === undefined ? Infinity : minorVersionOf(backupVersion);
  const minor = Math.min(...installed.map(({ version }) => minorVersionOf(version)).filter((each) => each >= minMinor));
  return newestFirst.find(({ version }) => minorVersionOf(version) === minor) ?? newestFirst[0];
}

async function listCandidates(cacheFolder: string | undefined): Promise<string[]> {
  // Skip relative entries, which would run a program from the working directory.
  const onPath = (process.env['PATH'] ?? '').split(delimiter).filter((folder) => isAbsolute(folder));
  const folders = new Set([...onPath, ...(cacheFolder === undefined ? [] : await listCachedFolders(cacheFolder))]);
  return [...folders].map((folder) => join(folder, programNameOf(process.platform)));
}

async function listCachedFolders(cacheFolder: string): Promise<string[]> {
  const names = await readdir(cacheFolder).catch(() => []);
  return names.filter(isPlainVersion).map((version) => join(cacheFolder, version));
}

async function inspectSpecifiedProgram(path: string): Promise<ServerProgram> {
  const program = isAbsolute(path) ? await inspectProgram(path) : undefined;
  if (program !== undefined) return program;
  const text = `${path} is not the absolute path of a nats-server that runs on this machine. Check the path, and that the file is executable.`;
  throw new BackupError('invalidOption', text, { option: 'serverBinary' });
}

/** Returns undefined unless the file runs and identifies itself as a nats-server. */
async function inspectProgram(path: string): Promise<ServerProgram | undefined> {
  try {
    const { stdout } = await promisify(execFile)(path, ['--version'], { timeout: versionTimeoutMs, windowsHide: true });
    const version = /^nats-server: v(\d[\w.+-]{0,40})/.exec(stdout)?.[1];
    return version === undefined ? undefined : { version, path };
  } catch {
    return undefined;
  }
}

function findDefaultCacheFolder(): string | undefined {
  const cache = findCacheFolder();
  return cache && join(cache, 'nats-server');
}

/** @throws BackupError `fileAccess` */
async function requireWritableCache(folder: string | undefined, version: string): Promise<string> {
  if (folder !== undefined && (await canWriteToFolder(folder))) return folder;
  const cause = folder === undefined ? 'this user has no home folder for the cache' : `${folder} is not writable`;
  const advice = `Set ${cacheVariable} to a writable folder, or install nats-server and specify its path.`;
  throw new BackupError('fileAccess', `Cannot download nats-server ${version}: ${cause}. ${advice}`);
}
