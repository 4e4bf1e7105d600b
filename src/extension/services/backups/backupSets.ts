import { stat } from 'node:fs/promises';
import { basename, dirname, isAbsolute, resolve } from 'node:path';
import { EventEmitter, workspace, type Disposable, type Event } from 'vscode';
import {
  CatalogReader,
  contextFolderName,
  inspectSource,
  listStreamFiles,
  type AssessedBackup,
  type BackupError,
  type BackupSource,
  type Catalog,
  type KnownBackups,
  type RepairRequest,
  type SetChanges,
  type StreamFile,
} from '../../../engine';
import { asOfTimeOf, CoalescingRunner, inParallel, isWithin, traitsOf } from '../../../engine/helpers';
import { Disposables } from '../disposables';
import { FolderWatch } from '../folderWatch';
import { mayAffectPath } from '../mayAffectPath';
import type { OpenedFolders } from './openedFolders';
import type { RefreshRequests } from '../refreshRequests';
import { createRemoteFolderError, type Settings } from '../settings';
import { findLocationSettingProblem } from '../storage/locationSetting';
import { BackupConditions, streamLocationOf } from './conditions';
import { ExportedFiles } from './exportedFiles';
import {
  compareListedBackups,
  firstProblemOf,
  isSafetyBackup,
  type BackupFolder,
  type ListedBackup,
  type BackupContents,
  type UnreadLocation,
  describeUnreadLocation,
} from './listedBackup';
import { RemoteBackups, RemoteCatalogs } from './remoteBackups';
import { SetChecks } from './setChecks';
import { SetOutlines } from './setOutlines';
import { VerificationResultCache } from './verifications';

/**
 * Lists the backups in the workspace and in the folders that the user opened, and watches them for changes. All disk
 * access is asynchronous. Remote locations are read only for the callers that request them.
 */
export class BackupSets implements Disposable {
  private readonly emitter = new EventEmitter<void>();
  /** Fires when the folders or their contents may have changed. */
  readonly onDidChange: Event<void> = this.emitter.event;
  private readonly hiddenSets = new Set<string>();
  private readonly revealEmitter = new EventEmitter<string>();
  /** Fires with a path that the view should reveal. */
  readonly onDidRequestReveal: Event<string> = this.revealEmitter.event;
  readonly verifications = new VerificationResultCache();
  readonly catalog = new CatalogReader();
  private readonly reader = this.catalog.sets;
  private readonly outlines = new SetOutlines(this.reader);
  private readonly owned = new Disposables();
  readonly remote = this.owned.add(
    new RemoteBackups({
      search: (url, signal) => this.search(url, signal),
      withKnownProblem: (backup) => this.withKnownProblem(backup),
      onReload: () => {
        this.reader.forgetChecks((set) => traitsOf(set).isMetered);
        this.reader.forgetRecords();
        this.emitter.fire();
      },
      onLateResult: () => this.emitter.fire(),
    }),
  );
  private readonly remoteCatalogs = new RemoteCatalogs(this.remote, this.catalog, () => this.emitter.fire());
  private readonly watch = this.owned.add(new FolderWatch());
  private readonly checks = this.owned.add(new SetChecks(this.reader, this.watch));
  private readonly conditions = new BackupConditions(this.verifications, this.reader);
  /**
   * Problems found by inspecting a backup, by path. A problem is shown until the next inspection, even on a collapsed
   * row.
   */
  private readonly problemsByPath = new Map<string, string>();
  /** Paths of backups that had a problem and must be inspected again, because the problem may have been fixed. */
  private readonly pendingRechecks = new Set<string>();
  private readonly exportedFiles = new ExportedFiles();
  private readonly recheckRunner = new CoalescingRunner();
  /** Cached contents of intact sets that were inspected. An entry is valid while the set's files are unchanged. */
  private readonly contents = new WeakMap<SetChanges, BackupSource>();
  /** Addresses of the locations that the user opened as of an earlier time. They count for no status or recovery. */
  readonly earlierLocations = new Set<string>();
  private listingsByFolder = new Map<string, Promise<ListedBackup[]>>();

  constructor(
    private readonly settings: Settings,
    private readonly openedFolders: OpenedFolders,
    requests: RefreshRequests,
  ) {
    const refresh = () => this.refresh();
    this.owned.add(
      this.watch.onDidChange((paths) => {
        this.checks.markChanged(paths);
        this.refresh();
        this.recheckProblems(paths);
      }),
    );
    this.owned.add(
      this.checks.onDidChange(() => {
        this.refresh();
        this.recheckProblems();
      }),
    );
    this.owned.add(openedFolders.onDidChange(refresh));
    this.owned.add(
      requests.onDidRequest(({ context, stream }) => {
        if (stream === undefined) this.remote.reload();
        if (context !== undefined) return;
        this.checks.markChanged();
        this.refresh();
      }),
    );
    this.owned.add(workspace.onDidChangeWorkspaceFolders(refresh));
    this.owned.add(
      workspace.onDidChangeConfiguration((event) => {
        if (event.affectsConfiguration('jetstream.backupFolder')) refresh();
        else if (event.affectsConfiguration('jetstream.showBackupFiles')) this.emitter.fire();
      }),
    );
  }

  /** Returns the local backup folders without duplicates, those of the workspace first. */
  folders(): BackupFolder[] {
    const folders = new Map<string, BackupFolder>();
    for (const { uri, name } of workspace.workspaceFolders ?? []) {
      if (uri.scheme !== 'file' || !traitsOf(this.settings.backupFolder(uri)).isOnDisk) continue;
      const path = resolve(uri.fsPath, this.settings.backupFolder(uri));
      if (!folders.has(path)) folders.set(path, { path, name, opened: false });
    }
    const setting = this.settings.backupFolder();
    if (folders.size === 0 && isAbsolute(setting)) {
      const path = resolve(setting);
      folders.set(path, { path, name: basename(path), opened: false });
    }
    for (const path of this.openedFolders.paths) {
      if (!folders.has(path)) folders.set(path, { path, name: basename(path), opened: true });
    }
    return [...folders.values()];
  }

  /** Returns the errors of the settings that keep a folder or a remote location out of the view. */
  findSettingProblems(): BackupError[] {
    const roots = workspace.workspaceFolders?.map(({ uri }) => uri) ?? [undefined];
    const isFolderRemote = roots.some((root) => !traitsOf(this.settings.backupFolder(root)).isOnDisk);
    return [...(isFolderRemote ? [createRemoteFolderError()] : []), findLocationSettingProblem() ?? []].flat();
  }

  /**
   * Lists the backups in one of the {@link folders}: partial backups first, then configuration folders, then the rest
   * from newest to oldest, then saved overwritten values.
   */
  async list(folder: string): Promise<ListedBackup[]> {
    this.watch.watch(this.folders().map(({ path }) => path));
    const cached = this.listingsByFolder.get(folder);
    if (cached !== undefined) return await cached;
    const search = this.search(folder).then((listed) => {
      this.checks.trackSets(
        folder,
        listed.flatMap(({ kind, path }) => (kind === 'set' ? path : [])),
      );
      return listed.filter(({ path }) => !this.hiddenSets.has(path)).map((backup) => this.withKnownProblem(backup));
    });
    this.listingsByFolder.set(folder, search);
    return await search;
  }

  /**
   * Inspects a backup.
   *
   * @throws BackupError `notABackup` or `fileAccess`.
   */
  async open(path: string): Promise<BackupContents> {
    return await this.remote.remember(path, [], async () => {
      const contents = await this.inspect(path);
      this.recordProblem(contents.source.path, firstProblemOf(contents));
      return contents;
    });
  }

  /** Returns whether the manifest of a set lists encrypted archives. Returns false if it cannot be read. */
  async isEncrypted(set: string): Promise<boolean> {
    return (await this.reader.summaryOf(set).catch(() => undefined))?.encryption !== undefined;
  }

  /** Returns whether the view lists the intact files of each stream. */
  get showsFiles(): boolean {
    return this.settings.showBackupFiles();
  }

  /** Lists the files of a stream in a backup that {@link open} returned. */
  async listFiles(source: BackupSource, stream: string, folder?: string): Promise<StreamFile[]> {
    return await this.remote.remember(source.path, [stream, folder], () => listStreamFiles(source, stream, folder));
  }

  /** Lists the backups in all {@link folders}, without saved overwritten values. */
  async listAll(): Promise<ListedBackup[]> {
    const lists = await Promise.all(this.folders().map(({ path }) => this.list(path)));
    return lists.flat().filter(({ isOverwrittenValues }) => !isOverwrittenValues);
  }

  /** Returns the paths of a context's sets in all {@link folders}, from newest to oldest and without safety backups. */
  async listRegularSets(context: string): Promise<string[]> {
    return (await this.listAll())
      .filter((backup) => backup.kind === 'set' && backup.summary.context === context && !isSafetyBackup(backup))
      .sort(compareListedBackups)
      .map(({ path }) => path);
  }

  /** Lists the backups in all {@link folders} and remote locations, in the order of {@link list}. */
  async listEverywhere(): Promise<{ backups: ListedBackup[]; unread: UnreadLocation[] }> {
    const [local, { backups, unread }] = await Promise.all([this.listAll(), this.remote.listAll()]);
    return { backups: backups.length === 0 ? local : [...local, ...backups].sort(compareListedBackups), unread };
  }

  /**
   * Reads the catalog of a context from all {@link folders}, as they are on disk now, and from the remote locations, as
   * they were last listed.
   *
   * @param localSets Directories of the context's local sets, if the caller has listed them.
   * @throws BackupError `cancelled`
   */
  async readCatalog(
    context: string,
    signal?: AbortSignal,
    localSets?: readonly string[],
  ): Promise<{ catalog: Catalog; unread: UnreadLocation[] }> {
    const folders = this.folders().map(({ path }) => path);
    const local = await (localSets === undefined
      ? this.catalog.read(folders, context, { signal })
      : this.catalog.readSets(localSets, context, { signal }));
    return await this.remoteCatalogs.extend(local);
  }

  /** Reads the current backups of a context, together with the sets and locations that cannot be read. */
  async readForRestore(context: string): ReturnType<RepairRequest['readBackups']> {
    this.remote.reload();
    const { catalog, unread } = await this.readCatalog(context);
    return {
      catalog,
      unreadableSets: await this.listUnreadableSets(context),
      doubts: unread.map(describeUnreadLocation),
    };
  }

  /** Returns the sets in a context's folders that its catalog omits, because their manifests cannot be read. */
  async listUnreadableSets(context: string): Promise<{ directory: string; problem: string }[]> {
    const { backups } = await this.listEverywhere();
    return backups
      .filter(({ kind, path }) => kind === 'damaged' && basename(dirname(path)) === contextFolderName(context))
      .map(({ path, condition }) => ({ directory: path, problem: condition.reason ?? '' }));
  }

  /** Returns the backups of a context in the form in which the engine searches them. */
  knownBackupsOf(context: string): KnownBackups {
    const readCatalog = async (signal: AbortSignal) => (await this.readCatalog(context, signal)).catalog;
    return { readCatalog, manifests: this.catalog.manifests };
  }

  /**
   * Adds a folder to the view permanently, or a location as of a time until the window is closed. A path inside a set adds
   * the set.
   *
   * @returns The path that was added.
   */
  async openFolder(path: string): Promise<string> {
    if (asOfTimeOf(path) !== undefined) {
      this.earlierLocations.add(path);
      this.emitter.fire();
    }
    if (!traitsOf(path).isOnDisk) return path;
    const whole = await inspectSource(path).then(
      (source) => source.packedFile ?? source.path,
      () => resolve(path),
    );
    await this.keep(whole);
    return whole;
  }

  /** Adds a folder to the view permanently, unless the view already shows it. */
  async keep(path: string): Promise<void> {
    const folders = this.folders().map((folder) => folder.path);
    if (folders.includes(path) || !traitsOf(path).isOnDisk) return;
    const found = folders.some((folder) => isWithin(path, folder)) ? await this.listAll() : [];
    if (!found.some((backup) => backup.path === path)) await this.openedFolders.add(path);
  }

  /** Omits the temporary set of a running copy from the listings, or lists it again. */
  setHidden(path: string, isHidden: boolean): void {
    if (isHidden) this.hiddenSets.add(path);
    else this.hiddenSets.delete(path);
    this.refresh();
  }

  /** Asks the view to reveal the row of a backup or folder. */
  show(path: string): void {
    this.revealEmitter.fire(path);
  }

  async closeFolder(path: string): Promise<void> {
    if (this.earlierLocations.delete(path)) this.emitter.fire();
    else await this.openedFolders.remove(path);
  }

  /** Updates the path of a folder that the user opened, after it was renamed. */
  async renameFolder(from: string, to: string): Promise<void> {
    if (this.openedFolders.paths.includes(from)) await this.openedFolders.replace(from, to);
  }

  /**
   * Reloads the backups from disk.
   *
   * @param changed Paths that an operation changed. If one is remote, the remote locations are read again too.
   */
  refresh(changed: readonly string[] = []): void {
    if (changed.some((path) => traitsOf(path).isMetered)) this.remote.reload();
    this.listingsByFolder = new Map();
    this.reader.forgetRecords();
    this.watch.closeDirectWatchers();
    this.checks.keepOnly(this.folders().map(({ path }) => path));
    this.emitter.fire();
  }

  dispose(): void {
    this.pendingRechecks.clear();
    this.owned.dispose();
    this.emitter.dispose();
    this.revealEmitter.dispose();
  }

  private async inspect(path: string): Promise<BackupContents> {
    const { isOnDisk } = traitsOf(path);
    const { source, changes } = await (isOnDisk ? this.readWatchedContents(path) : this.readContents(path));
    if (isOnDisk && changes === undefined && !source.isOutline)
      for (const { folder } of source.streams) this.watch.visit(folder);
    return { source, ...(await this.conditions.readContentConditions(source)), ...(changes && { changes }) };
  }

  /** Returns the contents of a backup, from the manifest alone for a large set, and checks the files of a set. */
  private async readContents(path: string): Promise<Pick<BackupContents, 'source' | 'changes'>> {
    const source = (await this.outlines.find(path)) ?? (await inspectSource(path));
    const isSet = source.kind === 'set' && source.manifest !== undefined;
    return { source, ...(isSet && { changes: await this.reader.check(source.path) }) };
  }

  /**
   * Reads a local backup like {@link readContents}. The contents of an intact set are cached until a check finds a modified
   * file, because reading thousands of streams takes seconds.
   */
  private async readWatchedContents(path: string): Promise<Pick<BackupContents, 'source' | 'changes'>> {
    const last = this.checks.of(path);
    const outline = await this.outlines.find(path);
    if (outline !== undefined) return { source: outline, ...(last && { changes: last }) };
    const cached = last && this.contents.get(last);
    if (last !== undefined && cached !== undefined) return { source: cached, changes: last };
    // Check the files before reading the set, so that the next check detects concurrent writes. If the check fails, the
    // read below reports why.
    const checked = this.checks.isTracked(path) ? await this.checks.check(path).catch(() => undefined) : undefined;
    const source = await inspectSource(path);
    if (source.kind !== 'set' || source.manifest === undefined) return { source };
    // Do not cache a set that has problems, because a problem can disappear without any file being modified.
    const isIntact = source.streams.every(({ problem }) => problem === undefined);
    if (checked !== undefined && isIntact) this.contents.set(checked, source);
    return { source, changes: checked ?? (await this.checks.check(source.path)) };
  }

  private async search(folder: string, signal?: AbortSignal): Promise<ListedBackup[]> {
    const found = await this.reader.list(folder, {
      visit: (path) => void this.watch.visit(path),
      visitLink: (path) => this.watch.visitLink(path),
      ...(signal && { signal }),
    });
    return (await inParallel(found, 1, (each) => this.toListedBackup(each))).sort(compareListedBackups);
  }

  private async toListedBackup(found: AssessedBackup): Promise<ListedBackup> {
    const { path, kind } = found;
    const condition = await this.conditions.readOverallCondition(found);
    if (kind === 'set') {
      const added = this.reader.changesOf(path)?.added.length ?? 0;
      return { ...found, time: Date.parse(found.summary.started), condition, ...(added > 0 ? { added } : {}) };
    }
    if (!traitsOf(path).isOnDisk) return { ...found, time: 0, condition };
    const listed = { ...found, time: await readModifiedTime(path), condition };
    if (kind === 'configurationFolder' && basename(path) === 'config')
      return { ...listed, otherConfigurations: await this.exportedFiles.listOthers(path) };
    if (kind !== 'streamFolder') return listed;
    const { source, conditions } = await this.inspect(path);
    const [stream] = source.streams;
    if (stream === undefined) return listed;
    const overwritten = stream.isOverwrittenValues && ({ isOverwrittenValues: true } as const);
    return { ...listed, condition: conditions.get(streamLocationOf(stream)) ?? condition, stream, ...overwritten };
  }

  private withKnownProblem(backup: ListedBackup): ListedBackup {
    const reason = this.problemsByPath.get(backup.path);
    // A listing has inspected a stream folder that has `stream`, so its condition is current.
    const isCurrent = reason === undefined || backup.kind === 'damaged' || backup.stream !== undefined;
    return isCurrent ? backup : { ...backup, condition: { state: 'damaged', reason } };
  }

  /** Records or clears a problem found by inspecting a backup, so that the backup's own row shows the problem too. */
  private recordProblem(path: string, problemText: string | undefined): void {
    if (this.problemsByPath.get(path) === problemText) return;
    if (problemText === undefined) this.problemsByPath.delete(path);
    else this.problemsByPath.set(path, problemText);
    this.refresh();
  }

  /**
   * Inspects backups with a recorded problem again, in case the problem has been fixed.
   *
   * @param paths Paths that changed. If omitted, any backup may have changed.
   */
  private recheckProblems(paths?: readonly string[]): void {
    for (const backup of this.problemsByPath.keys()) {
      if (traitsOf(backup).isMetered) continue;
      if (paths === undefined || mayAffectPath(paths, backup)) this.pendingRechecks.add(backup);
    }
    void this.recheckRunner.run(async () => {
      for (const backup of this.pendingRechecks) {
        this.pendingRechecks.delete(backup);
        // The folder listing reports a backup that is missing or unreadable.
        await this.open(backup).catch(() => this.recordProblem(backup, undefined));
      }
    });
  }
}

async function readModifiedTime(path: string): Promise<number> {
  return await stat(path).then(
    ({ mtimeMs }) => mtimeMs,
    () => 0,
  );
}
