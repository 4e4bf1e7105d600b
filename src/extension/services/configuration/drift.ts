import { isDeepStrictEqual } from 'node:util';
import { EventEmitter, type Disposable, type Event } from 'vscode';
import {
  ConfigurationReader,
  entityKey,
  isUsersDurableConsumer,
  parseEntityKey,
  type AccountInfo,
  type ConsumerInfo,
  type EntityName,
  type FolderConfigurations,
  type JetStreamApi,
  type SourceConfiguration,
  type StreamInfo,
  type StreamListing,
} from '../../../engine';
import { CoalescingRunner, mapYielding } from '../../../engine/helpers';
import { t } from '../../ui/l10n';
import type { Log } from '../../ui/log';
import type { ConfigurationFolders } from './configurationFolders';
import { ConsumerScanner } from './consumerScanner';
import {
  compareDrift,
  type ComparisonCache,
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
  names: readonly EntityName[];
  /** Whether the context's configuration folder has appeared, disappeared or been replaced. */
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
  readonly scanner: ConsumerScanner;
  readonly scans: CoalescingRunner;
  /** Whether consumers have changed since the last comparison started. */
  hasNewConsumers: boolean;
}

type Mutable<T> = {
  -readonly [Member in keyof T]: T[Member] extends ReadonlyMap<infer K, infer V> ? Map<K, V> : T[Member];
};

/**
 * Tracks how the streams and consumers of open contexts differ from the files in their configuration folders. Callers
 * pass in the listings that they receive, and the consumers of the other streams are listed in the background. Files
 * are read once and then watched. A context without such a folder has no drift and causes no requests.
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
    private readonly folders: ConfigurationFolders,
    requests: RefreshRequests,
    private readonly log: Log,
  ) {
    const reloadFiles = () => this.reloadFiles();
    this.owned.add(this.watch.onDidChange(reloadFiles));
    this.owned.add(folders.onDidChange(reloadFiles));
    this.owned.add(
      requests.onDidRequest(({ context, stream }) =>
        context === undefined ? reloadFiles() : stream && this.relistConsumers(context, stream),
      ),
    );
  }

  /**
   * Records a listing of all streams of a context. Previously listed consumers of these streams are kept.
   *
   * @param api The API that responded, which is also used to list consumers.
   * @param account The account, whose limits provide consumer defaults. Undefined if the user is not permitted to read
   * it.
   */
  recordStreamListing(
    context: string,
    { streams, missing }: StreamListing,
    api: JetStreamApi,
    account?: AccountInfo,
  ): void {
    const known = this.contexts.get(context);
    const byName = new Map(streams.map(({ config }) => [config.name, config]));
    const consumers = [...(known?.live.consumers ?? [])].filter(([stream]) => byName.has(stream));
    const live = {
      server: { version: api.rules.version, clustered: api.clustered, ...(account === undefined ? {} : { account }) },
      streams: byName,
      missing: new Set(missing),
      consumers: new Map(consumers),
    };
    const watched = known ?? createWatchedContext(live);
    this.contexts.set(context, watched);
    // The server's streams help to determine the stream of a consumer file.
    if (!isDeepStrictEqual([...watched.live.streams.keys()], [...byName.keys()])) watched.isStale = true;
    watched.live = live;
    watched.scanner.setStreams(api, streams);
    void this.update(context);
  }

  /** Records one stream and its consumers. */
  recordStream(context: string, { config }: StreamInfo, consumers: readonly ConsumerInfo[]): void {
    const known = this.contexts.get(context);
    if (known === undefined) return;
    known.live.streams.set(config.name, config);
    recordConsumers(known, config.name, consumers);
    void this.update(context);
  }

  /** Lists the consumers of all streams again after the next stream listing. */
  invalidateConsumers(context: string): void {
    this.contexts.get(context)?.scanner.invalidate();
  }

  /** Discards the state of a context that was removed or changed. */
  forget(context: string): void {
    const folder = this.reportOf(context) !== undefined;
    this.contexts.get(context)?.scanner.stop();
    this.contexts.delete(context);
    this.watch.closeDirectWatchers(context);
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
  of(context: string, name: EntityName): DriftState | undefined {
    return this.contexts.get(context)?.report?.states.get(entityKey(name));
  }

  /** Returns the absolute path of a stream's configuration file, if the last comparison of its context found one. */
  findStreamFile(context: string, stream: string): string | undefined {
    const state = this.of(context, { stream });
    if (state === undefined) return this.reportOf(context)?.uncompared.get(entityKey({ stream }));
    return state.kind === 'withoutFile' ? undefined : state.file;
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
    for (const { scanner } of this.contexts.values()) scanner.stop();
    this.contexts.clear();
    this.owned.dispose();
  }

  private reloadFiles(): void {
    if (!this.visible) return;
    for (const [context, watched] of this.contexts) {
      watched.isStale = true;
      void this.update(context);
    }
  }

  private relistConsumers(context: string, stream: string): void {
    this.contexts.get(context)?.scanner.invalidate(stream);
    void this.update(context);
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
    watched.hasNewConsumers = false;
    const excludeConsumers = this.folders.excludedConsumersOf(context);
    const report = contents.length === 0 ? undefined : await compareDrift(live, contents, cache, { excludeConsumers });
    const names = await findChangedNames(before, report);
    if (this.contexts.get(context) !== watched) return;
    if (report === undefined) delete watched.report;
    else watched.report = report;
    const folder = !isDeepStrictEqual(before?.folders, report?.folders);
    const hasOtherRemarks =
      before?.unlistedStreamCount !== report?.unlistedStreamCount ||
      !isDeepStrictEqual(listProblemMessages(before), listProblemMessages(report));
    if (names.length > 0 || folder || hasOtherRemarks) this.emitter.fire({ context, names, hasFolderChanged: folder });
    if (report !== undefined && this.visible) void this.scanConsumers(context, watched);
  }

  private async scanConsumers(context: string, watched: WatchedContext): Promise<void> {
    try {
      await watched.scans.run(() => watched.scanner.scan(watched.report?.streamsWithFiles ?? new Set()));
    } catch (error) {
      this.log.error(t('comparing the files of context {0}', context), error);
    }
    if (watched.hasNewConsumers) await this.update(context);
  }

  private async read(context: string, { readers, live }: WatchedContext): Promise<FolderConfigurations[]> {
    this.watch.watch([...this.contexts.keys()].flatMap((each) => this.folders.of(each)));
    this.watch.closeDirectWatchers(context);
    const folders = this.folders.of(context);
    for (const folder of readers.keys()) if (!folders.includes(folder)) readers.delete(folder);
    const contents: FolderConfigurations[] = [];
    for (const folder of folders) {
      this.watch.visitWithParents(folder, context);
      const reader = readers.get(folder) ?? new ConfigurationReader(folder);
      readers.set(folder, reader);
      const content = await reader.read({
        visit: (each) => this.watch.visit(each, context),
        serverStreams: [...live.streams.values()],
      });
      if (content !== undefined) contents.push(content);
    }
    return contents;
  }
}

function createWatchedContext(live: WatchedContext['live']): WatchedContext {
  const watched: WatchedContext = {
    live,
    cache: new WeakMap(),
    readers: new Map(),
    contents: [],
    isStale: true,
    updates: new CoalescingRunner(),
    scanner: new ConsumerScanner((stream, consumers) => recordConsumers(watched, stream, consumers)),
    scans: new CoalescingRunner(),
    hasNewConsumers: false,
  };
  return watched;
}

/** Records a stream's consumers, except ephemeral ones and those that the server owns, which have no files. */
function recordConsumers(watched: WatchedContext, stream: string, consumers: readonly ConsumerInfo[]): void {
  const durable = consumers.filter(({ config }) => isUsersDurableConsumer(config));
  const configs = new Map(durable.map(({ name, config }) => [name, config]));
  const known = watched.live.consumers.get(stream);
  const isSame = known?.size === configs.size && (known.size === 0 || isDeepStrictEqual(known, configs));
  if (isSame || !watched.live.streams.has(stream)) return;
  watched.live.consumers.set(stream, configs);
  watched.hasNewConsumers = true;
}

/** Returns the messages of the unusable files, which include their paths and lines. */
function listProblemMessages(report: DriftReport | undefined): string[] | undefined {
  return report?.problems.map(({ error }) => error.message);
}

async function findChangedNames(
  before: DriftReport | undefined,
  after: DriftReport | undefined,
): Promise<EntityName[]> {
  const [previous, current] = [before, after].map((report) => new Set(report?.onlyInFiles.map(entityKey)));
  const keys = new Set<string>();
  for (const keyGroup of [before?.states.keys(), after?.states.keys(), previous, current]) {
    await mapYielding(keyGroup ?? [], (key) => {
      const isSame =
        isSameState(before?.states.get(key), after?.states.get(key)) && previous?.has(key) === current?.has(key);
      if (!isSame) keys.add(key);
    });
  }
  return await mapYielding(keys, parseEntityKey);
}

/**
 * Returns whether two drift states would look the same in the tree. This avoids needless refreshes, because a new
 * comparison usually has the same result as the previous one.
 */
function isSameState(a: DriftState | undefined, b: DriftState | undefined): boolean {
  return a?.kind === 'same' && b?.kind === 'same' ? a.file === b.file : isDeepStrictEqual(a, b);
}
