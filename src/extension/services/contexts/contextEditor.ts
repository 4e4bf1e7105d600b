import type { ContextFile } from '../../../engine';
import type { Contexts } from './contexts';
import type { StoredSecrets } from './secrets';

/** Options for saving a context, including the secrets that are not stored in its file. */
interface SaveContextOptions {
  mustBeNew?: boolean;
  /** Secrets that replace those in VS Code's secret storage. If omitted, the stored secrets are unchanged. */
  kept?: StoredSecrets;
}

/**
 * Changes contexts on disk, along with the data that VS Code stores for them. All listeners have been notified by the
 * time a change resolves.
 */
export class ContextEditor {
  constructor(private readonly contexts: Contexts) {}

  /**
   * Reads the file of a context.
   *
   * @throws BackupError as for {@link ContextStore.read}.
   */
  read(name: string): Promise<ContextFile> {
    return this.contexts.store.read(name);
  }

  /**
   * Returns the secrets that VS Code stores for a context.
   *
   * @param file The context file that is being edited.
   */
  storedSecrets(name: string, file: ContextFile): Promise<StoredSecrets> {
    return this.contexts.secrets.of(this.contexts.store.path(name), file);
  }

  /**
   * Saves the file of a context and updates its stored secrets.
   *
   * @throws BackupError as for {@link ContextStore.save}.
   */
  async save(name: string, file: ContextFile, { mustBeNew = false, kept }: SaveContextOptions = {}): Promise<void> {
    const { store, secrets } = this.contexts;
    await store.save(name, file, { mustBeNew });
    const path = store.path(name);
    if (kept !== undefined && Object.keys(kept).length > 0) await secrets.save(path, file, kept);
    else if (kept !== undefined || mustBeNew) await secrets.forget(path);
    await this.contexts.reload();
    if (kept !== undefined) this.contexts.notifyChanged(name);
  }

  /**
   * Deletes a context, its stored secrets and the user's consent to run its credential programs.
   *
   * @throws BackupError `contextNotFound`, `fileAccess`
   */
  async remove(name: string): Promise<void> {
    const { store, secrets, consent } = this.contexts;
    const path = store.path(name);
    await store.remove(name);
    await secrets.forget(path);
    await consent.forget(path);
    await this.contexts.reload();
  }

  /**
   * Makes a context the selected one.
   *
   * @throws BackupError `contextNotFound`, `fileAccess`
   */
  async select(name: string): Promise<void> {
    await this.contexts.store.select(name);
    await this.contexts.reload();
  }
}
