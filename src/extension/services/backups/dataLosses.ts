import { commands, EventEmitter, type Disposable, type Event } from 'vscode';
import {
  fingerprintLosses,
  isCancelled,
  planRepair,
  readComparableOwner,
  readLiveAccount,
  toLiveAccount,
  type Catalog,
  type Deployment,
  type LiveAccount,
  type LiveReading,
  type StreamListing,
  type StreamRepair,
} from '../../../engine';
import { CoalescingRunner, isWithin } from '../../../engine/helpers';
import { contextKeys } from '../../ids';
import { t } from '../../ui/l10n';
import type { Log } from '../../ui/log';
import type { Notifier } from '../../ui/notify';
import { describeDataLoss, mismatchOf } from '../../ui/dataLoss';
import type { Connections } from '../contexts/connections';
import type { Contexts } from '../contexts/contexts';
import { createAlarmActions, isDisposableContext, onDidChangeDisposableContexts } from '../disposableContexts';
import { Disposables } from '../disposables';
import type { RefreshRequest, RefreshRequests } from '../refreshRequests';
import type { Operations } from '../runs/operations';
import type { Transfers } from '../runs/transfers';
import type { BackupSets } from './backupSets';
import type { LastBackups } from './lastBackups';

interface DataLossServices {
  contexts: Contexts;
  connections: Connections;
  backupSets: BackupSets;
  lastBackups: LastBackups;
  transfers: Transfers;
  operations: Operations;
  requests: RefreshRequests;
  notifier: Notifier;
  log: Log;
}

interface TrackedContext {
  lost: ReadonlyMap<string, StreamRepair>;
  /** Whether the context is disposable. It is cached, because each of thousands of rows needs it. */
  isHidden: boolean;
  /** Start of the check that found `lost`, in milliseconds since 1970. */
  checkedAt: number;
  /** The last known state of the server. */
  live?: LiveAccount;
  /** The result of `fingerprintLosses` for the last comparison. */
  fingerprint: string;
  /** The account that the context's credentials were last known to belong to. */
  account?: Pick<Deployment, 'owner'> | undefined;
  /** Whether a backup has requested the next refresh, which then shows no notification, because the backup shows its own. */
  isReportedByBackup: boolean;
  readonly comparisons: CoalescingRunner;
  readonly refreshes: CoalescingRunner;
}

/** Tracks which streams of each context have lost data, so that the tree, History and notifications agree. */
export class DataLosses implements Disposable {
  private readonly owned = new Disposables();
  private readonly changes = this.owned.add(new EventEmitter<string>());
  /** Fires with the name of a context whose losses have changed. */
  readonly onDidChange: Event<string> = this.changes.event;
  private readonly tracked = new Map<string, TrackedContext>();

  constructor(private readonly services: DataLossServices) {
    const { contexts, backupSets, lastBackups, operations, requests } = services;
    this.owned.add(
      operations.onDidChangeClosedStreams((context) => {
        if (this.tracked.has(context)) this.refresh(context);
      }),
    );
    this.owned.add(lastBackups.onDidReadCatalog((context) => this.compareListing(context)));
    this.owned.add(backupSets.onDidChange(() => this.refreshLosses({})));
    this.owned.add(requests.onDidRequest((request) => this.refreshLosses(request)));
    this.owned.add(contexts.onDidChange(({ names }) => names.forEach((name) => this.forget(name))));
    this.owned.add(onDidChangeDisposableContexts(() => this.updateHiddenContexts()));
  }

  /** Returns the lost streams of a context as of the last check, by name. A disposable context shows none. */
  of(context: string): ReadonlyMap<string, StreamRepair> {
    return this.isHidden(context) ? new Map() : this.allOf(context);
  }

  /** Returns the lost streams of a context by name, even if it is disposable. */
  allOf(context: string): ReadonlyMap<string, StreamRepair> {
    return this.tracked.get(context)?.lost ?? new Map();
  }

  /** Returns whether the views must not mark the losses of a context. */
  isHidden(context: string): boolean {
    return this.tracked.get(context)?.isHidden ?? isDisposableContext(context);
  }

  /** Returns the contexts with a loss, except those that have never been reached, such as one that only a backup names. */
  listContexts(): string[] {
    return [...this.tracked].flatMap(([context, { live }]) => (this.of(context).size > 0 && live ? context : []));
  }

  /** Records a listing that the tree has read, and notifies the user if it reveals a loss. */
  async recordListing(context: string, listing: StreamListing, reading: LiveReading): Promise<void> {
    const tracked = this.track(context);
    keepNewerState(tracked, await toLiveAccount(listing, reading));
    this.compareListing(context);
  }

  /**
   * Updates the losses of a context now, without a notification, and returns them.
   *
   * @throws BackupError if the streams cannot be listed.
   */
  async check(context: string): Promise<StreamRepair[]> {
    const tracked = this.track(context);
    const startedAt = Date.now();
    keepNewerState(tracked, await this.services.connections.use(context, readLiveAccount));
    const lost = await this.findLosses(context, tracked);
    this.publish(context, tracked, lost, startedAt);
    return lost;
  }

  /**
   * Checks a context in the background, and notifies the user of a new loss. Uses only the backups if it may not connect or
   * the server does not respond.
   */
  refresh(context: string): void {
    const tracked = this.track(context);
    this.runInBackground(context, tracked.refreshes, () => this.refreshNow(context, tracked));
  }

  dispose(): void {
    this.tracked.clear();
    this.owned.dispose();
  }

  /** Starts a check if the tree's listing suggests that its result has changed. A check reads much more than this. */
  private compareListing(context: string): void {
    const tracked = this.tracked.get(context);
    if (tracked === undefined) return;
    this.runInBackground(context, tracked.comparisons, async () => {
      const catalog = this.services.lastBackups.catalogOf(context);
      if (catalog === undefined || tracked.live === undefined) return;
      const fingerprint = await fingerprintLosses(catalog, tracked.live);
      if (fingerprint === tracked.fingerprint) return;
      tracked.fingerprint = fingerprint;
      this.refresh(context);
    });
  }

  private refreshLosses({ context: only, lossContexts = [] }: RefreshRequest): void {
    for (const context of lossContexts) this.track(context).isReportedByBackup = true;
    for (const [context, { lost }] of this.tracked)
      if (lossContexts.includes(context) || (lost.size > 0 && context === (only ?? context))) this.refresh(context);
  }

  private async refreshNow(context: string, tracked: TrackedContext): Promise<void> {
    const { transfers, notifier } = this.services;
    // A replace or a deletion looks like a loss until it has ended and recorded its change.
    await Promise.allSettled(transfers.listPendingChanges(context));
    const startedAt = Date.now();
    const { isReportedByBackup } = tracked;
    tracked.isReportedByBackup = false;
    keepNewerState(tracked, await this.readIfAllowed(context).catch(() => undefined));
    const lost = await this.findLosses(context, tracked);
    if (this.tracked.get(context) !== tracked) return;
    if (transfers.listPendingChanges(context).length > 0) {
      tracked.isReportedByBackup ||= isReportedByBackup;
      return this.refresh(context);
    }
    const isNew = lost.some(({ name, loss }) => !loss?.isOld && !tracked.lost.has(name));
    this.publish(context, tracked, lost, startedAt);
    // A context that has never been reached may exist only as the name of a backup folder.
    if (!isNew || tracked.isHidden || tracked.live === undefined) return;
    // A backup that ended during this refresh may report the loss that the refresh has found.
    if (isReportedByBackup || tracked.isReportedByBackup) return;
    const backups = lost.map(({ name, backup, mismatch, otherAccount, configuration }) => ({
      ...(backup ?? { messages: 0, isDamaged: true }),
      stream: name,
      mismatch,
      otherAccount,
      configuration,
    }));
    notifier.warn(describeDataLoss(context, backups), ...createAlarmActions(context, lost, notifier));
  }

  private async readIfAllowed(context: string): Promise<LiveAccount | undefined> {
    const { connections, contexts } = this.services;
    const mayConnect = connections.stateOf(context).kind === 'connected' || (await contexts.canAutoConnect(context));
    return mayConnect ? await connections.useInBackground(context, readLiveAccount) : undefined;
  }

  /** Returns undefined without a connection, so that an unreachable server causes no second wait. */
  private async readAccount(context: string, catalog: Catalog): Promise<TrackedContext['account']> {
    const { connections } = this.services;
    if (connections.stateOf(context).kind !== 'connected') return undefined;
    return await connections
      .useInBackground(context, (api) => readComparableOwner(api, catalog))
      .catch(() => undefined);
  }

  /** Reads the catalog after the server, so that it has the record of every change that the server shows. */
  private async findLosses(context: string, tracked: TrackedContext): Promise<StreamRepair[]> {
    const { live, lost: known } = tracked;
    const { catalog, unread } = await this.services.backupSets.readCatalog(context);
    tracked.account = (await this.readAccount(context, catalog)) ?? tracked.account;
    const plan = await planRepair(catalog, live && { ...live, deployment: { ...live.deployment, ...tracked.account } });
    // The safety backup of an unfinished operation can have newer messages than any restore point.
    const closed = this.services.operations.closedStreamsOf(context);
    const found = plan.filter(({ name, loss }) => loss !== undefined && !closed.has(name));
    // A known loss does not end because its evidence is unavailable.
    const names = new Set(found.map(({ name }) => name));
    const isUnknown = ({ name, backup }: StreamRepair) =>
      unread.some(({ url }) => backup === undefined || isWithin(backup.directory, url)) ||
      (live?.isComplete === false && !live.streams.has(name));
    return [...found, ...[...known.values()].filter((each) => !names.has(each.name) && isUnknown(each))];
  }

  private publish(context: string, tracked: TrackedContext, found: readonly StreamRepair[], checkedAt: number): void {
    if (this.tracked.get(context) !== tracked || checkedAt < tracked.checkedAt) return;
    const before = tracked.lost;
    const lost = new Map(found.map((stream) => [stream.name, stream]));
    Object.assign(tracked, { lost, checkedAt });
    const names = new Set([...before.keys(), ...lost.keys()]);
    if ([...names].every((name) => keyOf(before.get(name)) === keyOf(lost.get(name)))) return;
    const hasDataLoss = [...this.tracked.values()].some((each) => each.lost.size > 0);
    void commands.executeCommand('setContext', contextKeys.hasDataLoss, hasDataLoss);
    this.changes.fire(context);
  }

  private updateHiddenContexts(): void {
    for (const [context, tracked] of this.tracked) {
      tracked.isHidden = isDisposableContext(context);
      this.changes.fire(context);
    }
  }

  /** Discards the state of a context, which may no longer refer to the same server. */
  private forget(context: string): void {
    this.publish(context, this.track(context), [], Infinity);
    this.tracked.delete(context);
  }

  private track(context: string): TrackedContext {
    const tracked = this.tracked.get(context) ?? {
      lost: new Map(),
      isHidden: isDisposableContext(context),
      checkedAt: 0,
      fingerprint: '',
      isReportedByBackup: false,
      comparisons: new CoalescingRunner(),
      refreshes: new CoalescingRunner(),
    };
    this.tracked.set(context, tracked);
    return tracked;
  }

  private runInBackground(context: string, runner: CoalescingRunner, body: () => Promise<void>): void {
    runner.run(body).catch((error: unknown) => {
      if (!isCancelled(error)) this.services.log.error(t('checking context {0} for data loss', context), error);
    });
  }
}

function keepNewerState(tracked: TrackedContext, live: LiveAccount | undefined): void {
  if (live !== undefined && live.time >= (tracked.live?.time ?? 0)) tracked.live = live;
}

/** Returns a text that changes with everything that a view shows about a loss. */
function keyOf(stream: StreamRepair | undefined): string {
  const { backup, loss } = stream ?? {};
  return [backup?.directory, loss?.count, loss?.isOld, mismatchOf(stream)?.text].join();
}
