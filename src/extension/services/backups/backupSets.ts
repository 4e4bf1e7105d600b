import { stat } from 'node:fs/promises';
import { basename, isAbsolute, resolve, sep } from 'node:path';
import { EventEmitter, workspace, type Disposable, type Event } from 'vscode';
import {
  CatalogReader,
  findBackups,
  inParallel,
  inspectSource,
  KnownSummaries,
  OneAtATime,
  type BackupSource,
  type Catalog,
  type FoundBackup,
  type SetChanges,
  type SourceStream,
} from '../../../engine';
import { Disposables } from '../disposables';
import { FolderWatch } from '../folderWatch';
import type { OpenedFolders } from './openedFolders';
import type { RefreshRequests } from '../refreshRequests';
import type { Settings } from '../settings';
import { Conditions, placeOf } from './conditions';
import { mayConcern } from '../isWithin';
import { SetChecks } from './setChecks';
import { SetOutlines } from './setOutlines';
import { filesAtOnce, Verifications, type Condition } from './verifications';

/** A folder in which backups are looked for. */
export interface BackupFolder {
  path: string;
  /** The workspace folder's name; of one that the user opened its own. */
  name: string;
  /** The user opened it, and may take it off the list. */
  opened: boolean;
}

/** A backup in a folder, with what a row of the view says of it. */
export type ListedBackup = FoundBackup & {
  /** When it was begun, or last written to: milliseconds since 1970. */
  time: number;
  /** As far as it was looked at. */
  condition: Condition;
  /** How many files were put into a set since. */
  added?: number;
  /** Of a `streamFolder`: what its files say. */
  stream?: SourceStream;
};

/** A backup that was looked into. */
export interface OpenedBackup {
  source: BackupSource;
  /** By the stream's archive, or its folder where it has none. */
  conditions: ReadonlyMap<string, Condition>;
  /** What is wrong with it beyond single streams, if anything. */
  whole?: string;
  /** Of a set: what became of its files. */
  changes?: SetChanges;
}

/** The backups in the workspace and in folders that the user opened. Watches the disk; nothing here blocks. */
export class BackupSets implements Disposable {
  private readonly emitter = new EventEmitter<void>();
  /** The folders, or something in them, may be different now. */
  readonly onDidChange: Event<void> = this.emitter.event;
  private readonly shows = new EventEmitter<string>();
  /** Somebody wants to see what is at this path. */
  readonly onDidAskToShow: Event<string> = this.shows.event;
  readonly verifications = new Verifications();
  private readonly summaries = new KnownSummaries();
  private readonly outlines = new SetOutlines(this.summaries);
  readonly catalog = new CatalogReader(this.summaries);
  private readonly owned = new Disposables();
  private readonly watch = this.owned.add(new FolderWatch());
  private readonly checks = this.owned.add(new SetChecks(this.watch));
  private readonly conditions = new Conditions(this.verifications, this.checks, this.catalog);
  /** What showed when a backup was looked into. It is said until it is looked into again, also of a row that is closed. */
  private readonly troubles = new Map<string, string>();
  /** Those of them that may be mended now. */
  private readonly doubted = new Set<string>();
  private readonly secondLooks = new OneAtATime();
  /** Of sound sets that were looked into, for as long as their files are found as they were. */
  private readonly contents = new WeakMap<SetChanges, BackupSource>();
  private lists = new Map<string, Promise<ListedBackup[]>>();

  constructor(
    private readonly settings: Settings,
    private readonly opened: OpenedFolders,
    requests: RefreshRequests,
  ) {
    const refresh = () => this.refresh();
    this.owned.add(
      this.watch.onDidChange((paths) => {
        this.checks.forget(paths);
        this.refresh();
        this.lookAgain(paths);
      }),
    );
    this.owned.add(
      this.checks.onDidChange(() => {
        this.refresh();
        this.lookAgain();
      }),
    );
    this.owned.add(opened.onDidChange(refresh));
    this.owned.add(
      requests.onDidRequest(({ context }) => {
        if (context !== undefined) return;
        this.checks.forget();
        this.refresh();
      }),
    );
    this.owned.add(workspace.onDidChangeWorkspaceFolders(refresh));
    this.owned.add(
      workspace.onDidChangeConfiguration((event) => event.affectsConfiguration('jetstream.backupFolder') && refresh()),
    );
  }

  /** Those of the workspace first. No folder is there twice. */
  folders(): BackupFolder[] {
    const folders = new Map<string, BackupFolder>();
    for (const { uri, name } of workspace.workspaceFolders ?? []) {
      if (uri.scheme !== 'file') continue;
      const path = resolve(uri.fsPath, this.settings.backupFolder(uri));
      if (!folders.has(path)) folders.set(path, { path, name, opened: false });
    }
    const setting = this.settings.backupFolder();
    if (folders.size === 0 && isAbsolute(setting)) {
      const path = resolve(setting);
      folders.set(path, { path, name: basename(path), opened: false });
    }
    for (const path of this.opened.paths) {
      if (!folders.has(path)) folders.set(path, { path, name: basename(path), opened: true });
    }
    return [...folders.values()];
  }

  /** The backups in one of {@link folders}: what is being written first, then configuration kept as files, then by age. */
  async list(folder: string): Promise<ListedBackup[]> {
    this.watch.watch(this.folders().map(({ path }) => path));
    const known = this.lists.get(folder);
    if (known !== undefined) return await known;
    const search = this.search(folder);
    this.lists.set(folder, search);
    return await search;
  }

  /**
   * Looks into a backup.
   *
   * @throws BackupError `notABackup`, `fileAccess`
   */
  async open(path: string): Promise<OpenedBackup> {
    const opened = await this.inspect(path);
    this.learn(opened.source.path, opened.whole ?? firstTrouble(opened.conditions));
    return opened;
  }

  /** The backups in all {@link folders}. */
  async listAll(): Promise<ListedBackup[]> {
    const lists = await Promise.all(this.folders().map(({ path }) => this.list(path)));
    return lists.flat();
  }

  /** Reads the catalog of a context from all {@link folders}, as they are on disk now. @throws BackupError `cancelled` */
  async readCatalog(context: string, signal?: AbortSignal): Promise<Catalog> {
    return await this.catalog.read(
      this.folders().map(({ path }) => path),
      context,
      { signal },
    );
  }

  /** Has a folder in the view from now on. @returns its path; part of a set stands for the set */
  async openFolder(path: string): Promise<string> {
    const whole = await inspectSource(path).then(
      (source) => source.path,
      () => resolve(path),
    );
    await this.keep(whole);
    return whole;
  }

  /** Has a folder in the view from now on, unless what it holds is there already. */
  async keep(path: string): Promise<void> {
    const folders = this.folders().map((folder) => folder.path);
    if (folders.includes(path)) return;
    const found = folders.some((folder) => path.startsWith(folder + sep)) ? await this.listAll() : [];
    if (!found.some((backup) => backup.path === path)) await this.opened.add(path);
  }

  /** Asks the view to show the row of a backup, or of a folder. */
  show(path: string): void {
    this.shows.fire(path);
  }

  async closeFolder(path: string): Promise<void> {
    await this.opened.remove(path);
  }

  /** A folder that the user opened has another name. */
  async renameFolder(from: string, to: string): Promise<void> {
    if (this.opened.paths.includes(from)) await this.opened.replace(from, to);
  }

  /** Reads the disk again. */
  refresh(): void {
    this.lists = new Map();
    this.conditions.forget();
    this.watch.forgetVisits();
    this.checks.keepOnly(this.folders().map(({ path }) => path));
    this.emitter.fire();
  }

  dispose(): void {
    this.doubted.clear();
    this.owned.dispose();
    this.emitter.dispose();
    this.shows.dispose();
  }

  private async inspect(path: string): Promise<OpenedBackup> {
    const { source, changes } = await this.contentOf(path);
    if (changes === undefined && !source.isOutline) for (const { folder } of source.streams) this.watch.visit(folder);
    const conditions = new Map(
      await inParallel(source.streams, filesAtOnce, async (stream) => {
        return [placeOf(stream), await this.conditions.ofStream(source, stream)] as const;
      }),
    );
    const whole = await this.conditions.outside(source);
    return { source, conditions, ...(whole === undefined ? {} : { whole }), ...(changes && { changes }) };
  }

  /**
   * A set of thousands of streams takes seconds to read, and every new row of the view would wait for that. So it is read once,
   * and again when its checks have found that a file was written to.
   */
  private async contentOf(path: string): Promise<Pick<OpenedBackup, 'source' | 'changes'>> {
    const last = this.checks.of(path);
    const outline = await this.outlines.find(path);
    if (outline !== undefined) return { source: outline, ...(last && { changes: last }) };
    const known = last && this.contents.get(last);
    if (last !== undefined && known !== undefined) return { source: known, changes: last };
    // Before it is read, so that the next look finds what is written meanwhile. Why there can be none the reading tells.
    const looked = this.checks.follows(path) ? await this.checks.look(path).catch(() => undefined) : undefined;
    const source = await inspectSource(path);
    if (source.kind !== 'set' || source.manifest === undefined) return { source };
    // What is wrong may pass without a file being written to.
    const isSound = source.streams.every(({ problem }) => problem === undefined);
    if (looked !== undefined && isSound) this.contents.set(looked, source);
    return { source, changes: looked ?? (await this.checks.look(source.path)) };
  }

  private async search(folder: string): Promise<ListedBackup[]> {
    const listed: ListedBackup[] = [];
    const options = {
      visit: (path: string) => void this.watch.visit(path),
      visitLink: (path: string) => this.watch.visitLink(path),
      summaries: this.summaries,
    };
    for await (const found of findBackups(folder, options)) listed.push(await this.listedOf(found));
    listed.sort((a, b) => rankOf(a) - rankOf(b) || b.time - a.time);
    this.checks.follow(
      folder,
      listed.flatMap(({ kind, path }) => (kind === 'set' ? path : [])),
    );
    return listed;
  }

  private async listedOf(found: FoundBackup): Promise<ListedBackup> {
    const { path, kind } = found;
    const time = kind === 'set' ? Date.parse(found.summary.started) : await lastWritten(path);
    if (kind !== 'streamFolder') {
      const added = this.checks.of(path)?.added.length ?? 0;
      return { ...found, time, condition: await this.conditionOfWhole(found), ...(added > 0 ? { added } : {}) };
    }
    const { source, conditions } = await this.inspect(path);
    const stream = source.streams[0];
    const condition = (stream && conditions.get(placeOf(stream))) ?? (await this.conditions.ofWhole(found));
    return { ...found, time, condition, ...(stream === undefined ? {} : { stream }) };
  }

  private async conditionOfWhole(found: FoundBackup): Promise<Condition> {
    const trouble = this.troubles.get(found.path);
    if (trouble !== undefined && found.kind !== 'damaged') return { state: 'damaged', reason: trouble };
    return await this.conditions.ofWhole(found);
  }

  /** What shows only when a set is looked into is then said of the set too. */
  private learn(path: string, trouble: string | undefined): void {
    if (this.troubles.get(path) === trouble) return;
    if (trouble === undefined) this.troubles.delete(path);
    else this.troubles.set(path, trouble);
    this.refresh();
  }

  /** Into the backups that had trouble. @param paths where something changed; without any perhaps everywhere */
  private lookAgain(paths?: readonly string[]): void {
    for (const backup of this.troubles.keys()) {
      if (paths === undefined || mayConcern(paths, backup)) this.doubted.add(backup);
    }
    void this.secondLooks.run(async () => {
      for (const backup of this.doubted) {
        this.doubted.delete(backup);
        // Of one that is gone, or cannot be read at all, the listing tells.
        await this.open(backup).catch(() => this.learn(backup, undefined));
      }
    });
  }
}

/** What has no age of its own stands above what has one. */
function rankOf({ kind }: FoundBackup): number {
  return { partial: 0, configurationFolder: 1, undoFolder: 2 }[kind as string] ?? 3;
}

function firstTrouble(conditions: ReadonlyMap<string, Condition>): string | undefined {
  return [...conditions.values()].find(({ state }) => state === 'damaged')?.reason;
}

async function lastWritten(path: string): Promise<number> {
  return await stat(path).then(
    ({ mtimeMs }) => mtimeMs,
    () => 0,
  );
}
