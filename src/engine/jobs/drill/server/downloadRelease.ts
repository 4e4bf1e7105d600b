import { createHash, randomBytes } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { withFileErrors } from '../../../disk/fileError';
import { readTarEntries } from '../../../disk/packed/readTarEntries';
import { createPrivateFolder, flush } from '../../../disk/privateFile';
import { removeWithRetry, renameWithRetry } from '../../../disk/retryWhileFileBusy';
import { createTemporaryFile } from '../../../disk/temporary/temporaryFolder';
import { BackupError, isBackupError, messageOf } from '../../../errors';
import { throwIfAborted } from '../../../util/async/abort';
import { isPlainVersion } from '../../../util/serverVersion';

const officialReleasesUrl = 'https://github.com/nats-io/nats-server/releases/download';
/** Maximum sizes in bytes. A release has about 7 MiB, and its program about 20 MiB. */
const maxDownloadBytes = 64 * 1024 * 1024;
const maxProgramBytes = 256 * 1024 * 1024;
const downloadTimeoutMs = 10 * 60_000;

/** The names in release files, by the names that Node.js uses. */
const systems: Record<string, string> = { linux: 'linux', darwin: 'darwin', freebsd: 'freebsd', win32: 'windows' };
const architectures: Record<string, string> = { x64: 'amd64', ia32: '386', arm: 'arm7', ppc64: 'ppc64le' };

/** The file of a release for one platform. */
export interface Release {
  version: string;
  fileName: string;
  url: string;
  /** Path of the program in the file. */
  entry: string;
  programName: string;
}

export function programNameOf(platform: string): string {
  return platform === 'win32' ? 'nats-server.exe' : 'nats-server';
}

/**
 * Returns the release file for a machine, or undefined for a prerelease or an unsupported system.
 *
 * @throws BackupError `invalidOption` if the URL would allow others to replace the download.
 */
export function locateRelease(
  version: string,
  releasesUrl = officialReleasesUrl,
  { platform, arch }: { platform: string; arch: string } = process,
): Release | undefined {
  if (!/^(https:\/\/[^/]|http:\/\/127\.0\.0\.1:\d+(\/|$))/.test(releasesUrl))
    throw new BackupError('invalidOption', 'The URL of the nats-server releases must start with https://.');
  const system = systems[platform];
  if (system === undefined || !isPlainVersion(version)) return undefined;
  const stem = `nats-server-v${version}-${system}-${architectures[arch] ?? arch}`;
  const fileName = stem + (platform === 'win32' ? '.zip' : '.tar.gz');
  const programName = programNameOf(platform);
  const url = `${releasesUrl.replace(/\/$/, '')}/v${version}/${fileName}`;
  return { version, fileName, url, entry: `${stem}/${programName}`, programName };
}

/**
 * Downloads a release, checks it against the release's `SHA256SUMS`, and returns the path of its program in the cache.
 * Releases are not signed, so the hash reveals damage but not a release that was replaced together with its hashes.
 *
 * @throws BackupError `connectionRefused`, `notSupported`, `fileAccess`, `diskFull`, `cancelled`
 */
export async function downloadRelease(release: Release, cacheFolder: string, signal: AbortSignal): Promise<string> {
  const { version, fileName, url, programName } = release;
  const sums = String(await download(new URL('SHA256SUMS', url).href, signal));
  const rows = sums.split('\n').map((line) => line.trim().split(/\s+\*?/));
  const expected = rows.find(([, name]) => name === fileName)?.[0]?.toLowerCase();
  if (expected === undefined) throw downloadError(url, 'the SHA256SUMS of the release do not list it');
  const packed = await download(url, signal);
  if (createHash('sha256').update(packed).digest('hex') !== expected)
    throw downloadError(url, 'its SHA-256 differs from the SHA256SUMS of the release');
  const path = join(cacheFolder, version, programName);
  const partial = `${path}.partial-${randomBytes(4).toString('hex')}`;
  await createPrivateFolder(join(cacheFolder, version));
  try {
    await withFileErrors('save nats-server', path, async () => {
      if (!(await extractProgram(release, packed, partial, signal))) throw downloadError(url, 'it has no nats-server');
      await flush(partial, 'file');
      await renameWithRetry(partial, path);
    });
    return path;
  } finally {
    await removeWithRetry(partial, { force: true });
  }
}

/** Writes the release's program to `target`. Returns false if the release has none. */
async function extractProgram({ fileName, entry }: Release, packed: Buffer, target: string, signal: AbortSignal) {
  const options = { mode: 0o700, flag: 'wx' };
  if (fileName.endsWith('.zip')) {
    // The library builds its tables when it is loaded, and only Windows needs it.
    const { readZipEntry } = await import('./readZipEntry.js');
    const program = await readZipEntry(packed, entry, maxProgramBytes);
    if (program !== undefined) await writeFile(target, program, options);
    return program !== undefined;
  }
  const file = await createTemporaryFile('download', 'unpack nats-server');
  try {
    await withFileErrors('unpack nats-server', file.path, () => writeFile(file.path, packed));
    for await (const { path, type, size, contents } of readTarEntries(file.path, signal)) {
      if (path !== entry || type !== 'file' || size > maxProgramBytes) continue;
      await writeFile(target, contents, options);
      return true;
    }
    return false;
  } finally {
    await file.remove();
  }
}

async function download(url: string, signal: AbortSignal): Promise<Buffer> {
  try {
    const response = await fetch(url, { signal: AbortSignal.any([signal, AbortSignal.timeout(downloadTimeoutMs)]) });
    if (!response.ok || response.body === null) {
      await response.body?.cancel();
      throw downloadError(url, response.status === 404 ? 'there is no such release' : `HTTP status ${response.status}`);
    }
    const chunks: Uint8Array[] = [];
    let size = 0;
    for await (const chunk of response.body as AsyncIterable<Uint8Array>) {
      if ((size += chunk.length) > maxDownloadBytes) throw downloadError(url, 'it is larger than any release');
      chunks.push(chunk);
    }
    return Buffer.concat(chunks);
  } catch (error) {
    throwIfAborted(signal, 'The download of nats-server');
    if (isBackupError(error)) throw error;
    throw downloadError(url, messageOf(error instanceof Error ? (error.cause ?? error) : error));
  }
}

function downloadError(url: string, reason: string): BackupError {
  const text = `Could not download ${url}: ${reason}. Try again, or install nats-server and specify its path.`;
  return new BackupError('connectionRefused', text);
}
