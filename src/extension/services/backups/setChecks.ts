import { EventEmitter, type Disposable, type Event } from 'vscode';
import { changesOfSet, toBackupError, type BackupError, type SetChanges } from '../../../engine';
import { CoalescingRunner } from '../../../engine/helpers';
import type { FolderWatch } from '../folderWatch';
import { mayConcern } from '../isWithin';

/** Minimum interval before a set is checked again without a change event. The interval grows if checks are slow. */
const recheckIntervalMs = 10_000;
/** Maximum fraction of time spent on checks that no change event triggered. */
const maxTimeFraction = 1 / 50;
/** Maximum number of changed paths that are matched individually. With more, all sets count as changed. */
const maxPaths = 200;

/** Placeholder for a set that has not been checked yet. */
export const noChanges: SetChanges = {
  stamp: '',
  problems: [],
  byStream: new Map(),
  added: [],
  unverified: new Map(),
  streamOf: () => undefined,
};

interface CheckResult {
  changes: SetChanges;
  /** Start time of the check, from `performance.now()`. The check may have missed later changes. */
  at: number;
}

/**
 * Checks the sets in the Backups view for files that were changed, removed or added since the backup, without reading
 * archives. Runs in the background of the listing, and fires an event when a result changes.
 */
export class SetChecks implements Disposable {
  private readonly emitter = new EventEmitter<void>();
  readonly onDidChange: Event<void> = this.emitter.event;
  private readonly results = new Map<string, CheckResult>();
  /** The sets of each folder, the newest first. */
  private readonly sets = new Map<string, readonly string[]>();
  /** Time of the last change event for each set. */
  private readonly changed = new Map<string, number>();
  private readonly checkRunner = new CoalescingRunner();
  private roundMs = 0;
  private ended = false;

  constructor(private readonly watch: FolderWatch) {}

  /** Returns the latest result, or undefined if the set has not been checked yet. */
  of(set: string): SetChanges | undefined {
    return this.results.get(set)?.changes;
  }

  /** Returns whether a set is checked automatically. */
  follows(set: string): boolean {
    return [...this.sets.values()].some((sets) => sets.includes(set));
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
      if (differ(before, this.of(set))) this.emitter.fire();
    }
  }

  /** Updates the list of a folder's sets, and schedules a check of those that may have changed. */
  follow(folder: string, sets: readonly string[]): void {
    this.sets.set(folder, sets);
    void this.checkRunner.run(() => this.checkAll());
  }

  /** Stops checking and watching the sets of all other folders. */
  keepOnly(folders: readonly string[]): void {
    const removed = [...this.sets.keys()].filter((folder) => !folders.includes(folder));
    for (const folder of removed) this.sets.delete(folder);
    if (removed.length > 0) void this.checkRunner.run(() => this.checkAll());
  }

  /** Marks the sets at these paths as changed. Without paths, marks all sets. */
  forget(paths?: readonly string[]): void {
    const all = paths === undefined || paths.length > maxPaths;
    for (const set of [...this.sets.values()].flat()) {
      if (all || mayConcern(paths, set)) this.changed.set(set, performance.now());
    }
  }

  dispose(): void {
    this.ended = true;
    this.emitter.dispose();
  }

  private async checkAll(): Promise<void> {
    const sets = new Set([...this.sets.values()].flat());
    for (const set of this.results.keys()) if (!sets.has(set)) this.drop(set);
    const startedAt = performance.now();
    let hasChanged = false;
    for (const set of sets) {
      if (this.ended) return;
      const known = this.results.get(set);
      const since = Math.max(
        this.changed.get(set) ?? -Infinity,
        startedAt - Math.max(recheckIntervalMs, this.roundMs / maxTimeFraction),
      );
      if (known !== undefined && known.at > since) continue;
      // The reason for a failed check is stored as the set's problem.
      await this.read(set).catch(() => undefined);
      hasChanged ||= differ(known?.changes, this.of(set));
    }
    this.roundMs = Math.max(performance.now() - startedAt, this.roundMs / 2);
    if (hasChanged && !this.ended) this.emitter.fire();
  }

  private async read(set: string): Promise<SetChanges> {
    const at = performance.now();
    const keep = (changes: SetChanges) => {
      // A check that started later may have finished first.
      if (at >= (this.results.get(set)?.at ?? at)) this.results.set(set, { changes, at });
    };
    this.watch.forgetVisits(set);
    try {
      const changes = await changesOfSet(set, this.of(set), (folder) => this.watch.visit(folder, set));
      keep(changes);
      return changes;
    } catch (error) {
      keep(unreadable(set, toBackupError(error)));
      throw error;
    }
  }

  private drop(set: string): void {
    this.results.delete(set);
    this.changed.delete(set);
    this.watch.forgetVisits(set);
  }
}

/**
 * Returns the result for an unreadable set. Its stamp matches no real set, so the next check reads everything again.
 */
function unreadable(path: string, problem: BackupError): SetChanges {
  return { ...noChanges, problems: [{ path, problem }] };
}

/** Returns whether two results differ. A modified file counts, because it may change the rows of the set's streams. */
function differ(before: SetChanges | undefined, now: SetChanges | undefined): boolean {
  return (before !== undefined && before.stamp !== now?.stamp) || displayKeyOf(before) !== displayKeyOf(now);
}

/** Serializes everything that the set's row shows. */
function displayKeyOf(changes: SetChanges | undefined): string {
  const { problems = [], added = [], unverified: unproved = [] } = changes ?? {};
  return JSON.stringify([problems.map(({ problem }) => problem.message), added, [...unproved]]);
}
