import { readdir, rename, rm, stat } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { ifExists, readJsonObject } from '../disk/readJson';
import type { ErrorCode } from '../errors';
import type { JsonObject } from '../model';
import { listOf, numberOf, objectOf, textOf } from '../nats/api/replies';
import { inParallel } from '../util/inParallel';
import { catalogPath, writeCatalogFile } from './catalogFolder';

/** Result of verifying one file of a backup set. */
export interface FileVerificationResult {
  /** Path relative to the set, with forward slashes. */
  file: string;
  /** Description of the damage. Undefined if the file is intact. */
  problem?: string;
}

export interface Verification extends FileVerificationResult {
  /** Time of the verification, in milliseconds since 1970. */
  time: number;
  /** Modification time of the file when it was verified, in milliseconds since the Unix epoch. */
  modified: number;
  /** Whether the file has been modified since the verification. */
  isOutdated: boolean;
}

type StoredVerification = Omit<Verification, 'isOutdated'>;

const folderName = 'verifications';
const maxFileBytes = 64 * 1024 * 1024;
const maxConcurrentStats = 16;

/** Whether an error means that a file is damaged, rather than that this process could not read it. */
export function isDamageCode(code: ErrorCode): boolean {
  return code === 'archiveDamaged' || code === 'archiveTruncated' || code === 'archiveMismatch';
}

/**
 * Stores verification results next to the sets. Results for a read-only location are kept in memory for the lifetime of
 * this object.
 */
export class VerificationLog {
  private readonly unsaved = new Map<string, StoredVerification[]>();
  private lastWrite = Promise.resolve();

  /**
   * Returns the latest verification result for each file of a set that was verified after the backup, or only the
   * failures.
   */
  async read(set: string, only: 'failures' | 'all' = 'all'): Promise<Verification[]> {
    const stored = (await this.load(set)).filter(({ problem }) => only === 'all' || problem !== undefined);
    return await inParallel(stored, maxConcurrentStats, async (each) => {
      return { ...each, isOutdated: (await readModifiedTime(set, each.file)) !== each.modified };
    });
  }

  /**
   * Stores verification results, replacing earlier results for the same files.
   *
   * @param shouldReplaceAll Whether to discard the earlier results for all other files too.
   */
  async record(set: string, results: readonly FileVerificationResult[], shouldReplaceAll = false): Promise<void> {
    if (results.length === 0) return;
    // Each write starts from the previous one, so concurrent calls must not overlap.
    await (this.lastWrite = this.lastWrite.then(() => this.write(set, results, shouldReplaceAll)));
  }

  private async write(
    set: string,
    results: readonly FileVerificationResult[],
    shouldReplaceAll: boolean,
  ): Promise<void> {
    const time = Date.now();
    const added = await inParallel(results, maxConcurrentStats, async (result) => {
      return { ...result, time, modified: await readModifiedTime(set, result.file) };
    });
    const earlier = shouldReplaceAll ? [] : await this.load(set);
    const files = [...new Map([...earlier, ...added].map((each) => [each.file, each])).values()];
    this.unsaved.set(set, files);
    await writeCatalogFile(dirname(set), [folderName, `${basename(set)}.json`], { files }).then(
      () => this.unsaved.delete(set),
      () => undefined,
    );
  }

  /** Moves the results of a set that was renamed. */
  async move(from: string, to: string): Promise<void> {
    await rename(verificationFilePathOf(from), verificationFilePathOf(to)).catch(() => undefined);
  }

  /** Deletes the results of the sets that no longer exist in a context's folder. */
  async trim(contextFolder: string): Promise<void> {
    for (const name of await readdir(catalogPath(contextFolder, folderName)).catch(() => [])) {
      const set = join(contextFolder, basename(name, '.json'));
      const isDeleted = (await ifExists(stat(set)).catch(() => true)) === undefined;
      if (isDeleted) await rm(verificationFilePathOf(set), { force: true }).catch(() => undefined);
    }
  }

  private async load(set: string): Promise<StoredVerification[]> {
    const unsaved = this.unsaved.get(set);
    if (unsaved !== undefined) return unsaved;
    const json = await readJsonObject(verificationFilePathOf(set), maxFileBytes).catch(() => undefined);
    return listOf(json?.['files']).map(objectOf).map(toStoredVerification);
  }
}

function verificationFilePathOf(set: string): string {
  return catalogPath(dirname(set), folderName, `${basename(set)}.json`);
}

async function readModifiedTime(set: string, file: string): Promise<number> {
  return await stat(join(set, file)).then(
    ({ mtimeMs }) => Math.floor(mtimeMs),
    () => 0,
  );
}

function toStoredVerification({ file, problem, time, modified }: JsonObject): StoredVerification {
  const stored = { file: textOf(file), time: numberOf(time), modified: numberOf(modified) };
  return problem === undefined ? stored : { ...stored, problem: textOf(problem) };
}
