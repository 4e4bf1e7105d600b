import { EventEmitter, type Disposable, type Event } from 'vscode';
import { changesOfSet, OneAtATime, toBackupError, type BackupError, type SetChanges } from '../../../engine';
import type { FolderWatch } from '../folderWatch';
import { mayConcern } from '../isWithin';

/** What nobody said changed is looked at again after this, or later where the look takes long. */
const againMs = 10_000;
/** At most this part of the time is spent on such looks. */
const share = 1 / 50;
/** So many changed paths are taken for a change of everything. */
const mostPaths = 200;

/** Stands in for a set that has not been checked yet. */
export const noChanges: SetChanges = {
  stamp: '',
  problems: [],
  byStream: new Map(),
  added: [],
  unproved: new Map(),
  streamOf: () => undefined,
};

interface Looked {
  changes: SetChanges;
  /** When the look began, as `performance.now()` tells it: what changed later it may have missed. */
  at: number;
}

/**
 * Looks through the sets of the Backups view for files that were changed, lost or added since the backup, without reading
 * archives. It goes on beside whoever lists the sets, and says so where it finds something else than before.
 */
export class SetChecks implements Disposable {
  private readonly emitter = new EventEmitter<void>();
  readonly onDidChange: Event<void> = this.emitter.event;
  private readonly looked = new Map<string, Looked>();
  /** The sets of each folder, the newest first. */
  private readonly sets = new Map<string, readonly string[]>();
  /** When a change was last told of, by the set. */
  private readonly changed = new Map<string, number>();
  private readonly looks = new OneAtATime();
  private roundMs = 0;
  private ended = false;

  constructor(private readonly watch: FolderWatch) {}

  /** What was found last; undefined until a set was looked at. */
  of(set: string): SetChanges | undefined {
    return this.looked.get(set)?.changes;
  }

  /** Whether it is one of the sets that are looked at by themselves. */
  follows(set: string): boolean {
    return [...this.sets.values()].some((sets) => sets.includes(set));
  }

  /** Looks at one set now. @throws BackupError where it cannot be read */
  async look(set: string): Promise<SetChanges> {
    const before = this.of(set);
    try {
      return await this.read(set);
    } finally {
      if (differ(before, this.of(set))) this.emitter.fire();
    }
  }

  /** These are the sets of a folder now. Those that may have changed are looked at soon. */
  follow(folder: string, sets: readonly string[]): void {
    this.sets.set(folder, sets);
    void this.looks.run(() => this.lookAtAll());
  }

  /** No other folders are listed any more: their sets are not looked at, nor watched. */
  keepOnly(folders: readonly string[]): void {
    const gone = [...this.sets.keys()].filter((folder) => !folders.includes(folder));
    for (const folder of gone) this.sets.delete(folder);
    if (gone.length > 0) void this.looks.run(() => this.lookAtAll());
  }

  /** Something changed at these places; without any perhaps everywhere. */
  forget(paths?: readonly string[]): void {
    const all = paths === undefined || paths.length > mostPaths;
    for (const set of [...this.sets.values()].flat()) {
      if (all || mayConcern(paths, set)) this.changed.set(set, performance.now());
    }
  }

  dispose(): void {
    this.ended = true;
    this.emitter.dispose();
  }

  private async lookAtAll(): Promise<void> {
    const sets = new Set([...this.sets.values()].flat());
    for (const set of this.looked.keys()) if (!sets.has(set)) this.drop(set);
    const began = performance.now();
    let isOther = false;
    for (const set of sets) {
      if (this.ended) return;
      const known = this.looked.get(set);
      const since = Math.max(this.changed.get(set) ?? -Infinity, began - Math.max(againMs, this.roundMs / share));
      if (known !== undefined && known.at > since) continue;
      // Why it could not be looked through is kept as what is wrong with it.
      await this.read(set).catch(() => undefined);
      isOther ||= differ(known?.changes, this.of(set));
    }
    this.roundMs = Math.max(performance.now() - began, this.roundMs / 2);
    if (isOther && !this.ended) this.emitter.fire();
  }

  private async read(set: string): Promise<SetChanges> {
    const at = performance.now();
    const keep = (changes: SetChanges) => {
      // A look that began later may have ended first.
      if (at >= (this.looked.get(set)?.at ?? at)) this.looked.set(set, { changes, at });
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
    this.looked.delete(set);
    this.changed.delete(set);
    this.watch.forgetVisits(set);
  }
}

/** It is not the stamp of any set: the next look reads all again. */
function unreadable(path: string, problem: BackupError): SetChanges {
  return { ...noChanges, problems: [{ path, problem }] };
}

/** Where a file was written to, the rows of the set's streams may be other ones too. */
function differ(before: SetChanges | undefined, now: SetChanges | undefined): boolean {
  return (before !== undefined && before.stamp !== now?.stamp) || told(before) !== told(now);
}

/** All that the row of the set would say. */
function told(changes: SetChanges | undefined): string {
  const { problems = [], added = [], unproved = [] } = changes ?? {};
  return JSON.stringify([problems.map(({ problem }) => problem.message), added, [...unproved]]);
}
