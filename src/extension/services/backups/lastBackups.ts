import { EventEmitter, workspace, type Disposable, type Event } from 'vscode';
import { isCancelled, latestOf, OneAtATime, type VerifiedBackup } from '../../../engine';
import { t } from '../../ui/l10n';
import type { Log } from '../../ui/log';
import { Disposables } from '../disposables';
import type { Settings } from '../settings';
import type { BackupSets } from './backupSets';

const dayMs = 24 * 60 * 60 * 1000;
/** How often it is looked whether a backup became too old by time alone. */
const lookMs = 60 * 60 * 1000;

/** What the tree has listed of a context. */
export interface ListedStreams {
  names: readonly string[];
  /** Those whose messages their server cannot back up: they are never overdue. */
  notBackedUp: ReadonlySet<string>;
}

/** What is to be drawn anew. */
export interface LastBackupsChange {
  context: string;
  /** Streams of which something else is said than before. */
  streams: readonly string[];
}

interface Followed {
  listed?: ListedStreams;
  /** By the stream; undefined until the disk was read. */
  backups?: ReadonlyMap<string, VerifiedBackup>;
  overdue: ReadonlySet<string>;
  readonly reads: OneAtATime;
}

/**
 * The last verified backup of each stream of the contexts that are open, in the workspace and in opened folders, and which
 * streams are overdue for one. It is read once for all streams of a context, and again when the disk changes; rows ask
 * what is known. No server is asked: those that list streams say so here.
 */
export class LastBackups implements Disposable {
  private readonly owned = new Disposables();
  private readonly emitter = this.owned.add(new EventEmitter<LastBackupsChange>());
  readonly onDidChange: Event<LastBackupsChange> = this.emitter.event;
  private readonly contexts = new Map<string, Followed>();
  private readonly end = new AbortController();
  /** Kept, since reading a setting for each of thousands of rows takes long. */
  private reminderDays: number;

  constructor(
    private readonly sets: BackupSets,
    private readonly settings: Settings,
    private readonly log: Log,
  ) {
    this.reminderDays = settings.backupReminderDays();
    this.owned.add(
      sets.onDidChange(() => {
        for (const context of this.contexts.keys()) this.follow(context);
      }),
    );
    this.owned.add(
      workspace.onDidChangeConfiguration((event) => {
        if (event.affectsConfiguration('jetstream.backupReminderDays')) this.judgeAll();
      }),
    );
    const timer = setInterval(() => this.judgeAll(), lookMs);
    this.owned.add({ dispose: () => clearInterval(timer) });
  }

  /** Days after which a stream is overdue for a backup; 0 for never. */
  get days(): number {
    return this.reminderDays;
  }

  /** Reads the backups of a context, and from now on whenever the disk changes. */
  follow(context: string): void {
    const followed = this.contexts.get(context) ?? newlyFollowed();
    this.contexts.set(context, followed);
    followed.reads
      .run(() => this.read(context, followed))
      .catch((error: unknown) => {
        if (!isCancelled(error)) this.log.error(t('looking for the backups of context {0}', context), error);
      });
  }

  /** All streams of a context were listed. */
  streamsListed(context: string, listed: ListedStreams): void {
    const followed = this.contexts.get(context);
    if (followed === undefined) return;
    followed.listed = listed;
    this.judge(followed);
    // Its rows are about to be drawn.
    this.emitter.fire({ context, streams: [] });
  }

  /** The context was removed, or is another one now. */
  forget(context: string): void {
    if (this.contexts.delete(context)) this.emitter.fire({ context, streams: [] });
  }

  /** Undefined where there is none, and until the disk was read. */
  of(context: string, stream: string): VerifiedBackup | undefined {
    return this.contexts.get(context)?.backups?.get(stream);
  }

  /** Whether its last verified backup is older than the user wants, or there is none. */
  isOverdue(context: string, stream: string): boolean {
    return this.contexts.get(context)?.overdue.has(stream) === true;
  }

  /** The streams that are overdue, by their context. */
  allOverdue(): ReadonlyMap<string, ReadonlySet<string>> {
    return new Map([...this.contexts].map(([context, { overdue }]) => [context, overdue]));
  }

  dispose(): void {
    this.end.abort();
    this.contexts.clear();
    this.owned.dispose();
  }

  private async read(context: string, followed: Followed): Promise<void> {
    const listed = (await this.sets.listAll()).filter((each) => each.kind === 'set');
    this.sets.catalog.keepOnly(new Set(listed.map(({ path }) => path)));
    const directories = listed.filter(({ summary }) => summary.context === context).map(({ path }) => path);
    const catalog = await this.sets.catalog.readSets(directories, context, { signal: this.end.signal });
    const backups = await catalog.backups();
    if (this.contexts.get(context) !== followed) return;
    this.emitter.fire({ context, streams: this.judge(followed, backups) });
  }

  private judgeAll(): void {
    this.reminderDays = this.settings.backupReminderDays();
    for (const [context, followed] of this.contexts) this.emitter.fire({ context, streams: this.judge(followed) });
  }

  /** @returns the streams of which something else is said than before */
  private judge(followed: Followed, backups = followed.backups): string[] {
    if (backups === undefined) return [];
    const { backups: before, overdue: wasOverdue, listed } = followed;
    const names = listed?.names ?? [];
    const overdue = new Set(
      names.filter((name) => !listed?.notBackedUp.has(name) && this.isTooOld(latestOf(backups.get(name)))),
    );
    Object.assign(followed, { backups, overdue });
    const isOther = (name: string) =>
      keyOf(before?.get(name)) !== keyOf(backups.get(name)) || wasOverdue.has(name) !== overdue.has(name);
    return names.filter(isOther);
  }

  private isTooOld(backup: VerifiedBackup | undefined): boolean {
    if (this.reminderDays === 0) return false;
    return backup === undefined || Date.now() - Date.parse(backup.takenAt) > this.reminderDays * dayMs;
  }
}

/** Returns a key that changes whenever the row of the stream may have to. */
function keyOf(backup: VerifiedBackup | undefined): string {
  return [backup?.takenAt, latestOf(backup)?.takenAt, backup?.reset?.count, backup?.baseline?.lastSeq].join();
}

function newlyFollowed(): Followed {
  return { overdue: new Set(), reads: new OneAtATime() };
}
