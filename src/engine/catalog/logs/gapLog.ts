import { createHash } from 'node:crypto';
import { dirname } from 'node:path';
import type { PlainError } from '../../errors';
import { numberOf, textOf } from '../../nats/api/replies';
import { inParallel } from '../../util/async/inParallel';
import type { CatalogSet } from '../restorePoint';
import { catalogPath, listCatalogFolder, readCatalogFile, writeCatalogFile } from './catalogFolder';

/** The fields that identify a backup, also after its set was renamed or copied. */
type BackupIdentity = Pick<CatalogSet, 'context' | 'started'>;

/** A finding that makes an intact archive incomplete, and that the backup itself did not notice. */
export interface Gap extends BackupIdentity {
  stream: string;
  kind: 'skippedBlock' | 'notRestorable';
  problem: string;
}

const folderName = 'gaps';
const maxFileBytes = 64 * 1024;
const maxConcurrentReads = 16;

/**
 * Stores the gaps that verifications find, in one file each. Unlike damage, a gap cannot be repaired, so no later
 * verification clears it. Gaps that cannot be stored are kept in memory for the lifetime of this object.
 */
export class GapLog {
  /** Gaps that could not be stored, by file name. */
  private readonly unsaved = new Map<string, Gap>();

  /** Stores a gap next to its set. Returns the error if that fails. */
  async record(contextFolder: string, gap: Gap): Promise<unknown> {
    const name = fileNameOf(gap);
    try {
      await writeCatalogFile(contextFolder, [folderName, name], gap);
      return undefined;
    } catch (error) {
      this.unsaved.set(name, gap);
      return error;
    }
  }

  /**
   * Returns the known gaps of the sets in a context's folder.
   *
   * @throws BackupError `storageDenied`, `storageUnavailable`
   */
  async read(contextFolder: string): Promise<Gap[]> {
    const { files } = await listCatalogFolder(contextFolder, folderName);
    const stored = await inParallel(files, maxConcurrentReads, async ({ name }): Promise<Gap[]> => {
      const json = await readCatalogFile(catalogPath(contextFolder, folderName, name), maxFileBytes);
      const gap: Gap = {
        context: textOf(json?.['context']),
        started: numberOf(json?.['started']),
        stream: textOf(json?.['stream']),
        kind: json?.['kind'] === 'notRestorable' ? 'notRestorable' : 'skippedBlock',
        problem: textOf(json?.['problem']),
      };
      // Skip damaged and temporary files, and the copies that sync tools create.
      return name === fileNameOf(gap) && !this.unsaved.has(name) ? [gap] : [];
    });
    return [...stored.flat(), ...this.unsaved.values()];
  }

  /** Returns the sets as they would be if their backups had noticed the known gaps. Throws like {@link read}. */
  async applyTo(sets: readonly CatalogSet[]): Promise<CatalogSet[]> {
    const folders = new Set(sets.map(({ directory }) => dirname(directory)));
    const gaps = (await Promise.all([...folders].map((folder) => this.read(folder)))).flat();
    const gapsByBackup = Map.groupBy(gaps, keyOf);
    return sets.map((set) => withGaps(set, gapsByBackup.get(keyOf(set)) ?? []));
  }
}

function withGaps(original: CatalogSet, gaps: readonly Gap[]): CatalogSet {
  if (gaps.length === 0) return original;
  const errors = new Map(gaps.map((gap) => [gap.stream, toError(gap)]));
  const set: CatalogSet = {
    ...original,
    // Another backup can replace a skipped block, but would have the same unrestorable message.
    account: gaps.some(({ kind }) => kind === 'skippedBlock') ? undefined : original.account,
    failures: new Map([...errors, ...original.failures]),
  };
  set.points = original.points.map((point) => ({
    ...point,
    set,
    isComplete: point.isComplete && !errors.has(point.stream),
  }));
  return set;
}

function toError({ kind, problem }: Gap): PlainError {
  return { code: kind === 'skippedBlock' ? 'changedMeanwhile' : 'notSupported', message: problem };
}

function keyOf({ context, started }: BackupIdentity): string {
  return `${started} ${context}`;
}

function fileNameOf(gap: Gap): string {
  const hash = createHash('sha256').update(`${keyOf(gap)}\n${gap.stream}`);
  return `${hash.digest('hex').slice(0, 16)}.json`;
}
