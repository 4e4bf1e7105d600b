import { raceWithAbort } from '../../util/async/abort';

/**
 * Temporary copies that outlive one call, such as downloads and unpacked tar files. A restore reads its source for the
 * prompts, for each plan and for the upload, and browsing reads it for each page, so all readers in a process share them.
 */

const idleTimeoutMs = 30 * 60_000;

export interface TemporaryCopy {
  /** Removes the copy. Never throws. */
  remove(): Promise<void>;
}

/** Describes the copy that a reader needs. */
export interface CopyRequest<T extends TemporaryCopy> {
  /** Identifies the original and the kind of copy. */
  key: string;
  /** Returns whether a copy has the original's current content. */
  isCurrent(copy: T): boolean | Promise<boolean>;
  /** Returns whether a copy is unchanged. The system may have cleaned its temporary folder. */
  isIntact(copy: T): Promise<boolean>;
}

interface Entry {
  key: string;
  copy: TemporaryCopy;
  holders: Set<CopyHolder>;
  idleTimer: NodeJS.Timeout;
}

/** The copies by key. An original that has changed can have several. */
const entries = new Map<string, Set<Entry>>();
/** The latest request for each key. It settles when that request and all earlier ones have finished. */
const latestRequests = new Map<string, Promise<unknown>>();

/**
 * One reader's claim on shared copies. A copy is kept while any of its holders is busy. Otherwise it is removed when its
 * last holder discards it, when it has been idle for 30 minutes, or when its space is needed.
 */
export class CopyHolder {
  private readonly held = new Set<Entry>();
  private users = 0;

  get isBusy(): boolean {
    return this.users > 0;
  }

  /** Marks the holder as busy until the returned function is called. Call that function once. */
  startUse(): () => void {
    this.users += 1;
    return () => {
      this.users -= 1;
      for (const { idleTimer } of this.held) idleTimer.refresh();
    };
  }

  /** Returns an existing copy, and holds it. */
  async find<T extends TemporaryCopy>(request: CopyRequest<T>): Promise<T | undefined> {
    for (const entry of [...(entries.get(request.key) ?? [])]) {
      const copy = entry.copy as T;
      if (!(await request.isCurrent(copy))) continue;
      this.hold(entry);
      if (await request.isIntact(copy)) return copy;
      await removeEntry(entry);
    }
    return undefined;
  }

  /** Returns an existing copy or creates one, and holds it. Concurrent requests for one key create one copy. */
  get<T extends TemporaryCopy>(request: CopyRequest<T>, create: () => Promise<T>, signal?: AbortSignal): Promise<T> {
    const { key } = request;
    const previous = latestRequests.get(key) ?? Promise.resolve();
    const result = raceWithAbort(previous, signal, 'Reading the backup').then(async () => {
      const known = await this.find(request);
      if (known !== undefined) return known;
      const copy = await create();
      this.hold(addEntry(key, copy));
      return copy;
    });
    const settled = Promise.allSettled([previous, result]).then(() => {
      if (latestRequests.get(key) === settled) latestRequests.delete(key);
    });
    latestRequests.set(key, settled);
    return result;
  }

  /** Ends the claim, and leaves the copies for other readers. */
  release(): void {
    for (const { holders } of this.held) holders.delete(this);
    this.held.clear();
  }

  /** Ends the claim, and removes the copies that have no other holder. Does nothing while the holder is busy. */
  async discard(): Promise<void> {
    if (this.isBusy) return;
    const held = [...this.held];
    this.release();
    for (const entry of held) if (entry.holders.size === 0) await removeEntry(entry);
  }

  private hold(entry: Entry): void {
    this.held.add(entry);
    entry.holders.add(this);
    entry.idleTimer.refresh();
  }
}

/** Removes the copies that no reader is using now. Never throws. */
export async function removeIdleCopies(isSelected: (key: string) => boolean = () => true): Promise<void> {
  for (const entry of [...entries.values()].flatMap((group) => [...group]))
    if (isSelected(entry.key) && !isInUse(entry)) await removeEntry(entry);
}

function addEntry(key: string, copy: TemporaryCopy): Entry {
  const onIdle = () => void (isInUse(entry) ? entry.idleTimer.refresh() : removeEntry(entry));
  const entry: Entry = { key, copy, holders: new Set(), idleTimer: setTimeout(onIdle, idleTimeoutMs).unref() };
  entries.set(key, (entries.get(key) ?? new Set<Entry>()).add(entry));
  return entry;
}

function isInUse({ holders }: Entry): boolean {
  return [...holders].some(({ isBusy }) => isBusy);
}

async function removeEntry(entry: Entry): Promise<void> {
  const group = entries.get(entry.key);
  if (group?.delete(entry) !== true) return;
  if (group.size === 0) entries.delete(entry.key);
  clearTimeout(entry.idleTimer);
  await entry.copy.remove();
}
