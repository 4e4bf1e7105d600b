import { isBackupError, toBackupError, type BackupError, type Catalog, type CatalogReader } from '../../../engine';
import { awaitBriefly } from './awaitBriefly';
import type { UnreadLocation } from './listedBackup';
import { createPendingError, type RemoteBackups } from './remoteBackups';
import { isWithin } from '../../../engine/helpers';

interface CachedCatalog {
  /** Text that changes with the inputs of the catalog. */
  fingerprint: string;
  wait: () => Promise<Catalog | BackupError | undefined>;
}

/**
 * Reads catalogs that cover local and remote backups. Views request a catalog every few seconds, so it is cached until
 * the local backups change or the remote locations are reloaded.
 */
export class RemoteCatalogs {
  private readonly catalogsByContext = new Map<string, CachedCatalog>();

  /** @param onLateResult Called when a catalog arrives that a caller did not wait for. */
  constructor(
    private readonly remote: RemoteBackups,
    private readonly reader: CatalogReader,
    private readonly onLateResult: () => void,
  ) {}

  /** Adds the remote sets of a context to the catalog of its local sets. A location that fails is listed in `unread`. */
  async extend(local: Catalog): Promise<{ catalog: Catalog; unread: UnreadLocation[] }> {
    const { context } = local.input;
    const { backups, unread } = await this.remote.listAll();
    const remoteSets = backups.flatMap((each) =>
      each.kind === 'set' && each.summary.context === context ? each.path : [],
    );
    if (remoteSets.length === 0) return { catalog: local, unread };
    const result = await this.read(local, remoteSets);
    if (result !== undefined && !isBackupError(result)) return { catalog: result, unread };
    const omitted = this.remote
      .urls()
      .filter((url) => remoteSets.some((set) => isWithin(set, url)) && !unread.some((each) => each.url === url))
      .map((url) => ({ url, error: result ?? createPendingError(url) }));
    return { catalog: local, unread: [...unread, ...omitted] };
  }

  private read({ input }: Catalog, remoteSets: readonly string[]): ReturnType<CachedCatalog['wait']> {
    const { context, sets, damaged, log } = input;
    const directories = [...sets.map(({ directory }) => directory), ...remoteSets];
    const fingerprint = JSON.stringify([
      [this.remote.generation, log.observations.length, log.acceptances.length],
      directories.toSorted(),
      [...damaged].map(({ set, stream }) => [set.directory, stream]).sort(),
    ]);
    const cached = this.catalogsByContext.get(context);
    if (cached?.fingerprint === fingerprint) return cached.wait();
    const wait = awaitBriefly(this.reader.readSets(directories, context).catch(toBackupError), this.onLateResult);
    this.catalogsByContext.set(context, { fingerprint, wait });
    return wait();
  }
}
