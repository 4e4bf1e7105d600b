const idleTimeoutMs = 30 * 60_000;

/** A temporary copy of a file. */
export interface TemporaryCopy {
  /** Path of the original. */
  file: string;
  /** Removes the copy. Never throws. */
  remove(): Promise<void>;
}

/** Temporary copies that outlive one call. A copy is removed when it has been idle for {@link idleTimeoutMs}. */
export class CopyCache<T extends TemporaryCopy> {
  /** The copies with their idle timers, by original. A file that has changed can have several copies. */
  private readonly copies = new Map<string, Map<T, NodeJS.Timeout>>();
  private readonly holdCounts = new Map<string, number>();

  add(copy: T): void {
    const onIdle = () => void (this.isHeld(copy.file) ? timer.refresh() : this.remove(copy));
    const timer = setTimeout(onIdle, idleTimeoutMs).unref();
    this.copies.set(copy.file, (this.copies.get(copy.file) ?? new Map<T, NodeJS.Timeout>()).set(copy, timer));
  }

  /** Returns the copies of one file, or of all files. */
  list(file?: string): T[] {
    const groups = file === undefined ? [...this.copies.values()] : [this.copies.get(file)];
    return groups.flatMap((group) => [...(group?.keys() ?? [])]);
  }

  /** Restarts the idle time of a file's copies. */
  markUsed(file: string): void {
    for (const timer of this.copies.get(file)?.values() ?? []) timer.refresh();
  }

  /** Keeps the copies of a file, including later ones, until the returned function is called. Call it once. */
  hold(file: string): () => void {
    this.holdCounts.set(file, (this.holdCounts.get(file) ?? 0) + 1);
    return () => {
      const remaining = (this.holdCounts.get(file) ?? 0) - 1;
      if (remaining > 0) this.holdCounts.set(file, remaining);
      else this.holdCounts.delete(file);
      this.markUsed(file);
    };
  }

  isHeld(file: string): boolean {
    return this.holdCounts.has(file);
  }

  async remove(copy: T): Promise<void> {
    const group = this.copies.get(copy.file);
    clearTimeout(group?.get(copy));
    group?.delete(copy);
    if (group?.size === 0) this.copies.delete(copy.file);
    await copy.remove();
  }
}
