import { EventEmitter, type Disposable, type Event } from 'vscode';
import type { SetChanges, SetReader } from '../../../engine';
import { CoalescingRunner } from '../../../engine/helpers';
import type { FolderWatch } from '../folderWatch';
import { mayAffectPath } from '../mayAffectPath';

/** Minimum interval before a set is checked again without a change event. The interval grows if checks are slow. */
const recheckIntervalMs = 10_000;
/** Maximum fraction of time spent on checks that no change event triggered. */
const maxTimeFraction = 1 / 50;
/**
 * Maximum number of changed paths that are matched against individual sets. If more paths changed, all sets are marked
 * as changed.
 */
const maxMatchedPaths = 200;

interface CheckResult {
  changes: SetChanges | undefined;
  /** Start time of the check, from `performance.now()`. The check may have missed later changes. */
  checkedAt: number;
}

/**
 * Checks the sets in the Backups view for files that were changed, removed or added since the backup, without reading
 * archives. Runs in the background of the listing, and fires an event when a result changes.
 */
export class SetChecks implements Disposable {
  private readonly emitter = new EventEmitter<void>();
  readonly onDidChange: Event<void> = this.emitter.event;
  private readonly results = new Map<string, CheckResult>();
  /** Paths of the backup sets in each backup folder, newest first. */
  private readonly setsByFolder = new Map<string, readonly string[]>();
  /** Time of the last change event for each set. */
  private readonly changedAtBySet = new Map<string, number>();
  private readonly checkRunner = new CoalescingRunner();
  private roundDurationMs = 0;
  private isDisposed = false;

  constructor(
    private readonly sets: SetReader,
    private readonly watch: FolderWatch,
  ) {}

  /** Returns the latest result, or undefined if the set has not been checked yet. */
  of(set: string): SetChanges | undefined {
    return this.results.get(set)?.changes;
  }

  /** Returns whether a set is checked automatically. */
  isTracked(set: string): boolean {
    return [...this.setsByFolder.values()].some((sets) => sets.includes(set));
  }

  /**
   * Checks one set immediately.
   *
   * @throws BackupError If the set cannot be read.
   */
  async check(set: string): Promise<SetChanges> {
    const before = this.of(set);
    try {
      return await this.read(set);
    } finally {
      if (resultsDiffer(before, this.of(set))) this.emitter.fire();
    }
  }

  /** Updates the list of a folder's sets, and schedules a check of those that may have changed. */
  trackSets(folder: string, sets: readonly string[]): void {
    this.setsByFolder.set(folder, sets);
    void this.checkRunner.run(() => this.checkAll());
  }

  /** Stops checking and watching backup sets that are not in one of the given folders. */
  keepOnly(folders: readonly string[]): void {
    const removed = [...this.setsByFolder.keys()].filter((folder) => !folders.includes(folder));
    for (const folder of removed) this.setsByFolder.delete(folder);
    if (removed.length > 0) void this.checkRunner.run(() => this.checkAll());
  }

  /** Marks the sets at these paths as changed. Without paths, marks all sets. */
  markChanged(paths?: readonly string[]): void {
    const all = paths === undefined || paths.length > maxMatchedPaths;
    for (const set of [...this.setsByFolder.values()].flat()) {
      if (all || mayAffectPath(paths, set)) this.changedAtBySet.set(set, performance.now());
    }
  }

  dispose(): void {
    this.isDisposed = true;
    this.emitter.dispose();
  }

  private async checkAll(): Promise<void> {
    const sets = new Set([...this.setsByFolder.values()].flat());
    for (const set of this.results.keys()) if (!sets.has(set)) this.drop(set);
    const startedAt = performance.now();
    let hasChanged = false;
    for (const set of sets) {
      if (this.isDisposed) return;
      const known = this.results.get(set);
      const since = Math.max(
        this.changedAtBySet.get(set) ?? -Infinity,
        startedAt - Math.max(recheckIntervalMs, this.roundDurationMs / maxTimeFraction),
      );
      if (known !== undefined && known.checkedAt > since) continue;
      // The reason for a failed check is stored as the set's problem.
      const shown = this.sets.changesOf(set);
      await this.read(set).catch(() => undefined);
      // The catalog checks sets too, so the rows may show a result that this class has not reported.
      hasChanged ||= [known?.changes, shown].some((before) => resultsDiffer(before, this.of(set)));
    }
    this.roundDurationMs = Math.max(performance.now() - startedAt, this.roundDurationMs / 2);
    if (hasChanged && !this.isDisposed) this.emitter.fire();
  }

  private async read(set: string): Promise<SetChanges> {
    const checkedAt = performance.now();
    this.watch.closeDirectWatchers(set);
    try {
      return await this.sets.check(set, (folder) => this.watch.visit(folder, set));
    } finally {
      const latest = Math.max(checkedAt, this.results.get(set)?.checkedAt ?? checkedAt);
      this.results.set(set, { changes: this.sets.changesOf(set), checkedAt: latest });
    }
  }

  private drop(set: string): void {
    this.results.delete(set);
    this.sets.forgetChecks((each) => each === set);
    this.changedAtBySet.delete(set);
    this.watch.closeDirectWatchers(set);
  }
}

/** Returns whether two results differ. A modified file counts, because it may change the rows of the set's streams. */
function resultsDiffer(before: SetChanges | undefined, now: SetChanges | undefined): boolean {
  return (before !== undefined && before.stamp !== now?.stamp) || displayKeyOf(before) !== displayKeyOf(now);
}

/** Serializes the parts of a check result that the set's row shows, so that two results can be compared. */
function displayKeyOf(changes: SetChanges | undefined): string {
  const { problems = [], added = [], unverified: unverifiedArchives = [] } = changes ?? {};
  return JSON.stringify([problems.map(({ problem }) => problem.message), added, [...unverifiedArchives]]);
}
