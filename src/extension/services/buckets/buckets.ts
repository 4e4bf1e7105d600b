import type { CancellationToken, Disposable } from 'vscode';
import {
  BucketClient,
  isCancelled,
  mergeRevisions,
  toBackupError,
  toPlainError,
  type BackupError,
  type KnownRevision,
  type BucketComparison,
  type BucketEntry,
  type BucketPlace,
  type EntryHistory,
  type EntryPage,
  type EntryQuery,
  type EntryRestorePlan,
  type EntryRestoreResult,
  type EntryToRestore,
  type EntryValue,
  type LiveBucket,
  type OperationContext,
  type ReadEntry,
} from '../../../engine';
import { isWithin, streamNameOf } from '../../../engine/helpers';
import type { BucketTarget, EntryTarget } from '../../ids';
import { countEntries } from '../../ui/texts/describeEntry';
import { t } from '../../ui/l10n';
import type { BackupSets } from '../backups/backupSets';
import type { UnreadLocation } from '../backups/listedBackup';
import type { Connections } from '../contexts/connections';
import type { WritePermit } from '../contexts/contextGuard';
import type { Contexts } from '../contexts/contexts';
import type { RefreshRequests } from '../refreshRequests';
import type { Runner } from '../runs/runner';
import type { BackupDestinations } from '../runs/undoFolders';

/** A bucket in a backup, and the context that has the same bucket. */
export type BucketPair = BucketTarget & { readonly source: string; readonly context: string };

/** The revisions of an entry on the server and in backups. */
export interface FullEntryHistory extends Omit<EntryHistory, 'revisions'> {
  revisions: KnownRevision[];
  /** The reason why the server's revisions are missing. */
  serverError?: BackupError;
}

export interface ReadOptions {
  token?: CancellationToken | undefined;
  /** Whether the user did not request the read, in which case a protected context must already be connected. */
  isAutomatic?: boolean;
}

interface BucketServices {
  runner: Runner;
  requests: RefreshRequests;
  contexts: Contexts;
  connections: Connections;
  backupSets: BackupSets;
  undoFolders: BackupDestinations;
}

/** Maximum number of similar names that are searched for an entry's metadata. */
const maxSimilarNames = 1000;

/** Runs the engine's operations on keys and objects with this window's settings, and shows progress. */
export class Buckets implements Disposable {
  private readonly client: BucketClient;

  constructor(private readonly services: BucketServices) {
    this.client = new BucketClient();
  }

  async list(origin: BucketTarget, query: EntryQuery, options: ReadOptions = {}): Promise<EntryPage> {
    const location = await this.locate(origin, options);
    const title = t('Listing {0}', streamNameOf(origin.bucket));
    return await this.run(title, (ctx) => this.client.list(location, query, ctx), options);
  }

  /** Finds the latest revision of an entry without reading its content. */
  async find(entry: EntryTarget, options: ReadOptions = {}): Promise<BucketEntry | undefined> {
    const { entries } = await this.list(entry, { filter: entry.name, limit: maxSimilarNames }, options);
    return entries.find(({ name }) => name === entry.name);
  }

  /** @throws BackupError `entryNotFound`, or `limitExceeded` if the content does not fit in memory. */
  async read(entry: EntryTarget, options: ReadOptions = {}): Promise<EntryValue> {
    const location = await this.locate(entry, options);
    const title = t('Reading {0}', entry.name);
    return await this.run(title, (ctx) => this.client.read(location, selectorOf(entry), ctx), options);
  }

  async save(entry: EntryTarget, path: string, options: ReadOptions = {}): Promise<ReadEntry> {
    const location = await this.locate(entry, options);
    const title = t('Saving {0}', entry.name);
    return await this.run(title, (ctx) => this.client.save(location, selectorOf(entry), path, ctx), options);
  }

  /** Reads the revisions of an entry from its backup and from all backups of its context. */
  async readHistory({ bucket, name, source, context }: EntryTarget, options: ReadOptions = {}): Promise<EntryHistory> {
    const { unread } = context === undefined ? { unread: [] } : await this.services.backupSets.remote.listAll();
    const request = {
      bucket,
      name,
      ...(source !== undefined && { source }),
      ...(context !== undefined && { catalog: { context, locations: this.listBackupLocations(context, unread) } }),
    };
    const title = t('Searching the backups for {0}', name);
    const history = await this.run(title, (ctx) => this.client.readHistory(request, ctx), options);
    const skipped = unread.map(({ url, error }) => ({ source: url, error: toPlainError(error) }));
    return { ...history, unreadable: [...history.unreadable, ...skipped] };
  }

  /** Reads the revisions of an entry from its backups and from its context's server, which may be unreachable. */
  async readFullHistory(entry: EntryTarget, options: ReadOptions = {}): Promise<FullEntryHistory> {
    const { context, name } = entry;
    const history = await this.readHistory(entry, options);
    if (context === undefined) return history;
    try {
      const bucket = await this.connect({ ...entry, context }, options);
      const read = (ctx: OperationContext) => this.client.listLiveRevisions(bucket, name, ctx);
      const live = await this.run(t('Reading {0}', name), read, options);
      return { ...history, revisions: mergeRevisions(history.revisions, live) };
    } catch (error) {
      if (isCancelled(error)) throw error;
      return { ...history, serverError: toBackupError(error) };
    }
  }

  async compare(
    pair: BucketPair,
    query: { filter?: string; limit?: number },
    options: ReadOptions = {},
  ): Promise<BucketComparison> {
    const request = { ...(await this.connect(pair, options)), source: pair.source, ...query };
    const title = t('Comparing {0} with {1}', streamNameOf(pair.bucket), pair.context);
    return await this.run(title, (ctx) => this.client.compare(request, ctx), options);
  }

  /** Plans a restore from a backup or, without a `source`, from the earlier revisions on the server. */
  async planRestore(
    pair: BucketTarget & { context: string },
    entries: readonly EntryToRestore[],
    options: ReadOptions = {},
  ): Promise<EntryRestorePlan> {
    const request = { ...(await this.connect(pair, options)), source: pair.source, entries };
    const title = t('Planning the restore of {0}', countEntries(pair.bucket, entries.length));
    return await this.run(title, (ctx) => this.client.planRestore(request, ctx), options);
  }

  /** Runs a plan that was made for the permit's context, and then refreshes everything that shows the bucket. */
  async restore(
    { context }: WritePermit,
    plan: EntryRestorePlan,
    options: ReadOptions = {},
  ): Promise<EntryRestoreResult> {
    const { bucket } = plan.request;
    const title = t('Restoring {0} into {1}', countEntries(bucket, plan.entries.length), context);
    const safetyFolder = await this.findSafetyFolder(context);
    try {
      return await this.run(title, (ctx) => this.client.restore(plan, { safetyFolder }, ctx), options);
    } finally {
      this.services.requests.request({ context, stream: streamNameOf(bucket) });
    }
  }

  /** Returns the absolute path of the folder in which overwritten values are saved. */
  findSafetyFolder(context: string): Promise<string> {
    return this.services.undoFolders.findSafetyFolder(context);
  }

  dispose(): void {
    void this.client.dispose();
  }

  private listBackupLocations(context: string, unread: readonly UnreadLocation[]): string[] {
    const { backupSets, undoFolders } = this.services;
    const shown = backupSets.folders().map(({ path }) => path);
    const locations = new Set([...shown, ...undoFolders.backupLocations(context), ...undoFolders.operationLocations()]);
    return [...locations].filter((location) => !unread.some(({ url }) => isWithin(location, url)));
  }

  private async locate(origin: BucketTarget, options: ReadOptions): Promise<BucketPlace> {
    const { bucket, source } = origin;
    return source === undefined ? await this.connect(origin, options) : { bucket, source };
  }

  /** Connects the context as the views do, so that protection and connection errors apply in the same way. */
  private async connect(
    { bucket, context, force }: BucketTarget & { context: string },
    { isAutomatic }: ReadOptions,
  ): Promise<LiveBucket> {
    const { connections, contexts } = this.services;
    const use = isAutomatic ? 'useAutomatically' : 'use';
    const settings = await connections[use](context, () => contexts.settingsOf(context));
    return { bucket, settings, ...(force && { force }) };
  }

  private run<Result>(
    title: string,
    start: (ctx: OperationContext) => Promise<Result>,
    { token }: ReadOptions,
  ): Promise<Result> {
    return this.services.runner.run(title, start, token);
  }
}

function selectorOf({ name, revision }: EntryTarget) {
  return { name, ...(revision !== undefined && { revision }) };
}
