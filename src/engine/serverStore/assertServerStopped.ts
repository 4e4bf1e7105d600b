import { readdir, readFile, readlink, stat } from 'node:fs/promises';
import { sep } from 'node:path';
import { withFileErrors } from '../disk/fileError';
import { BackupError } from '../errors';
import { inParallel } from '../util/async/inParallel';
import { formatFirstNames } from '../util/text/format';
import { optionName } from '../util/userTerms';

const maxConcurrentProcesses = 16;
/**
 * Identifier of the initial PID namespace. In any other namespace, such as a container, outside processes are not
 * visible.
 */
const initialPidNamespace = 'pid:[4026531836]';
const serverProcessName = 'nats-server';
/** Pattern that extracts the data directory from the path of a server's file. */
const dataDirectoryPattern = /^(.+\/jetstream)\/[^/]+\/(?:streams|_js_)\//;
/** Maximum number of servers listed by name in a message. The rest are only counted. */
const maxNamedServers = 3;

/** Confirmation text that the user must enter if the system cannot show whether a server is running. */
export const stoppedConfirmationText = 'stopped';

/** Usage of a folder by the processes on this machine. */
interface FolderUsage {
  /** Other processes that have a file in the folder open, formatted as `nats-server (process 123)`. */
  openBy: string[];
  /**
   * Sentence that explains why a server may be using the folder even if `openBy` is empty. For example, a server
   * without streams has no open files in its data directory.
   */
  uncertainty?: string;
}

/**
 * Checks that no server is running on a data directory. A server leaves no lock file there, and changes made while it
 * runs are lost or corrupt a stream.
 *
 * @param confirm {@link stoppedConfirmationText}, if the user has confirmed that no server is running.
 * @throws BackupError `fileAccess` if the directory is in use; `confirmationRequired` if that cannot be determined.
 */
export async function assertServerStopped(store: string, confirm?: string): Promise<void> {
  const { openBy, uncertainty } = await detectFolderUsage(store);
  if (openBy.length > 0) {
    const text = `${store} is in use by ${openBy.join(', ')}. Stop every process that has files open there, then try again.`;
    throw new BackupError('fileAccess', text, { option: 'storeDirectory' });
  }
  if (uncertainty === undefined || confirm === stoppedConfirmationText) return;
  const text = `${uncertainty} Make sure that no server is using ${store}, then confirm with the option ${optionName('confirm')}: "${stoppedConfirmationText}".`;
  throw new BackupError('confirmationRequired', text, { option: 'confirm' });
}

/**
 * Finds the processes that use a data directory.
 *
 * @param folder Absolute path of the data directory, with symbolic links resolved.
 */
export async function detectFolderUsage(folder: string): Promise<FolderUsage> {
  if (process.platform !== 'linux')
    return { openBy: [], uncertainty: 'Open files cannot be detected on this operating system.' };
  const { dev, ino } = await withFileErrors('inspect the data directory', folder, () => stat(folder));
  const isSameFolder = async (pid: string, path: string) => {
    // Resolve the path from the root of that process, which may run in a container.
    const stats = await stat(`/proc/${pid}/root${path}`).catch(() => undefined);
    return stats && stats.dev === dev && stats.ino === ino;
  };
  // Exclude this process. It is not a server, and its open files belong to the streams that it is extracting.
  const pids = (await readdir('/proc')).filter((name) => /^\d+$/.test(name) && name !== String(process.pid));
  const processes = await inParallel(pids, maxConcurrentProcesses, async (pid) => ({
    processLabel: `${await readProcessName(pid)} (process ${pid})`,
    location: await locateOpenFiles(pid, folder, (path) => isSameFolder(pid, path)),
  }));
  const openBy = processes.flatMap(({ processLabel, location }) => (location === 'here' ? [processLabel] : []));
  const servers = processes.flatMap(({ processLabel, location }) =>
    location === 'unknown' && processLabel.startsWith(serverProcessName) ? [processLabel] : [],
  );
  if (servers.length > 0) {
    const serverList = formatFirstNames(servers, maxNamedServers);
    return { openBy, uncertainty: `Could not determine the data directory of these running servers: ${serverList}.` };
  }
  const namespace = await readlink('/proc/self/ns/pid').catch(() => '');
  if (namespace === initialPidNamespace) return { openBy };
  return { openBy, uncertainty: 'This process runs in a container and cannot detect processes outside it.' };
}

async function readProcessName(pid: string): Promise<string> {
  return (await readFile(`/proc/${pid}/comm`, 'utf8').catch(() => '')).trim();
}

/**
 * Determines whether a process has files open in the folder, or only in other data directories. Returns `unknown`
 * otherwise, for example for another user's process, which the caller can identify as a server only by its name.
 */
async function locateOpenFiles(
  pid: string,
  folder: string,
  isTargetFolder: (path: string) => Promise<boolean | undefined>,
): Promise<'here' | 'elsewhere' | 'unknown'> {
  const files = await readdir(`/proc/${pid}/fd`).catch(() => []);
  const stores = new Set<string>();
  for (const file of files) {
    const path = await readlink(`/proc/${pid}/fd/${file}`).catch(() => '');
    const store = path.startsWith(folder + sep) ? folder : dataDirectoryPattern.exec(path)?.[1];
    if (store !== undefined) stores.add(store);
  }
  const matches = await Promise.all([...stores].map(isTargetFolder));
  if (matches.includes(true)) return 'here';
  return matches.length > 0 && !matches.includes(undefined) ? 'elsewhere' : 'unknown';
}
