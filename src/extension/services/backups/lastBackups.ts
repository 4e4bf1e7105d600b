import { EventEmitter, workspace, type Disposable, type Event } from 'vscode';
import {
  findConsumerBackups,
  isCancelled,
  judgeLiveStream,
  latestBackupOf,
  restorableBackupOf,
  type Catalog,
  type Deployment,
  type StreamInfo,
  type VerifiedBackup,
} from '../../../engine';
import { CoalescingRunner, dayMs } from '../../../engine/helpers';
import { t } from '../../ui/l10n';
import type { Log } from '../../ui/log';
import { Disposables } from '../disposables';
import type { Settings } from '../settings';
import type { BackupSets } from './backupSets';
import type { UnreadLocation } from './listedBackup';

/** Interval between checks for backups that have become overdue through age alone. */
const checkIntervalMs = 60 * 60 * 1000;

/** The streams of a context that the tree has listed. */
export interface ListedStreams {
  names: readonly string[];
  /** Streams whose messages the server cannot back up. They are never overdue. */
  notBackedUp: ReadonlySet<string>;
}

/**
 * Event that identifies the context and streams whose rows must be rendered again because their backup status changed.
 */
export interface LastBackupsChange {
  context: string;
  /** Streams whose backup status changed. */
  streams: readonly string[];
}

interface TrackedContext {
  listed?: ListedStreams;
  /** Backups by stream name. Undefined until the disk has been read. */
  backups?: ReadonlyMap<string, VerifiedBackup>;
  /** The catalog from which `backups` was selected. */
  catalog?: Catalog;
  /** The deployment that the tree last read. */
  deployment?: Deployment;
  /** The remote locations that `backups` may not cover. */
  unread: readonly UnreadLocation[];
  overdue: ReadonlySet<string>;
  readonly reads: CoalescingRunner;
}

/**
 * Tracks the last verified backup of each stream in the open contexts, and which streams are overdue for a backup.
 * Covers all folders and remote locations. Backups are read once per context and again when they change, and rows use
 * the cached result. It never queries a server: callers that list streams pass their names in.
 */
export class LastBackups implements Disposable {
  private readonly owned = new Disposables();
  private readonly emitter = this.owned.add(new EventEmitter<LastBackupsChange>());
  readonly onDidChange: Event<LastBackupsChange> = this.emitter.event;
  private readonly catalogReads = this.owned.add(new EventEmitter<string>());
  /** Fires with the name of a context when {@link catalogOf} has a new result for it. */
  readonly onDidReadCatalog: Event<string> = this.catalogReads.event;
  private readonly contexts = new Map<string, TrackedContext>();
  private readonly abortController = new AbortController();
  /**
   * Cached value of the `jetstream.backupReminderDays` setting. Reading the setting for each of thousands of rows is
   * slow.
   */
  private reminderDays: number;

  constructor(
    private readonly sets: BackupSets,
    private readonly settings: Settings,
    private readonly log: Log,
  ) {
    this.reminderDays = settings.backupReminderDays();
    this.owned.add(
      sets.onDidChange(() => {
        for (const context of this.contexts.keys()) this.track(context);
      }),
    );
    this.owned.add(
      workspace.onDidChangeConfiguration((event) => {
        if (event.affectsConfiguration('jetstream.backupReminderDays')) this.recomputeAllOverdue();
      }),
    );
    const timer = setInterval(() => this.checkAges(), checkIntervalMs);
    this.owned.add({ dispose: () => clearInterval(timer) });
  }

  /** Number of days after which a stream is overdue for a backup. 0 disables the reminder. */
  get days(): number {
    return this.reminderDays;
  }

  /** Reads the backups of a context, and reads them again whenever the disk changes. */
  track(context: string): void {
    const tracked = this.contexts.get(context) ?? createTrackedContext();
    this.contexts.set(context, tracked);
    tracked.reads
      .run(() => this.read(context, tracked))
      .catch((error: unknown) => {
        if (!isCancelled(error)) this.log.error(t('reading the backups of context {0}', context), error);
      });
  }

  /** Records the complete list of a context's streams. */
  recordStreamListing(context: string, listed: ListedStreams): void {
    const tracked = this.contexts.get(context);
    if (tracked === undefined) return;
    tracked.listed = listed;
    this.recomputeOverdue(tracked);
    // The event lists no streams, because all rows of the context are about to be rendered anyway.
    this.emitter.fire({ context, streams: [] });
  }

  /** Records the deployment from which the tree reads the streams of a context. */
  recordDeployment(context: string, deployment: Deployment): void {
    const tracked = this.contexts.get(context);
    if (tracked !== undefined) tracked.deployment = deployment;
  }

  /** Stops tracking a context that was removed or changed. */
  forget(context: string): void {
    if (this.contexts.delete(context)) this.emitter.fire({ context, streams: [] });
  }

  /** Returns a stream's last verified backup, or undefined if there is none or the disk has not been read yet. */
  of(context: string, stream: string): VerifiedBackup | undefined {
    return this.contexts.get(context)?.backups?.get(stream);
  }

  /** Returns the time of the latest backup of each listed stream that can have one, or undefined for a stream with none. */
  listBackupTimes(context: string): (string | undefined)[] {
    const { listed, backups } = this.contexts.get(context) ?? {};
    const names = listed?.names.filter((name) => !listed.notBackedUp.has(name)) ?? [];
    return names.map((name) => latestBackupOf(backups?.get(name))?.takenAt);
  }

  /** Returns whether a good backup has messages of a stream, or a recent one has the position of its consumer. */
  async isSaved(context: string, stream: string, consumer?: string): Promise<boolean> {
    if (consumer === undefined) return (restorableBackupOf(this.of(context, stream))?.messages ?? 0) > 0;
    const catalog = this.catalogOf(context);
    if (catalog === undefined) return false;
    try {
      const backups = findConsumerBackups(catalog, this.sets.catalog.manifests, stream);
      for await (const { consumers } of backups) if (consumers.has(consumer)) return true;
    } catch (error) {
      this.log.error(t('reading the backups of context {0}', context), error);
    }
    return false;
  }

  /** Returns the catalog that was last read, if the context is tracked. */
  catalogOf(context: string): Catalog | undefined {
    return this.contexts.get(context)?.catalog;
  }

  /**
   * Returns a stream's last verified backup, with the resets that its live state shows.
   *
   * @param time When `info` was read, in milliseconds since 1970.
   */
  compareWithLive(context: string, info: StreamInfo, time: number): VerifiedBackup | undefined {
    const { catalog, deployment } = this.contexts.get(context) ?? {};
    if (catalog === undefined || deployment === undefined) return this.of(context, info.config.name);
    return judgeLiveStream(catalog, info, { time, deployment });
  }

  /** Returns the remote locations that could not be read, and that may therefore have newer backups. */
  unreadLocationsOf(context: string): readonly UnreadLocation[] {
    return this.contexts.get(context)?.unread ?? [];
  }

  /** Returns whether a stream has no verified backup within the reminder period. */
  isOverdue(context: string, stream: string): boolean {
    return this.contexts.get(context)?.overdue.has(stream) === true;
  }

  /** Returns the overdue streams by context. */
  allOverdue(): ReadonlyMap<string, ReadonlySet<string>> {
    return new Map([...this.contexts].map(([context, { overdue }]) => [context, overdue]));
  }

  dispose(): void {
    this.abortController.abort();
    this.contexts.clear();
    this.owned.dispose();
  }

  private async read(context: string, tracked: TrackedContext): Promise<void> {
    const listed = (await this.sets.listAll()).filter((each) => each.kind === 'set');
    const { backups: remote } = await this.sets.remote.listAll();
    this.sets.catalog.sets.keepOnly(new Set([...listed, ...remote].map(({ path }) => path)));
    const directories = listed.filter(({ summary }) => summary.context === context).map(({ path }) => path);
    const { catalog, unread } = await this.sets.readCatalog(context, this.abortController.signal, directories);
    const backups = await catalog.selectRecoveryBackups();
    if (this.contexts.get(context) !== tracked) return;
    const affectsAll = describeUnread(unread) !== describeUnread(tracked.unread);
    tracked.unread = unread;
    tracked.catalog = catalog;
    const changed = this.recomputeOverdue(tracked, backups);
    this.emitter.fire({ context, streams: affectsAll ? (tracked.listed?.names ?? []) : changed });
    this.catalogReads.fire(context);
  }

  private checkAges(): void {
    const countOverdue = () => [...this.contexts.values()].reduce((sum, { overdue }) => sum + overdue.size, 0);
    const before = countOverdue();
    this.recomputeAllOverdue();
    // Another machine may have written a backup since the remote locations were listed.
    if (countOverdue() > before) this.sets.remote.reload();
  }

  private recomputeAllOverdue(): void {
    this.reminderDays = this.settings.backupReminderDays();
    for (const [context, tracked] of this.contexts)
      this.emitter.fire({ context, streams: this.recomputeOverdue(tracked) });
  }

  /**
   * Recomputes which streams are overdue.
   *
   * @returns The streams whose backup status changed.
   */
  private recomputeOverdue(tracked: TrackedContext, backups = tracked.backups): string[] {
    if (backups === undefined) return [];
    const { backups: before, overdue: wasOverdue, listed } = tracked;
    const names = listed?.names ?? [];
    const isUnknown = (name: string) => tracked.unread.length > 0 && latestBackupOf(backups.get(name)) === undefined;
    const overdue = new Set(
      names.filter(
        (name) =>
          !listed?.notBackedUp.has(name) && !isUnknown(name) && this.isTooOld(latestBackupOf(backups.get(name))),
      ),
    );
    Object.assign(tracked, { backups, overdue });
    const hasChanged = (name: string) =>
      backupFingerprintOf(before?.get(name)) !== backupFingerprintOf(backups.get(name)) ||
      wasOverdue.has(name) !== overdue.has(name);
    return names.filter(hasChanged);
  }

  private isTooOld(backup: VerifiedBackup | undefined): boolean {
    if (this.reminderDays === 0) return false;
    return backup === undefined || Date.now() - Date.parse(backup.takenAt) > this.reminderDays * dayMs;
  }
}

/** Returns a key that changes whenever the stream's row may need to be updated. */
function backupFingerprintOf(backup: VerifiedBackup | undefined): string {
  const { takenAt, isDamaged, reset, baseline } = backup ?? {};
  return [takenAt, isDamaged, latestBackupOf(backup)?.takenAt, reset?.count, baseline?.lastSeq].join();
}

function describeUnread(unread: readonly UnreadLocation[]): string {
  return unread.map(({ error }) => error.message).join();
}

function createTrackedContext(): TrackedContext {
  return { unread: [], overdue: new Set(), reads: new CoalescingRunner() };
}
