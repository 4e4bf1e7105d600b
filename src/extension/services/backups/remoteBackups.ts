import { workspace, type Disposable } from 'vscode';
import {
  BackupError,
  detectSetChanges,
  findBackups,
  inspectSource,
  listStreamFiles,
  SetSummaryCache,
  toBackupError,
  type BackupSource,
  type CatalogReader,
  type FoundBackup,
  type SetChanges,
  type StreamFile,
} from '../../../engine';
import { inParallel } from '../../../engine/helpers';
import { t } from '../../ui/l10n';
import { locationSettingKey, readLocations } from '../storage/locationSetting';
import { awaitBriefly } from './awaitBriefly';
import { BackupConditions } from './conditions';
import {
  compareListedBackups,
  firstProblemOf,
  type ListedBackup,
  type OpenedBackup,
  type UnreadLocation,
  withDrills,
} from './listedBackup';
import { SetOutlines } from './setOutlines';
import { VerificationResultCache } from './verifications';

/** The backups of a location. While `error` has the code `timeout`, they are those of the previous listing. */
interface RemoteListing {
  backups: ListedBackup[];
  error?: BackupError;
}

const maxConcurrentReads = 8;

/**
 * Lists and inspects the backups in remote locations. Requests cost time and money, and a bucket cannot be watched, so
 * every result, including a failure, is kept until {@link reload}. The files of a set are checked when it is opened.
 */
export class RemoteBackups implements Disposable {
  /** Number of reloads so far. */
  generation = 0;
  private readonly summaries = new SetSummaryCache();
  private readonly outlines = new SetOutlines(this.summaries);
  private readonly listings = new Map<string, () => Promise<RemoteListing | undefined>>();
  private readonly lastBackupsByUrl = new Map<string, ListedBackup[]>();
  private readonly openedByPath = new Map<string, Promise<OpenedBackup>>();
  private readonly filesByStream = new Map<string, Promise<StreamFile[]>>();
  private readonly changesBySet = new Map<string, SetChanges>();
  /** The problems that were found when backups were opened, by path. */
  private readonly problemsByPath = new Map<string, string>();
  private readonly conditions: BackupConditions;
  private readonly subscription = workspace.onDidChangeConfiguration(
    (event) => event.affectsConfiguration(locationSettingKey) && this.clear(),
  );
  private readonly abortController = new AbortController();

  /** @param onChange Called when the locations or their backups may have changed. */
  constructor(
    catalog: CatalogReader,
    private readonly onChange: () => void,
  ) {
    const checks = { of: (set: string) => this.changesBySet.get(set) };
    this.conditions = new BackupConditions(new VerificationResultCache(), checks, catalog);
  }

  /** Returns the addresses of the locations in the user settings. */
  urls(): string[] {
    return readLocations().map(({ url }) => url);
  }

  /** Lists the backups in one location. Never throws, and waits only a few seconds. */
  async list(url: string): Promise<RemoteListing> {
    const wait = cached(this.listings, url, () => awaitBriefly(this.search(url), this.onChange));
    const listing = (await wait()) ?? { backups: this.lastBackupsByUrl.get(url) ?? [], error: createPendingError(url) };
    const backups = listing.backups.map((backup): ListedBackup => {
      const reason = this.problemsByPath.get(backup.path);
      return reason === undefined ? backup : { ...backup, condition: { state: 'damaged', reason } };
    });
    return { ...listing, backups };
  }

  /** Lists the backups in all locations. A backup in nested locations is listed once. */
  async listAll(): Promise<{ backups: ListedBackup[]; unread: UnreadLocation[] }> {
    const listings = await Promise.all(this.urls().map(async (url) => ({ url, ...(await this.list(url)) })));
    return {
      backups: [...new Map(listings.flatMap(({ backups }) => backups).map((each) => [each.path, each])).values()],
      unread: listings.flatMap(({ url, error }) => (error === undefined ? [] : { url, error })),
    };
  }

  /** @throws BackupError `notABackup`, or an error of the storage. */
  async open(path: string): Promise<OpenedBackup> {
    return await cached(this.openedByPath, path, () => this.inspect(path));
  }

  async listFiles(source: BackupSource, stream: string, folder?: string): Promise<StreamFile[]> {
    const key = JSON.stringify([source.path, stream, folder]);
    return await cached(this.filesByStream, key, () => listStreamFiles(source, stream, folder));
  }

  /** Discards all results, so that the locations are read again when they are next needed. */
  reload(): void {
    if (this.listings.size + this.openedByPath.size > 0) this.clear();
  }

  dispose(): void {
    this.abortController.abort();
    this.subscription.dispose();
  }

  private clear(): void {
    this.generation += 1;
    for (const cache of [this.listings, this.openedByPath, this.filesByStream, this.changesBySet]) cache.clear();
    this.conditions.clearCache();
    this.onChange();
  }

  private async search(url: string): Promise<RemoteListing> {
    try {
      const found: FoundBackup[] = [];
      const options = { summaries: this.summaries, signal: this.abortController.signal };
      for await (const each of findBackups(url, options)) found.push(each);
      const listed = await inParallel(found, maxConcurrentReads, async (each): Promise<ListedBackup> => {
        const time = each.kind === 'set' ? Date.parse(each.summary.started) : 0;
        return { ...each, time, condition: await this.conditions.readOverallCondition(each) };
      });
      const backups = await withDrills(await this.conditions.withChainProblems(listed.sort(compareListedBackups)));
      this.lastBackupsByUrl.set(url, backups);
      return { backups };
    } catch (error) {
      this.lastBackupsByUrl.delete(url);
      return { backups: [], error: toBackupError(error) };
    }
  }

  private async inspect(path: string): Promise<OpenedBackup> {
    const source = (await this.outlines.find(path)) ?? (await inspectSource(path));
    const isSet = source.kind === 'set' && source.manifest !== undefined;
    const changes = isSet ? await detectSetChanges(source.path) : undefined;
    if (changes !== undefined) this.changesBySet.set(source.path, changes);
    const opened = { source, ...(await this.conditions.readContentConditions(source)), ...(changes && { changes }) };
    const problem = firstProblemOf(opened);
    if (problem === this.problemsByPath.get(source.path)) return opened;
    if (problem === undefined) this.problemsByPath.delete(source.path);
    else this.problemsByPath.set(source.path, problem);
    this.onChange();
    return opened;
  }
}

/** Creates the error for a location whose reply is late. */
export function createPendingError(url: string): BackupError {
  return new BackupError('timeout', t('{0} is still being read.', url));
}

function cached<T>(cache: Map<string, T>, key: string, create: () => T): T {
  const value = cache.get(key) ?? create();
  cache.set(key, value);
  return value;
}
