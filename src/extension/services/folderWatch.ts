import { watch as watchFolder, type FSWatcher } from 'node:fs';
import { dirname, join } from 'node:path';
import { EventEmitter, RelativePattern, Uri, workspace, type Disposable, type Event } from 'vscode';
import { Disposables } from './disposables';

/** Debounce delay. Changes arrive in bursts, and one event reports a whole burst. */
const debounceDelayMs = 150;
/** Maximum delay before an event fires during continuous changes. */
const maxDelayMs = 1000;

/**
 * Matches paths to ignore: the files of a partial backup, which change constantly and are irrelevant until it gets its
 * final name, and the read locks next to a set.
 */
const ignoredPathPattern = /\.partial-[0-9a-f]{8}[\\/]|\.read-[0-9a-f]{8}([\\/]|$)/;

/**
 * Maximum number of folders watched directly with Node.js watchers. The Backups view needs fewer, and the limit bounds
 * the cost of a backup folder that also has unrelated content.
 */
const maxDirectWatchers = 2000;

/**
 * Watches folders recursively, inside or outside the workspace. The folders do not need to exist yet.
 *
 * VS Code's watcher is used on all platforms, but on Linux it can miss entries that are created in a new folder
 * immediately after the folder itself, and then never reports changes in that folder. On Linux, callers therefore call
 * {@link visit} before they list a folder. That watches the folder directly, so no change after the listing is missed.
 */
export class FolderWatch implements Disposable {
  private readonly emitter = new EventEmitter<readonly string[]>();
  /** Fires with the absolute paths that may have changed. */
  readonly onDidChange: Event<readonly string[]> = this.emitter.event;
  private watchers = new Disposables();
  private watched: readonly string[] = [];
  /** Node.js file system watchers, grouped by the `visitor` key passed to {@link visit}. */
  private readonly directWatchersByVisitor = new Map<string, FSWatcher[]>();
  private directWatcherCount = 0;
  private readonly changes = new Set<string>();
  private timer: NodeJS.Timeout | undefined;
  private burstStartTime = 0;

  /** Replaces the watched folders. */
  watch(folders: readonly string[]): void {
    if (folders.join('\0') === this.watched.join('\0')) return;
    this.watched = [...folders];
    this.watchers.dispose();
    this.watchers = new Disposables();
    for (const folder of folders) this.watchRecursively(folder);
  }

  /**
   * Closes the watchers that {@link visit} created with this `visitor` key. Call this before listing the same folders
   * again.
   */
  closeDirectWatchers(visitor = ''): void {
    const visitorWatchers = this.directWatchersByVisitor.get(visitor) ?? [];
    for (const watcher of visitorWatchers) watcher.close();
    this.directWatcherCount -= visitorWatchers.length;
    this.directWatchersByVisitor.delete(visitor);
  }

  /**
   * Watches a folder directly on Linux. Call this before listing the folder.
   *
   * @param visitor Key for watchers that are closed together. Half of the watcher limit is reserved for the default
   * visitor.
   * @returns Whether the folder is watched directly.
   */
  visit(folder: string, visitor = ''): boolean {
    const limit = visitor === '' ? maxDirectWatchers : maxDirectWatchers / 2;
    return process.platform === 'linux' && this.directWatcherCount < limit && this.watchDirectly(folder, visitor);
  }

  /** Watches the folder behind a symbolic link on every platform, because VS Code's watcher does not follow links. */
  visitLink(link: string): void {
    this.watchDirectly(link, '');
  }

  private watchDirectly(folder: string, visitor: string): boolean {
    try {
      const watcher = watchFolder(folder, { persistent: false }, (_, name) =>
        this.recordChange(join(folder, name ?? '')),
      );
      watcher.on('error', () => watcher.close());
      const visitorWatchers = this.directWatchersByVisitor.get(visitor);
      if (visitorWatchers === undefined) this.directWatchersByVisitor.set(visitor, [watcher]);
      else visitorWatchers.push(watcher);
      this.directWatcherCount += 1;
      return true;
    } catch {
      // The folder is missing or unreadable. The caller gets that error when it lists the folder.
      return false;
    }
  }

  /**
   * Watches a folder that may not exist yet, its parent, and the nearest existing folder above the parent. Has an
   * effect only on Linux; see {@link visit}.
   */
  visitWithParents(folder: string, visitor = ''): void {
    let ancestor = dirname(dirname(folder));
    while (!this.visit(ancestor, visitor) && dirname(ancestor) !== ancestor) ancestor = dirname(ancestor);
    for (const each of [dirname(folder), folder]) this.visit(each, visitor);
  }

  dispose(): void {
    clearTimeout(this.timer);
    for (const visitor of [...this.directWatchersByVisitor.keys()]) this.closeDirectWatchers(visitor);
    this.watchers.dispose();
    this.emitter.dispose();
  }

  /**
   * Watches every path below a folder, because VS Code reports a folder that is renamed into place but not its
   * contents. Inside the workspace it also watches the folder itself, which can be created or deleted as a whole.
   */
  private watchRecursively(folder: string): void {
    const workspaceFolder = workspace.getWorkspaceFolder(Uri.file(folder));
    const patterns = [new RelativePattern(Uri.file(folder), '**')];
    if (workspaceFolder !== undefined && workspaceFolder.uri.fsPath !== folder) {
      patterns.push(new RelativePattern(workspaceFolder, escapeGlob(workspace.asRelativePath(folder, false))));
    }
    for (const pattern of patterns) {
      const watcher = this.watchers.add(workspace.createFileSystemWatcher(pattern));
      const recordUriChange = (uri: Uri) => this.recordChange(uri.fsPath);
      for (const event of [watcher.onDidCreate, watcher.onDidChange, watcher.onDidDelete]) {
        this.watchers.add(event(recordUriChange));
      }
    }
  }

  private recordChange(path: string): void {
    if (ignoredPathPattern.test(path)) return;
    this.changes.add(path);
    const now = Date.now();
    if (this.timer === undefined) this.burstStartTime = now;
    clearTimeout(this.timer);
    const wait = Math.max(0, Math.min(debounceDelayMs, this.burstStartTime + maxDelayMs - now));
    this.timer = setTimeout(() => {
      this.timer = undefined;
      const changes = [...this.changes];
      this.changes.clear();
      this.emitter.fire(changes);
    }, wait);
  }
}

/** Escapes a path as a glob pattern that matches only that path. */
function escapeGlob(path: string): string {
  return path.replaceAll('\\', '/').replaceAll(/[[\]{}*?]/g, '[$&]');
}
