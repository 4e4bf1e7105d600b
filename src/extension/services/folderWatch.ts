import { watch as watchFolder, type FSWatcher } from 'node:fs';
import { dirname, join } from 'node:path';
import { EventEmitter, RelativePattern, Uri, workspace, type Disposable, type Event } from 'vscode';
import { Disposables } from './disposables';

/** Changes come in bursts: one event tells of all that happened within this. */
const settleMs = 150;
/** While changes go on and on they are told at least this often. */
const longestMs = 1000;

/**
 * Files of a backup that is being written; they change all the time and say nothing until it has its name. And what says beside
 * a set that it is being read.
 */
const ofRun = /\.partial-[0-9a-f]{8}[\\/]|\.read-[0-9a-f]{8}([\\/]|$)/;

/** Nobody keeps so many backups in sight; a folder that holds other things besides is not watched to its last corner. */
const mostVisited = 2000;

/**
 * Watches folders and all below them, in the workspace and outside of it. They need not exist yet.
 *
 * VS Code's watcher does so everywhere, but on Linux it may miss what is made inside a new folder right after it, and is
 * then blind to that folder for good. There those that list folders say so first ({@link visit}), and each is watched by
 * itself: what happens after its list was read is never missed.
 */
export class FolderWatch implements Disposable {
  private readonly emitter = new EventEmitter<readonly string[]>();
  /** Something may have changed at these places in the folders: absolute paths. */
  readonly onDidChange: Event<readonly string[]> = this.emitter.event;
  private watchers = new Disposables();
  private watched: readonly string[] = [];
  /** By whoever lists them. */
  private readonly visited = new Map<string, FSWatcher[]>();
  private visits = 0;
  private readonly changes = new Set<string>();
  private timer: NodeJS.Timeout | undefined;
  private firstOfBurst = 0;

  /** Watches these folders instead of those before. */
  watch(folders: readonly string[]): void {
    if (folders.join('\0') === this.watched.join('\0')) return;
    this.watched = [...folders];
    this.watchers.dispose();
    this.watchers = new Disposables();
    for (const folder of folders) this.watchOne(folder);
  }

  /** Everything that `visitor` listed is about to be listed anew: earlier visits end. */
  forgetVisits(visitor = ''): void {
    const own = this.visited.get(visitor) ?? [];
    for (const watcher of own) watcher.close();
    this.visits -= own.length;
    this.visited.delete(visitor);
  }

  /**
   * To be called before a folder is listed.
   *
   * @param visitor whose visits are forgotten together; those without a name have half of the room for themselves
   * @returns whether it is watched by itself now
   */
  visit(folder: string, visitor = ''): boolean {
    const room = visitor === '' ? mostVisited : mostVisited / 2;
    return process.platform === 'linux' && this.visits < room && this.watchDirectly(folder, visitor);
  }

  /** Watches the folder behind a symbolic link on every platform, because VS Code's watcher does not follow links. */
  visitLink(link: string): void {
    this.watchDirectly(link, '');
  }

  private watchDirectly(folder: string, visitor: string): boolean {
    try {
      const watcher = watchFolder(folder, { persistent: false }, (_, name) => this.changed(join(folder, name ?? '')));
      watcher.on('error', () => watcher.close());
      const own = this.visited.get(visitor);
      if (own === undefined) this.visited.set(visitor, [watcher]);
      else own.push(watcher);
      this.visits += 1;
      return true;
    } catch {
      // It is gone or may not be read; whoever lists it hears of it.
      return false;
    }
  }

  /** Visits a folder that may not exist yet, its parent, and the nearest existing folder above the parent. */
  visitWithParents(folder: string): void {
    let above = dirname(dirname(folder));
    while (!this.visit(above) && dirname(above) !== above) above = dirname(above);
    for (const each of [dirname(folder), folder]) this.visit(each);
  }

  dispose(): void {
    clearTimeout(this.timer);
    for (const visitor of [...this.visited.keys()]) this.forgetVisits(visitor);
    this.watchers.dispose();
    this.emitter.dispose();
  }

  /**
   * All names below, because VS Code tells of a folder that was renamed into place, but not of what is in it. Inside the
   * workspace the folder itself is asked for too: it may come or go as a whole.
   */
  private watchOne(folder: string): void {
    const around = workspace.getWorkspaceFolder(Uri.file(folder));
    const patterns = [new RelativePattern(Uri.file(folder), '**')];
    if (around !== undefined && around.uri.fsPath !== folder) {
      patterns.push(new RelativePattern(around, globOf(workspace.asRelativePath(folder, false))));
    }
    for (const pattern of patterns) {
      const watcher = this.watchers.add(workspace.createFileSystemWatcher(pattern));
      const changed = (uri: Uri) => this.changed(uri.fsPath);
      for (const event of [watcher.onDidCreate, watcher.onDidChange, watcher.onDidDelete]) {
        this.watchers.add(event(changed));
      }
    }
  }

  private changed(path: string): void {
    if (ofRun.test(path)) return;
    this.changes.add(path);
    const now = Date.now();
    if (this.timer === undefined) this.firstOfBurst = now;
    clearTimeout(this.timer);
    const wait = Math.max(0, Math.min(settleMs, this.firstOfBurst + longestMs - now));
    this.timer = setTimeout(() => {
      this.timer = undefined;
      const changes = [...this.changes];
      this.changes.clear();
      this.emitter.fire(changes);
    }, wait);
  }
}

/** A path as a pattern that matches nothing else. */
function globOf(path: string): string {
  return path.replaceAll('\\', '/').replaceAll(/[[\]{}*?]/g, '[$&]');
}
