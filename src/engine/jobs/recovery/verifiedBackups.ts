import { dirname, join } from 'node:path';
import { archiveNames, backupJsonName, dataFolder, manifestName } from '../../backupSet/layout/layout';
import { findBackups } from '../../backupSet/read/findBackups';
import { KnownSummaries } from '../../backupSet/read/knownSummaries';
import { readListedStreams } from '../../backupSet/read/readSet';
import type { SourceStream } from '../../backupSet/read/source';
import type { Manifest, ManifestStream } from '../../backupSet/manifest/manifest';
import { readManifest } from '../../backupSet/manifest/manifestFile';
import { bigintOf } from '../../nats/api/replies';
import type { VerifiedBackup } from '../../recoveryResults';
import { fileStamp } from '../../disk/fileStamp';
import { throwIfAborted } from '../../util/abort';
import { inParallel } from '../../util/inParallel';

const filesAtOnce = 16;

/**
 * The newest backup of each stream of a context that was proved whole while it was made, and whose files are there as they
 * were. Archives are not opened. What another window or program verified later does not count.
 *
 * @param folders in which sets are looked for, also in the folders in them
 * @param reader that looked for those of this context before, and is not at it now
 * @param summaries of earlier searches
 * @throws BackupError `cancelled`
 */
export async function findVerifiedBackups(
  folders: readonly string[],
  context: string,
  signal?: AbortSignal,
  reader = new VerifiedBackupsReader(),
  summaries = new KnownSummaries(),
): Promise<Map<string, VerifiedBackup>> {
  const sets = new Map<string, string>();
  for (const folder of folders) {
    for await (const found of findBackups(folder, { summaries, ...(signal === undefined ? {} : { signal }) })) {
      if (found.kind === 'set' && found.summary.context === context) sets.set(found.path, found.summary.started);
    }
  }
  const newestFirst = [...sets].sort(([, a], [, b]) => (a < b ? 1 : -1)).map(([directory]) => directory);
  return await reader.read(new Set(newestFirst), signal);
}

/** A backup with its files, and what the file system said of them before they were read. */
interface Known {
  backup: VerifiedBackup;
  stamps: ReadonlyMap<string, string>;
}

/**
 * Looks through the sets of one context again and again. As long as those that it knows are as they were, only new ones are
 * read.
 */
export class VerifiedBackupsReader {
  /** Stamps of the manifests that were read. */
  private readonly manifests = new Map<string, string>();
  private readonly newest = new Map<string, Known>();

  /**
   * @param directories of all sets of the context. With the newest first the least is read
   * @returns the newest verified backup by the stream
   * @throws BackupError `cancelled`
   */
  async read(directories: ReadonlySet<string>, signal?: AbortSignal): Promise<Map<string, VerifiedBackup>> {
    if (!(await this.isAsBefore(directories))) {
      this.manifests.clear();
      this.newest.clear();
    }
    for (const directory of directories) {
      throwIfAborted(signal, 'The search for backups');
      if (!this.manifests.has(join(directory, manifestName))) await this.readSet(directory);
    }
    return new Map([...this.newest].map(([name, { backup }]) => [name, backup]));
  }

  private async isAsBefore(directories: ReadonlySet<string>): Promise<boolean> {
    for (const path of this.manifests.keys()) if (!directories.has(dirname(path))) this.manifests.delete(path);
    const known = [...this.newest.values()];
    if (known.some(({ backup }) => !directories.has(backup.directory))) return false;
    const stamps = [this.manifests, ...known.map((each) => each.stamps)].flatMap((each) => [...each]);
    const same = await inParallel(stamps, filesAtOnce, async ([file, stamp]) => (await fileStamp(file)) === stamp);
    return same.every(Boolean);
  }

  private async readSet(directory: string): Promise<void> {
    const path = join(directory, manifestName);
    const stamp = await fileStamp(path);
    // It may have been removed since it was found.
    const manifest = await readManifest(directory).catch(() => undefined);
    if (manifest === undefined) return;
    const newer = manifest.streams.filter((entry) => {
      const known = this.newest.get(entry.name)?.backup;
      const isVerified = entry.outcome === 'backedUp' && entry.verified && entry.error === undefined;
      return isVerified && (known === undefined || known.takenAt < takenAtOf(entry, manifest));
    });
    const folderOf = ({ folder = '' }: ManifestStream) => join(directory, dataFolder, folder);
    const stamps = await inParallel(newer, filesAtOnce, (entry) => stampsIn(folderOf(entry)));
    const streams = await readListedStreams(directory, manifest, newer);
    for (const [index, stream] of streams.entries()) {
      const [entry, stampsOfIt] = [newer[index], stamps[index]];
      if (entry === undefined || stampsOfIt === undefined || stream.problem !== undefined) continue;
      const backup = backupOf(directory, stream, entry, takenAtOf(entry, manifest));
      this.newest.set(entry.name, { backup, stamps: stampsOfIt });
    }
    // What is damaged may be mended: such a set is read again each time.
    if (streams.every(({ problem }) => problem === undefined)) this.manifests.set(path, stamp);
  }
}

/** Of all files that a stream's folder may hold: one that is not there may come. */
async function stampsIn(folder: string): Promise<Map<string, string>> {
  const files = [backupJsonName, ...Object.values(archiveNames)].map((name) => join(folder, name));
  return new Map(await Promise.all(files.map(async (file) => [file, await fileStamp(file)] as const)));
}

function takenAtOf({ takenAt }: ManifestStream, { started }: Manifest): string {
  return takenAt ?? started;
}

function backupOf(
  directory: string,
  { state, config }: SourceStream,
  { messages, firstSeq, lastSeq }: ManifestStream,
  takenAt: string,
): VerifiedBackup {
  const lastTime = state?.['last_ts'];
  const hadMessages = typeof lastTime === 'string' && !lastTime.startsWith('0001-');
  const replicas = config?.num_replicas ?? 1;
  const lastTimeSeq = bigintOf(state?.['last_seq']);
  const hasLater = lastTimeSeq < BigInt(lastSeq);
  const timed = hadMessages ? { lastTime, ...(hasLater ? { lastTimeSeq: String(lastTimeSeq) } : {}) } : {};
  return { directory, takenAt, messages, firstSeq, lastSeq, replicas, ...timed };
}
