import { dirname } from 'node:path';
import type { ConfigurationSource } from '../../backupSet/configuration/configurationSource';
import { withReadLock } from '../../backupSet/location/locationOf';
import { withAddress } from '../../backupSet/location/s3/downloadArchive';
import { identifySource, type IdentifiedSource } from '../../backupSet/manifest/identifySource';
import { ManifestCache } from '../../backupSet/manifest/manifestCache';
import { awaitSource, classifySource, type ClassifiedSource } from '../../backupSet/read/classifySource';
import { inspectClassifiedSource } from '../../backupSet/read/inspectSource';
import type { BackupSource, SourceStream } from '../../backupSet/read/source';
import { readConfigurations, type SourceHints } from '../../backupSet/sources/readConfigurations';
import {
  listErasureFolders,
  readApplicableErasures,
  selectErasures,
  type Erasure,
} from '../../catalog/logs/erasureLog';
import { CopyHolder } from '../../disk/temporary/copyHolder';
import { createTemporaryFile, type TemporaryEntry } from '../../disk/temporary/temporaryFolder';
import { isBackupError } from '../../errors';
import { isWithin } from '../../storage/address';
import type { OperationContext } from '../run/operationContext';
import { fetchArchives, type LocalArchives, type StreamArchive } from './fetchArchives';

/** Returns the handle of a source. Reads nothing yet. A handle is returned as it is. */
export function openBackup(source: string | OpenedBackup, manifests = new ManifestCache()): OpenedBackup {
  return typeof source === 'string' ? new OpenedBackup(source, manifests) : source;
}

/**
 * The handle of one source: a set or another backup, in a folder, a bucket or a tar file. It reads the source once, and
 * owns its read lock and its temporary files. The operation that reads it last calls {@link close}. A handle can be used
 * again afterward, and then creates its copies again.
 */
export class OpenedBackup {
  private readonly copies: CopyHolder;
  private readonly ownFiles = new Map<string, TemporaryEntry>();
  /** The address of the archive that each copy stands for, by the copy's path. */
  private readonly originals = new Map<string, string>();
  /** The folders or files that the inspected streams are in. */
  private readonly roots = new Set<string>();
  /** The erasures of each context's folder. */
  private readonly erasures = new Map<string, Promise<Erasure[]>>();
  /** The tar file that the source was unpacked from, if any. */
  packedFile: string | undefined;
  private classified: ClassifiedSource | undefined;
  private inspected: BackupSource | undefined;

  constructor(
    readonly path: string,
    private manifests: ManifestCache,
    private readonly parent?: OpenedBackup,
  ) {
    this.copies = parent?.copies ?? new CopyHolder();
  }

  /**
   * Returns a handle with the same read lock, manifests and copies, but with its own temporary files, so that concurrent plans
   * do not remove each other's. Use it only during {@link read}.
   */
  fork(): OpenedBackup {
    return new OpenedBackup(this.path, this.manifests, this);
  }

  /** Returns the set that is or contains the source. */
  identify(): Promise<IdentifiedSource> {
    return identifySource(this.path, this.manifests);
  }

  /** Returns the context of the set that is or contains the source. The temporary set of a copy belongs to no history. */
  async findBackedUpContext(): Promise<string | undefined> {
    const { set } = await this.identify();
    return set !== undefined && (await this.manifests.read(set.path)).safety !== 'copy' ? set.context : undefined;
  }

  /**
   * Returns the manifest and the streams of the source.
   *
   * @param streams The streams that the caller needs. The result may lack the others. Default: all.
   * @throws BackupError as `inspectSource`
   */
  async inspect(streams?: readonly string[], signal?: AbortSignal): Promise<BackupSource> {
    if (this.classified?.kind === 'packed') {
      // This holds the copy again after a release, and replaces it if it has expired.
      const current = await classifySource(this.path, { copies: this.copies, signal });
      if (current.kind !== 'packed' || current.copy !== this.classified.copy) this.reload();
    }
    if (this.inspected !== undefined && hasStreams(this.inspected, streams)) return this.inspected;
    const read = async () => {
      this.classified ??= await classifySource(this.path, { copies: this.copies, signal });
      return await inspectClassifiedSource(this.classified, { streams, manifests: this.manifests });
    };
    const source = await awaitSource(this.path, read(), signal);
    this.roots.add(source.path);
    this.packedFile = source.packedFile;
    return (this.inspected = source);
  }

  /**
   * Returns the configurations in the source.
   *
   * @throws BackupError as `readConfigurations`
   */
  readConfigurations(signal?: AbortSignal, hints?: SourceHints): Promise<ConfigurationSource> {
    return readConfigurations(this.path, signal, this.copies, hints);
  }

  /**
   * Discards what has been read, so that the source is read again. Keeps the copies of its archives.
   *
   * @param keepsManifests Whether to read only the folders and the files of the streams again.
   */
  reload({ keepsManifests = false } = {}): void {
    this.classified = undefined;
    this.inspected = undefined;
    this.erasures.clear();
    if (!keepsManifests) this.manifests = new ManifestCache();
  }

  /** Returns whether an archive is one that {@link inspect} has returned. */
  contains(archivePath: string): boolean {
    return [...this.roots].some((root) => isWithin(archivePath, root));
  }

  /** Runs `body` while the source cannot be deleted or renamed, and its copies are kept. */
  read<T>(body: () => Promise<T>, signal?: AbortSignal): Promise<T> {
    return this.use(this.parent ? body : () => withReadLock(this.path, body, signal));
  }

  /** Runs `body` while the copies are kept, without a read lock. An error names the archives instead of their copies. */
  async use<T>(body: () => Promise<T>): Promise<T> {
    const endUse = this.copies.startUse();
    try {
      return await body();
    } catch (error) {
      throw this.toSourceError(error);
    } finally {
      endUse();
    }
  }

  /**
   * Makes the archives of some streams readable by a worker. Call it during {@link read} or {@link use}.
   *
   * @throws BackupError as {@link fetchArchives}
   */
  async fetch(streams: readonly StreamArchive[], ctx: OperationContext): Promise<LocalArchives> {
    const erased = await Promise.all(streams.map((stream) => this.withErasures(stream, ctx)));
    const archives = await fetchArchives(erased, this.copies, ctx);
    for (const [address, copy] of archives.listCopies()) this.originals.set(copy.path, address);
    return archives;
  }

  /**
   * Adds the recorded erasures that apply to a restore point to its `omissions`. Every reader of a set's messages passes here.
   *
   * @throws BackupError as `readApplicableErasures`
   */
  async withErasures<T extends StreamArchive>(stream: T, { emit }: OperationContext): Promise<T> {
    const { name, folder, manifestEntry, problem, omits = [], omissions = [] } = stream as SourceStream;
    if (manifestEntry === undefined || problem !== undefined) return stream;
    const set = dirname(dirname(folder));
    const { erasures } = this.parent ?? this;
    const readFolder = (contextFolder: string) => {
      const own = erasures.get(contextFolder) ?? readApplicableErasures(contextFolder, emit);
      erasures.set(contextFolder, own);
      return own;
    };
    const recorded = (await Promise.all((await listErasureFolders(set)).map(readFolder))).flat();
    const takenAt = Date.parse(manifestEntry.takenAt ?? '') || 0;
    const own = selectErasures(recorded, name, takenAt).filter(({ id }) => !omits.includes(id));
    return own.length === 0 ? stream : { ...stream, omissions: [...own, ...omissions] };
  }

  /**
   * Returns an unused path for a changed copy of an archive. The file is removed at the latest with the other copies.
   *
   * @throws BackupError `fileAccess`
   */
  async createTemporaryFile(action: string): Promise<TemporaryEntry> {
    const file = await createTemporaryFile('rewritten', action);
    this.ownFiles.set(file.path, file);
    return file;
  }

  /** Returns the paths from {@link createTemporaryFile}. */
  listTemporaryFiles(): string[] {
    return [...this.ownFiles.keys()];
  }

  /** Removes the files from {@link createTemporaryFile}, except those at the given paths. Never throws. */
  async removeTemporaryFiles(keptPaths: readonly string[] = []): Promise<void> {
    const kept = new Set(keptPaths);
    for (const [path, file] of [...this.ownFiles].filter(([each]) => !kept.has(each))) {
      this.ownFiles.delete(path);
      await file.remove();
    }
  }

  /** Converts an error about a copy into one that names the archive. Returns any other error as it is. */
  toSourceError(error: unknown): unknown {
    if (!isBackupError(error)) return error;
    return [...this.originals].reduce((renamed, [copy, address]) => withAddress(renamed, copy, address), error);
  }

  /** Leaves the shared copies to other readers, such as the next plan, until they have been idle for a while. */
  release(): void {
    this.copies.release();
  }

  /** Removes the temporary files that no other reader holds. Never throws. */
  async close(): Promise<void> {
    if (this.copies.isBusy) return;
    await this.removeTemporaryFiles();
    await this.copies.discard();
  }
}

function hasStreams({ streams, isPart }: BackupSource, names: readonly string[] | undefined): boolean {
  const known = new Set(streams.map(({ name }) => name));
  return isPart !== true || (names?.every((name) => known.has(name)) ?? false);
}
