import { commands, EventEmitter, type Disposable, type Event } from 'vscode';
import {
  listCredentialCommands,
  messageOf,
  resolveContext,
  type ConnectionSettings,
  type ContextEntry,
  type ContextFile,
  type ContextStore,
} from '../../../engine';
import { stringifyJson } from '../../../engine/helpers';
import { contextKeys } from '../../ids';
import { t } from '../../ui/l10n';
import type { Log } from '../../ui/log';
import { completeWalkthroughStep } from '../../ui/walkthrough';
import { mayAffectPath } from '../mayAffectPath';
import type { ContextGuard } from './contextGuard';
import type { ContextSecrets } from './secrets';
import { Disposables } from '../disposables';
import { FolderWatch } from '../folderWatch';
import type { ProgramConsent } from './programConsent';

/** All contexts as last read, and the name of the selected one. */
interface ContextList {
  entries: readonly ContextEntry[];
  selected?: string;
}

/** The contexts that were added, changed or removed. If there are none, only the selection changed. */
export interface ContextsChange {
  names: ReadonlySet<string>;
  /** The subset of `names` that was removed. */
  removed: readonly string[];
}

/**
 * The contexts on disk. They are kept up to date by watching their folder, which the NATS CLI also modifies. Nothing is
 * read before the first call.
 */
export class Contexts implements Disposable {
  private readonly owned = new Disposables();
  private readonly changes = this.owned.add(new EventEmitter<ContextsChange>());
  readonly onDidChange: Event<ContextsChange> = this.changes.event;
  private readonly reveals = this.owned.add(new EventEmitter<string>());
  readonly onDidRequestReveal: Event<string> = this.reveals.event;
  private cachedList: ContextList | undefined;
  private readonly watch = this.owned.add(new FolderWatch());
  private isDisposed = false;
  private pendingRead: Promise<ContextList> | undefined;

  constructor(
    readonly store: ContextStore,
    readonly secrets: ContextSecrets,
    readonly consent: ProgramConsent,
    readonly guard: ContextGuard,
    log: Log,
  ) {
    this.owned.add(
      secrets.onDidChangeElsewhere((path) => {
        const changed = this.cachedList?.entries.find((entry) => entry.path === path);
        if (changed !== undefined) this.notifyChanged(changed.name);
      }),
    );
    this.owned.add(
      this.watch.onDidChange((paths) => {
        if (!mayAffectPath(paths, store.root)) return;
        this.reload().catch((error: unknown) => log.warn(t('Could not read the contexts: {0}', messageOf(error))));
      }),
    );
  }

  /**
   * Returns the cached contexts, reading them on first use.
   *
   * @throws BackupError `fileAccess`
   */
  list(): Promise<ContextList> {
    if (this.cachedList !== undefined) return Promise.resolve(this.cachedList);
    return this.reload();
  }

  /**
   * Reads the contexts again and notifies listeners of changes.
   *
   * @throws BackupError `fileAccess`
   */
  async reload(): Promise<ContextList> {
    // A read in progress may miss recent writes, so wait for it to finish and then start another.
    await this.pendingRead?.catch(() => undefined);
    this.pendingRead ??= this.read().finally(() => (this.pendingRead = undefined));
    return this.pendingRead;
  }

  /** Expands the row of a context in the Contexts view. */
  reveal(name: string): void {
    this.reveals.fire(name);
  }

  /** Notifies listeners of a change to a context that is not reflected in its file. */
  notifyChanged(name: string): void {
    this.changes.fire({ names: new Set([name]), removed: [] });
  }

  /**
   * Returns the connection settings of a context. The file is read again, so that its current contents apply.
   *
   * @throws BackupError `contextNotFound`, `invalidContext` or `notSupported`. `option` is "allowPrograms" if the user
   * has not allowed the context's credential programs.
   */
  async settingsOf(name: string, signal?: AbortSignal): Promise<ConnectionSettings> {
    const path = this.store.path(name);
    const file = await this.readFileWithSecrets(name);
    const programs = listCredentialCommands(file);
    const allowPrograms = programs.length > 0 && this.consent.isAllowed(path, programs);
    const settings = await resolveContext(name, file, { allowPrograms, ...(signal === undefined ? {} : { signal }) });
    return this.guard.protectionOf(name) === 'readOnly' ? { ...settings, readOnly: true } : settings;
  }

  /**
   * Returns whether a context may be connected without the user requesting it. The context must not be protected and
   * must not run external programs, which might prompt the user. An unreadable context qualifies, so that connecting
   * reports the error.
   */
  async canAutoConnect(name: string): Promise<boolean> {
    if (!this.guard.canAutoConnect(name)) return false;
    const programs = await this.readFileWithSecrets(name).then(listCredentialCommands, () => []);
    return programs.length === 0;
  }

  /**
   * Returns the command lines that connecting may run, unless the user has already allowed all of them.
   *
   * @throws BackupError `contextNotFound` or `invalidContext`.
   */
  async programsToAllow(name: string): Promise<string[]> {
    const programs = listCredentialCommands(await this.readFileWithSecrets(name));
    return this.consent.isAllowed(this.store.path(name), programs) ? [] : programs;
  }

  dispose(): void {
    this.isDisposed = true;
    this.owned.dispose();
  }

  private async readFileWithSecrets(name: string): Promise<ContextFile> {
    return this.secrets.fillInSecrets(name, this.store.path(name), await this.store.read(name));
  }

  private async read(): Promise<ContextList> {
    this.refreshWatch();
    const before = this.cachedList;
    // Clear the cache first, because it is no longer valid if the read fails.
    this.cachedList = undefined;
    const [entries, selected] = await Promise.all([this.store.list(), this.store.readSelectedName()]);
    this.cachedList = { entries, ...(selected === undefined ? {} : { selected }) };
    const hasContexts = entries.some(({ file }) => file !== undefined);
    void commands.executeCommand('setContext', contextKeys.hasContexts, hasContexts);
    if (hasContexts) completeWalkthroughStep('context');
    const names = findChangedNames(before?.entries ?? [], entries);
    if (before !== undefined && (names.size > 0 || before.selected !== selected)) {
      const present = new Set(entries.map((entry) => entry.name));
      this.changes.fire({ names, removed: [...names].filter((name) => !present.has(name)) });
    }
    return this.cachedList;
  }

  /**
   * Restarts watching the context folder. VS Code starts its watchers asynchronously, so on Linux the folder and its
   * parents are also watched directly, to catch changes made right after the read.
   */
  private refreshWatch(): void {
    if (this.isDisposed) return;
    this.watch.watch([this.store.root]);
    this.watch.closeDirectWatchers();
    this.watch.visitWithParents(this.store.folder);
  }
}

function findChangedNames(before: readonly ContextEntry[], after: readonly ContextEntry[]): Set<string> {
  const old = new Map(before.map((entry) => [entry.name, contentOf(entry)]));
  const names = new Set<string>();
  for (const entry of after) {
    if (old.get(entry.name) !== contentOf(entry)) names.add(entry.name);
    old.delete(entry.name);
  }
  for (const removedName of old.keys()) names.add(removedName);
  return names;
}

function contentOf({ file, error }: ContextEntry): string {
  return file === undefined ? error.message : stringifyJson(file);
}
