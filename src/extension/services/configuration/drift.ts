import { isDeepStrictEqual } from 'node:util';
import { EventEmitter, workspace, type Disposable, type Event } from 'vscode';
import {
  configurationFolderOf,
  ConfigurationReader,
  type AccountInfo,
  type ConsumerInfo,
  type FolderConfigurations,
  type SourceConfiguration,
  type StreamInfo,
  type StreamListing,
} from '../../../engine';
import { mapYielding, CoalescingRunner } from '../../../engine/helpers';
import { t } from '../../ui/l10n';
import type { Log } from '../../ui/log';
import type { BackupSets } from '../backups/backupSets';
import {
  compareDrift,
  driftKeyOf,
  parseDriftKey,
  type ComparisonCache,
  type DriftName,
  type DriftReport,
  type DriftState,
  type LiveListing,
} from './contextDrift';
import { Disposables } from '../disposables';
import { FolderWatch } from '../folderWatch';
import type { RefreshRequests } from '../refreshRequests';

/** Describes what must be refreshed after the drift of a context has changed. */
export interface DriftChange {
  context: string;
  /** Streams and consumers whose drift state has changed. */
  names: readonly DriftName[];
  /** Whether the context's configuration folder has appeared or disappeared. */
  hasFolderChanged: boolean;
}

interface WatchedContext {
  live: Mutable<LiveListing>;
  /** Readers of the context's configuration folders, by folder path. */
  readers: Map<string, ConfigurationReader>;
  contents: FolderConfigurations[];
  /** Whether the files may have changed since they were read. */
  isStale: boolean;
  cache: ComparisonCache;
  report?: DriftReport;
  readonly updates: CoalescingRunner;
}

type Mutable<T> = {
  -readonly [Member in keyof T]: T[Member] extends ReadonlyMap<infer K, infer V> ? Map<K, V> : T[Member];
};

/**
 * Tracks how the streams and consumers of open contexts differ from their files in the workspace, in
 * `<backupFolder>/<context>/config`. It sends no requests; callers pass in the listings that they receive. Files are
 * read once and then watched. No drift is reported for a context without such a folder.
 */
export class DriftTracker implements Disposable {
  private readonly owned = new Disposables();
  private readonly emitter = this.owned.add(new EventEmitter<DriftChange>());
  readonly onDidChange: Event<DriftChange> = this.emitter.event;
  private readonly watch = this.owned.add(new FolderWatch());
  private readonly contexts = new Map<string, WatchedContext>();
  private visible = true;
  private isDisposed = false;

  constructor(
    private readonly sets: Pick<BackupSets, 'folders'>,
    requests: RefreshRequests,
    private readonly log: Log,
  ) {
    const reloadFiles = () => this.reloadFiles();
    this.owned.add(this.watch.onDidChange(reloadFiles));
    this.owned.add(workspace.onDidChangeWorkspaceFolders(reloadFiles));
    this.owned.add(
      workspace.onDidChangeConfiguration(
        (event) => event.affectsConfiguration('jetstream.backupFolder') && reloadFiles(),
      ),
    );
    this.owned.add(requests.onDidRequest(({ context }) => context ?? reloadFiles()));
  }

  /**
   * Records a listing of all streams of a context. Previously listed consumers of these streams are kept.
   *
   * @param server The server that responded.
   * @param account The account, whose limits provide consumer defaults. Undefined if the user is not permitted to read
   * it.
   */
  recordStreamListing(
    context: string,
    { streams, missing }: StreamListing,
    server: { version: string; clustered: boolean },
    account?: AccountInfo,
  ): void {
    const known = this.contexts.get(context);
    const byName = new Map(streams.map(({ config }) => [config.name, config]));
    const consumers = [...(known?.live.consumers ?? [])].filter(([stream]) => byName.has(stream));
    const live = {
      server: { ...server, ...(account === undefined ? {} : { account }) },
      streams: byName,
      missing: new Set(missing),
      consumers: new Map(consumers),
    };
    if (known === undefined) {
      this.contexts.set(context, createWatchedContext(live));
    } else {
      known.live = live;
    }
    void this.update(context);
  }

  /** Records one stream and its consumers. Ephemeral consumers are ignored because they have no files. */
  recordStream(context: string, { config }: StreamInfo, consumers: readonly ConsumerInfo[]): void {
    const known = this.contexts.get(context);
    if (known === undefined) return;
    const durable = consumers.filter((consumer) => consumer.config.durable_name !== undefined);
    known.live.streams.set(config.name, config);
    known.live.consumers.set(config.name, new Map(durable.map((consumer) => [consumer.name, consumer.config])));
    void this.update(context);
  }

  /** Discards the state of a context that was removed or changed. */
  forget(context: string): void {
    const folder = this.reportOf(context) !== undefined;
    this.contexts.delete(context);
    if (folder) this.emitter.fire({ context, names: [], hasFolderChanged: folder });
  }

  /** Sets whether the tree is visible. Changed files are not read while it is hidden. */
  setVisible(visible: boolean): void {
    if (this.visible === visible) return;
    this.visible = visible;
    if (visible) this.reloadFiles();
  }

  /**
   * Returns the drift state of a stream or consumer, or undefined if the context has no files or has not been compared
   * yet.
   */
  of(context: string, name: DriftName): DriftState | undefined {
    return this.contexts.get(context)?.report?.states.get(driftKeyOf(name));
  }

  /** Returns the drift report of a context, or undefined if it has no configuration folder. */
  reportOf(context: string): DriftReport | undefined {
    return this.contexts.get(context)?.report;
  }

  /** Returns the number of streams and consumers that differ from their files, by context. */
  countDriftByContext(): ReadonlyMap<string, number> {
    const countDiffering = ({ report }: WatchedContext) =>
      [...(report?.states.values() ?? [])].filter(({ kind }) => kind === 'differs').length;
    return new Map([...this.contexts].map(([context, watched]) => [context, countDiffering(watched)]));
  }

  /** Returns the absolute paths of the context's configuration folders. */
  foldersOf(context: string): string[] {
    const roots = this.sets.folders().filter(({ opened }) => !opened);
    return [...new Set(roots.map(({ path }) => configurationFolderOf(path, context)))];
  }

  /**
   * Returns the configuration files of a stream's consumers that do not exist on the server. Returns an empty array if
   * the stream itself does not exist.
   */
  consumersOnlyInFiles(context: string, stream: string): SourceConfiguration[] {
    const live = this.contexts.get(context)?.live.streams.has(stream);
    if (live !== true) return [];
    return (this.reportOf(context)?.onlyInFiles ?? []).filter((each) => each.stream === stream);
  }

  dispose(): void {
    this.isDisposed = true;
    this.contexts.clear();
    this.owned.dispose();
  }

  private reloadFiles(): void {
    if (!this.visible) return;
    this.watch.closeDirectWatchers();
    for (const [context, watched] of this.contexts) {
      watched.isStale = true;
      void this.update(context);
    }
  }

  private async update(context: string): Promise<void> {
    const watched = this.contexts.get(context);
    if (watched === undefined) return;
    try {
      await watched.updates.run(() => this.compare(context, watched));
    } catch (error) {
      watched.isStale = true;
      this.log.error(t('comparing the files of context {0}', context), error);
    }
  }

  private async compare(context: string, watched: WatchedContext): Promise<void> {
    if (this.isDisposed) return;
    if (watched.isStale) {
      watched.isStale = false;
      watched.contents = await this.read(context, watched);
    }
    const { contents, live, cache, report: before } = watched;
    const report = contents.length === 0 ? undefined : await compareDrift(live, contents, cache);
    const names = await findChangedNames(before, report);
    if (this.contexts.get(context) !== watched) return;
    if (report === undefined) delete watched.report;
    else watched.report = report;
    const folder = (before === undefined) !== (report === undefined);
    if (names.length > 0 || folder) this.emitter.fire({ context, names, hasFolderChanged: folder });
  }

  private async read(context: string, { readers }: WatchedContext): Promise<FolderConfigurations[]> {
    this.watch.watch([...this.contexts.keys()].flatMap((each) => this.foldersOf(each)));
    const folders = this.foldersOf(context);
    const contents: FolderConfigurations[] = [];
    for (const folder of folders) {
      this.watch.visitWithParents(folder);
      const reader = readers.get(folder) ?? new ConfigurationReader(folder);
      readers.set(folder, reader);
      const content = await reader.read();
      if (content !== undefined) contents.push(content);
    }
    return contents;
  }
}

function createWatchedContext(live: WatchedContext['live']): WatchedContext {
  const cache: ComparisonCache = new WeakMap();
  return { live, cache, readers: new Map(), contents: [], isStale: true, updates: new CoalescingRunner() };
}

async function findChangedNames(before: DriftReport | undefined, after: DriftReport | undefined): Promise<DriftName[]> {
  const [previous, current] = [before, after].map((report) => new Set(report?.onlyInFiles.map(driftKeyOf)));
  const keys = new Set<string>();
  for (const keyGroup of [before?.states.keys(), after?.states.keys(), previous, current]) {
    await mapYielding(keyGroup ?? [], (key) => {
      const isSame =
        isSameState(before?.states.get(key), after?.states.get(key)) && previous?.has(key) === current?.has(key);
      if (!isSame) keys.add(key);
    });
  }
  return await mapYielding(keys, parseDriftKey);
}

/**
 * Returns whether two drift states would look the same in the tree. This avoids needless refreshes, because a new
 * comparison usually has the same result as the previous one.
 */
function isSameState(a: DriftState | undefined, b: DriftState | undefined): boolean {
  return a?.kind === b?.kind && (a?.kind === 'same' || isDeepStrictEqual(a, b));
}
