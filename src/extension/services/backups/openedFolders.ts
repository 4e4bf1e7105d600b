import { EventEmitter, type Disposable, type Event, type Memento } from 'vscode';

const storageKey = 'jetstream.openedBackupFolders';

/**
 * The folders that the user opened in the Backups view. They are stored with the workspace and persist across restarts.
 */
export class OpenedFolders implements Disposable {
  private readonly emitter = new EventEmitter<void>();
  readonly onDidChange: Event<void> = this.emitter.event;

  constructor(private readonly memento: Memento) {}

  /** Absolute paths, in the order in which they were opened. */
  get paths(): readonly string[] {
    return this.memento.get<string[]>(storageKey, []);
  }

  async add(path: string): Promise<void> {
    if (this.paths.includes(path)) return;
    await this.memento.update(storageKey, [...this.paths, path]);
    this.emitter.fire();
  }

  /** Replaces a folder with another at the same position in the list. */
  async replace(path: string, newPath: string): Promise<void> {
    await this.memento.update(
      storageKey,
      this.paths.map((each) => (each === path ? newPath : each)),
    );
    this.emitter.fire();
  }

  /** Removes a folder from the list without changing anything on disk. */
  async remove(path: string): Promise<void> {
    await this.memento.update(
      storageKey,
      this.paths.filter((each) => each !== path),
    );
    this.emitter.fire();
  }

  dispose(): void {
    this.emitter.dispose();
  }
}
