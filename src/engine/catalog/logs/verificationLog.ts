import { basename, dirname } from 'node:path';
import { locationOf } from '../../backupSet/location/locationOf';
import { renameWithRetry } from '../../disk/retryWhileFileBusy';
import type { JsonObject } from '../../model';
import { listOf, numberOf, objectOf, textOf } from '../../nats/api/replies';
import { joinPath, traitsOf } from '../../storage/address';
import { storageOf } from '../../storage/storageOf';
import { inParallel } from '../../util/async/inParallel';
import { catalogPath, listCatalogFolder, readCatalogFile, writeCatalogFile } from './catalogFolder';
import { GapLog } from './gapLog';

/** Result of verifying one file of a backup set. */
export interface FileVerificationResult {
  /** Path relative to the set, with forward slashes. */
  file: string;
  /** Description of the damage. Undefined if the file is intact. */
  problem?: string;
}

/** The state of a file when it was verified. */
interface FileStamp {
  /** Modification time of a local file, in milliseconds since the Unix epoch. Zero for an object or a missing file. */
  modified: number;
  /** ETag of an object. */
  version?: string;
}

export interface Verification extends FileVerificationResult, FileStamp {
  /** Time of the verification, in milliseconds since 1970. */
  time: number;
  /** Whether the file has been modified since the verification. */
  isOutdated: boolean;
}

type StoredVerification = Omit<Verification, 'isOutdated'>;

const folderName = 'verifications';
const maxFileBytes = 64 * 1024 * 1024;
const maxConcurrentStats = 16;

/**
 * Stores verification results next to the sets. Results for a read-only location are kept in memory for the lifetime of
 * this object.
 */
export class VerificationLog {
  readonly gaps = new GapLog();

  private readonly unsaved = new Map<string, StoredVerification[]>();
  /** The last queued write of each set whose record is being written. */
  private readonly lastWrites = new Map<string, Promise<unknown>>();

  /**
   * Returns the latest verification result for each file of a set that was verified after the backup, or only the
   * failures.
   *
   * @throws BackupError `storageDenied`, `storageUnavailable`
   */
  async read(set: string, only: 'failures' | 'all' = 'all'): Promise<Verification[]> {
    const stored = (await this.load(set)).filter(({ problem }) => only === 'all' || problem !== undefined);
    const stamps = await readStamps(set, stored);
    return stored.map((each, index) => {
      return {
        ...each,
        isOutdated: stamps[index]?.modified !== each.modified || stamps[index].version !== each.version,
      };
    });
  }

  /**
   * Returns the sets in a context's folder that have results, so that the others cost no request. Each has the version of
   * its record, or undefined if its latest results have not been stored.
   *
   * @throws BackupError `storageDenied`, `storageUnavailable`
   */
  async listVerifiedSets(contextFolder: string): Promise<Map<string, string | undefined>> {
    const { files } = await listCatalogFolder(contextFolder, folderName);
    return new Map([
      ...files.map(({ name, version }) => [joinPath(contextFolder, basename(name, '.json')), version] as const),
      ...[...this.unsaved.keys()].map((set) => [set, undefined] as const),
    ]);
  }

  /**
   * Stores verification results, replacing earlier results for the same files. Never throws.
   *
   * @param shouldReplaceAll Whether to discard the earlier results for all other files too.
   * @returns The error if the results could not be stored.
   */
  async record(set: string, results: readonly FileVerificationResult[], shouldReplaceAll = false): Promise<unknown> {
    if (results.length === 0) return undefined;
    return await this.enqueue(set, () => this.write(set, results, shouldReplaceAll));
  }

  /** Runs a write after the earlier ones of the same set, because it starts from their result. Returns its error, if any. */
  private async enqueue(set: string, write: () => Promise<void>): Promise<unknown> {
    const outcome = (this.lastWrites.get(set) ?? Promise.resolve()).then(write).catch((error: unknown) => error);
    this.lastWrites.set(set, outcome);
    return await outcome.finally(() => this.lastWrites.get(set) === outcome && this.lastWrites.delete(set));
  }

  private async write(
    set: string,
    results: readonly FileVerificationResult[],
    shouldReplaceAll: boolean,
  ): Promise<void> {
    const time = Date.now();
    const stamps = await readStamps(set, results);
    const added = results.map((result, index) => ({ ...result, time, modified: 0, ...stamps[index] }));
    const earlier = shouldReplaceAll ? [] : await this.load(set);
    await this.save(set, [...earlier, ...added]);
  }

  /** Stores the last of these results for each file. */
  private async save(set: string, results: readonly StoredVerification[]): Promise<void> {
    const files = [...new Map(results.map((each) => [each.file, each])).values()];
    this.unsaved.set(set, files);
    await writeCatalogFile(dirname(set), [folderName, `${basename(set)}.json`], { files });
    this.unsaved.delete(set);
  }

  /** Moves the results of a local set that was renamed. */
  async move(from: string, to: string): Promise<void> {
    await renameWithRetry(verificationFilePathOf(from), verificationFilePathOf(to)).catch(() => undefined);
  }

  /**
   * Deletes the results of the sets that no longer exist in a context's folder, and stores those for which the disk had no
   * room before. Never throws.
   *
   * @param keptSets Sets that are known to exist.
   * @param removedSets Sets that are known to be deleted.
   */
  async trim(
    contextFolder: string,
    keptSets: ReadonlySet<string> = new Set(),
    removedSets: ReadonlySet<string> = new Set(),
  ): Promise<void> {
    const saveAgain = async (set: string) => {
      // Another process may have stored later results.
      const results = [...(await readStoredResults(set)), ...(this.unsaved.get(set) ?? [])];
      await this.save(
        set,
        results.sort((a, b) => a.time - b.time),
      );
    };
    for (const set of [...this.unsaved.keys()].filter((each) => dirname(each) === contextFolder))
      if ((await this.enqueue(set, () => saveAgain(set))) !== undefined) break;
    try {
      const { files } = await listCatalogFolder(contextFolder, folderName);
      await inParallel(files, maxConcurrentStats, async ({ name }) => {
        const set = joinPath(contextFolder, basename(name, '.json'));
        if (removedSets.has(set) || (!keptSets.has(set) && !(await locationOf(set).hasSet(set))))
          await storageOf(set).remove(verificationFilePathOf(set));
      });
    } catch {
      // The next prune tries again.
    }
  }

  private async load(set: string): Promise<StoredVerification[]> {
    return this.unsaved.get(set) ?? (await readStoredResults(set));
  }
}

async function readStoredResults(set: string): Promise<StoredVerification[]> {
  const json = await readCatalogFile(verificationFilePathOf(set), maxFileBytes);
  return listOf(json?.['files']).map(objectOf).map(toStoredVerification);
}

function verificationFilePathOf(set: string): string {
  return catalogPath(dirname(set), folderName, `${basename(set)}.json`);
}

async function readStamps(set: string, results: readonly FileVerificationResult[]): Promise<FileStamp[]> {
  const storage = storageOf(set);
  if (traitsOf(set).isMetered && results.length > 0) {
    const { files } = await storage.list(set, { recursive: true });
    const stamps = new Map(files.map(({ name, version }) => [name, { modified: 0, version }]));
    return results.map(({ file }) => stamps.get(file) ?? { modified: 0 });
  }
  return await inParallel(results, maxConcurrentStats, async ({ file }) => {
    const found = await storage.stat(joinPath(set, file)).catch(() => undefined);
    return { modified: Math.floor(found?.modified ?? 0) };
  });
}

function toStoredVerification({ file, problem, time, modified, version }: JsonObject): StoredVerification {
  return {
    file: textOf(file),
    time: numberOf(time),
    modified: numberOf(modified),
    ...(version !== undefined && { version: textOf(version) }),
    ...(problem !== undefined && { problem: textOf(problem) }),
  };
}
