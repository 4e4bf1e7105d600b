import type { Disposable, SecretStorage } from 'vscode';

/** Reads SecretStorage through a cache, because each read is a call to another process. */
export class CachedSecrets implements Disposable {
  private readonly values = new Map<string, string | undefined>();
  private readonly subscription: Disposable;
  /** Number of changes so far. A read that overlaps a change is not cached. */
  private changeCount = 0;

  constructor(private readonly storage: SecretStorage) {
    this.subscription = storage.onDidChange(({ key }) => this.invalidate(key));
  }

  async get(key: string): Promise<string | undefined> {
    if (this.values.has(key)) return this.values.get(key);
    const { changeCount } = this;
    const value = await this.storage.get(key);
    if (changeCount === this.changeCount) this.values.set(key, value);
    return value;
  }

  /** Stores a secret, or deletes it if `value` is undefined. */
  async set(key: string, value: string | undefined): Promise<void> {
    await (value === undefined ? this.storage.delete(key) : this.storage.store(key, value));
    this.invalidate(key);
  }

  /** Keeps the values, because a closing window cannot read SecretStorage, and its canceled runs still need their keys. */
  dispose(): void {
    this.subscription.dispose();
  }

  private invalidate(key: string): void {
    this.changeCount += 1;
    this.values.delete(key);
  }
}
