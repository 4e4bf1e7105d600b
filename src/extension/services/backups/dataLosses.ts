import { commands, EventEmitter, type Disposable, type Event } from 'vscode';
import {
  deploymentOf,
  findLostStreams,
  fingerprintLosses,
  identifyServer,
  isCancelled,
  toLiveAccount,
  type JetStreamApi,
  type LiveAccount,
  type LostStream,
  type StreamListing,
} from '../../../engine';
import { CoalescingRunner } from '../../../engine/helpers';
import { contextKeys } from '../../ids';
import { t } from '../../ui/l10n';
import type { Log } from '../../ui/log';
import type { Notifier } from '../../ui/notify';
import { createDataLossActions, describeDataLoss } from '../../ui/dataLoss';
import type { Connections } from '../contexts/connections';
import type { Contexts } from '../contexts/contexts';
import { Disposables } from '../disposables';
import type { RefreshRequest, RefreshRequests } from '../refreshRequests';
import type { Runner } from '../runs/runner';
import type { BackupSets } from './backupSets';
import type { LastBackups } from './lastBackups';

interface DataLossServices {
  contexts: Contexts;
  connections: Connections;
  backupSets: BackupSets;
  lastBackups: LastBackups;
  runner: Runner;
  requests: RefreshRequests;
  notifier: Notifier;
  log: Log;
}

export interface DataLossChange {
  context: string;
  /** The streams whose loss has appeared, changed or ended. */
  streams: readonly string[];
}

interface TrackedContext {
  lost: ReadonlyMap<string, LostStream>;
  /** Start of the check that found `lost`, in milliseconds since 1970. */
  checkedAt: number;
  /** The last known state of the server. */
  live?: LiveAccount;
  /** The result of `fingerprintLosses` for the tree's last listing. */
  fingerprint: string;
  /** Whether the next refresh notifies the user of a new loss. */
  shouldNotify: boolean;
  /** Whether a backup has just reported the loss that the next refresh finds. */
  isReported?: boolean;
  readonly comparisons: CoalescingRunner;
  readonly refreshes: CoalescingRunner;
}

/** Tracks which streams of each context have lost data, so that the tree, History and notifications agree. */
export class DataLosses implements Disposable {
  private readonly owned = new Disposables();
  private readonly changes = this.owned.add(new EventEmitter<DataLossChange>());
  readonly onDidChange: Event<DataLossChange> = this.changes.event;
  private readonly tracked = new Map<string, TrackedContext>();

  constructor(private readonly services: DataLossServices) {
    const { contexts, backupSets, lastBackups, requests } = services;
    this.owned.add(lastBackups.onDidChange(({ context }) => this.compareListing(context)));
    this.owned.add(backupSets.onDidChange(() => this.refreshLosses({})));
    this.owned.add(requests.onDidRequest((request) => this.refreshLosses(request)));
    this.owned.add(contexts.onDidChange(({ names }) => names.forEach((name) => this.forget(name))));
  }

  /** Returns the lost streams of a context as of the last check, by name. */
  of(context: string): ReadonlyMap<string, LostStream> {
    return this.tracked.get(context)?.lost ?? new Map();
  }

  listContexts(): string[] {
    return [...this.tracked].flatMap(([context, { lost }]) => (lost.size === 0 ? [] : context));
  }

  /**
   * Records a listing that the tree has read, and notifies the user if it reveals a loss.
   *
   * @param time Time before the listing was requested, in milliseconds since 1970.
   */
  async recordListing(context: string, listing: StreamListing, api: JetStreamApi, time: number): Promise<void> {
    this.track(context).live = await toLiveAccount(listing, { time, deployment: readDeployment(api) });
    this.compareListing(context);
  }

  /**
   * Compares the server with the backups of all locations now.
   *
   * @throws BackupError if the streams cannot be listed.
   */
  async check(context: string): Promise<LostStream[]> {
    const startedAt = Date.now();
    const lost = await this.findLosses(context, await this.services.connections.use(context, readLiveAccount));
    this.publish(context, lost, startedAt);
    return lost;
  }

  /** Checks a context in the background. Uses only the backups if it may not connect or the server does not respond. */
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
      Object.assign(tracked, { fingerprint, shouldNotify: true });
      this.refresh(context);
    });
  }

  private refreshLosses({ context: only, lossContexts = [] }: RefreshRequest): void {
    for (const context of lossContexts) this.track(context).isReported = true;
    const known = this.listContexts().filter((context) => context === (only ?? context));
    for (const context of new Set([...known, ...lossContexts])) this.refresh(context);
  }

  private async refreshNow(context: string, tracked: TrackedContext): Promise<void> {
    const { runner, notifier } = this.services;
    // A replace or a deletion looks like a loss until it has ended and recorded its change.
    await runner.waitUntilIdle();
    const startedAt = Date.now();
    const live = await this.readIfAllowed(context).catch(() => undefined);
    const lost = await this.findLosses(context, live ?? tracked.live);
    if (this.tracked.get(context) !== tracked) return;
    if (runner.runs.length > 0) return this.refresh(context);
    const isNew =
      tracked.shouldNotify && !tracked.isReported && lost.some(({ name, isOld }) => !isOld && !tracked.lost.has(name));
    tracked.shouldNotify = tracked.isReported = false;
    this.publish(context, lost, startedAt);
    const backups = lost.map(({ lastVerifiedBackup }) => lastVerifiedBackup);
    if (isNew) notifier.warn(describeDataLoss(context, backups), ...createDataLossActions(context));
  }

  private async readIfAllowed(context: string): Promise<LiveAccount | undefined> {
    const { connections, contexts } = this.services;
    const mayConnect = connections.stateOf(context).kind === 'connected' || (await contexts.canAutoConnect(context));
    return mayConnect ? await connections.useInBackground(context, readLiveAccount) : undefined;
  }

  /** Reads the catalog after the server, so that it has the record of every change that the server shows. */
  private async findLosses(context: string, live: LiveAccount | undefined): Promise<LostStream[]> {
    return await findLostStreams((await this.services.backupSets.readCatalog(context)).catalog, live);
  }

  private publish(context: string, found: readonly LostStream[], checkedAt: number): void {
    const tracked = this.track(context);
    if (checkedAt < tracked.checkedAt) return;
    const before = tracked.lost;
    const lost = new Map(found.map((stream) => [stream.name, stream]));
    Object.assign(tracked, { lost, checkedAt });
    const names = new Set([...before.keys(), ...lost.keys()]);
    const streams = [...names].filter((name) => keyOf(before.get(name)) !== keyOf(lost.get(name)));
    if (streams.length === 0) return;
    void commands.executeCommand('setContext', contextKeys.hasDataLoss, this.listContexts().length > 0);
    this.changes.fire({ context, streams });
  }

  /** Discards the state of a context, which may no longer refer to the same server. */
  private forget(context: string): void {
    this.publish(context, [], Infinity);
    this.tracked.delete(context);
  }

  private track(context: string): TrackedContext {
    const tracked = this.tracked.get(context) ?? {
      lost: new Map(),
      checkedAt: 0,
      fingerprint: '',
      shouldNotify: false,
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

async function readLiveAccount(api: JetStreamApi): Promise<LiveAccount> {
  const reading = { time: Date.now(), deployment: readDeployment(api) };
  return await toLiveAccount(await api.listStreams(), reading);
}

function readDeployment(api: JetStreamApi): LiveAccount['deployment'] {
  return deploymentOf(identifyServer(api, []));
}

/** Returns a text that changes with everything that a view shows about a loss. */
function keyOf(stream: LostStream | undefined): string {
  const { directory, isDamaged, reset } = stream?.lastVerifiedBackup ?? {};
  return [directory, isDamaged, reset?.count, stream?.isOld].join();
}
