import { setTimeout as delay } from 'node:timers/promises';
import { workspace, type Disposable } from 'vscode';
import { BackupError, isBackupError, toBackupError, type Catalog, type CatalogReader } from '../../../engine';
import { isWithin, traitsOf } from '../../../engine/helpers';
import { t } from '../../ui/l10n';
import { locationSettingKey, readLocations } from '../storage/locationSetting';
import type { ListedBackup, UnreadLocation } from './listedBackup';

/** The backups of a location. While `error` has the code `timeout`, they are those of the previous listing. */
interface RemoteListing {
  backups: ListedBackup[];
  error?: BackupError;
}

interface RemoteSource {
  search(url: string, signal: AbortSignal): Promise<ListedBackup[]>;
  /** Adds the problem that was found since a backup was listed, if any. */
  withKnownProblem(backup: ListedBackup): ListedBackup;
  /** Called when the locations must be read again. */
  onReload(): void;
  /** Called when a listing arrives that a caller did not wait for. */
  onLateResult(): void;
}

/**
 * Keeps what was read from remote locations. Requests cost time and money, and a bucket cannot be watched, so
 * every result, including a failure, is kept until {@link reload}.
 */
export class RemoteBackups implements Disposable {
  /** Number of reloads so far. */
  generation = 0;
  private readonly listings = new Map<string, () => Promise<RemoteListing | undefined>>();
  private readonly lastBackupsByUrl = new Map<string, ListedBackup[]>();
  private readonly results = new Map<string, Promise<unknown>>();
  private readonly subscription = workspace.onDidChangeConfiguration(
    (event) => event.affectsConfiguration(locationSettingKey) && this.clear(),
  );
  private readonly abortController = new AbortController();

  constructor(private readonly source: RemoteSource) {}

  /** Returns the addresses of the locations in the user settings. */
  urls(): string[] {
    return readLocations().map(({ url }) => url);
  }

  /** Lists the backups in one location. Never throws, and waits only a few seconds. */
  async list(url: string): Promise<RemoteListing> {
    const wait = cached(this.listings, url, () => awaitBriefly(this.search(url), () => this.source.onLateResult()));
    const listing = (await wait()) ?? { backups: this.lastBackupsByUrl.get(url) ?? [], error: createPendingError(url) };
    return { ...listing, backups: listing.backups.map((backup) => this.source.withKnownProblem(backup)) };
  }

  /** Lists the backups in all locations. A backup in nested locations is listed once. */
  async listAll(): Promise<{ backups: ListedBackup[]; unread: UnreadLocation[] }> {
    const listings = await Promise.all(this.urls().map(async (url) => ({ url, ...(await this.list(url)) })));
    return {
      backups: [...new Map(listings.flatMap(({ backups }) => backups).map((each) => [each.path, each])).values()],
      unread: listings.flatMap(({ url, error }) => (error === undefined ? [] : { url, error })),
    };
  }

  /** Returns the result of reading a path. If each request costs, the result is kept under the path and `details`. */
  async remember<T>(path: string, details: readonly unknown[], read: () => Promise<T>): Promise<T> {
    if (!traitsOf(path).isMetered) return await read();
    return (await cached(this.results, JSON.stringify([path, ...details]), read)) as T;
  }

  /** Discards all results, so that the locations are read again when they are next needed. */
  reload(): void {
    if (this.listings.size + this.results.size > 0) this.clear();
  }

  dispose(): void {
    this.abortController.abort();
    this.subscription.dispose();
  }

  private clear(): void {
    this.generation += 1;
    this.listings.clear();
    this.results.clear();
    this.source.onReload();
  }

  private async search(url: string): Promise<RemoteListing> {
    try {
      const backups = await this.source.search(url, this.abortController.signal);
      this.lastBackupsByUrl.set(url, backups);
      return { backups };
    } catch (error) {
      this.lastBackupsByUrl.delete(url);
      return { backups: [], error: toBackupError(error) };
    }
  }
}

/** Creates the error for a location whose reply is late. */
function createPendingError(url: string): BackupError {
  return new BackupError('timeout', t('{0} is still being read.', url));
}

function cached<T>(cache: Map<string, T>, key: string, create: () => T): T {
  const value = cache.get(key) ?? create();
  cache.set(key, value);
  return value;
}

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

/** Time in milliseconds after which views and prompts continue without the reply of a remote location. */
const maxWaitMs = 4000;

/**
 * Limits the wait for a read of object storage. The time is measured once, from this call.
 *
 * @param read A promise that never rejects.
 * @param onLateResult Called if the read ends after the time limit.
 * @returns A function that returns the result, or undefined while the read is late.
 */
function awaitBriefly<T>(read: Promise<T>, onLateResult: () => void): () => Promise<T | undefined> {
  const timely = Promise.race([read, delay(maxWaitMs, undefined, { ref: false })]);
  void timely.then(async (result) => {
    if (result === undefined) await read.then(onLateResult);
  });
  // If both have settled, `race` returns the first in the list.
  return () => Promise.race([read, timely]);
}
