import { EventEmitter, type Disposable, type Event } from 'vscode';
import {
  contextPrograms,
  messageOf,
  resolveContext,
  stringifyJson,
  type ConnectionSettings,
  type ContextEntry,
  type ContextFile,
  type ContextStore,
} from '../../../engine';
import { t } from '../../ui/l10n';
import type { Log } from '../../ui/log';
import { completeStep } from '../../ui/walkthrough';
import type { ContextGuard } from './contextGuard';
import type { ContextSecrets } from './secrets';
import { Disposables } from '../disposables';
import { FolderWatch } from '../folderWatch';
import { mayConcern } from '../isWithin';
import type { ProgramConsent } from './programConsent';

/** All contexts as they were read last, and which is selected. */
export interface ContextList {
  entries: readonly ContextEntry[];
  selected?: string;
}

/** Which contexts are new, different or gone; with none of them only the selection changed. */
export interface ContextsChange {
  names: ReadonlySet<string>;
  /** Those of them that are gone. */
  gone: readonly string[];
}

/**
 * The contexts on disk, kept up to date by watching their folder, which the `nats` command line changes too. Nothing is
 * read before the first call.
 */
export class Contexts implements Disposable {
  private readonly owned = new Disposables();
  private readonly changes = this.owned.add(new EventEmitter<ContextsChange>());
  readonly onDidChange: Event<ContextsChange> = this.changes.event;
  private known: ContextList | undefined;
  private readonly watch = this.owned.add(new FolderWatch());
  private isDisposed = false;
  private reading: Promise<ContextList> | undefined;

  constructor(
    readonly store: ContextStore,
    readonly secrets: ContextSecrets,
    readonly consent: ProgramConsent,
    private readonly guard: ContextGuard,
    log: Log,
  ) {
    this.owned.add(
      secrets.onDidChangeElsewhere((path) => {
        const changed = this.known?.entries.find((entry) => entry.path === path);
        if (changed !== undefined) this.announce(changed.name);
      }),
    );
    this.owned.add(
      this.watch.onDidChange((paths) => {
        if (!mayConcern(paths, store.root)) return;
        this.reload().catch((error: unknown) => log.warn(t('Reading the contexts: {0}', messageOf(error))));
      }),
    );
  }

  /** The contexts as they were read last; reads them if they never were. @throws BackupError `fileAccess` */
  list(): Promise<ContextList> {
    if (this.known !== undefined) return Promise.resolve(this.known);
    return this.reload();
  }

  /** Reads the contexts again and tells what changed. @throws BackupError `fileAccess` */
  async reload(): Promise<ContextList> {
    // A reading that has begun may miss what was written since; the next one begins when it has ended.
    await this.reading?.catch(() => undefined);
    this.reading ??= this.read().finally(() => (this.reading = undefined));
    return this.reading;
  }

  /** Tells that something about a context changed that its file does not show. */
  announce(name: string): void {
    this.changes.fire({ names: new Set([name]), gone: [] });
  }

  /**
   * Everything that a connection needs. The file is read anew, so that it counts as it is now.
   *
   * @throws BackupError `contextNotFound`, `invalidContext`, `notSupported` (with `option` "allowPrograms" where the user
   * has not allowed the programs that it names)
   */
  async settingsOf(name: string, signal?: AbortSignal): Promise<ConnectionSettings> {
    const path = this.store.path(name);
    const file = await this.completeFile(name);
    const programs = contextPrograms(file);
    const allowPrograms = programs.length > 0 && this.consent.isAllowed(path, programs);
    const settings = await resolveContext(name, file, { allowPrograms, ...(signal === undefined ? {} : { signal }) });
    return this.guard.protectionOf(name) === 'readOnly' ? { ...settings, readOnly: true } : settings;
  }

  /**
   * Whether it may be connected to without a person's asking: it is not protected, and runs no programs of others, which may ask
   * the user something. One that cannot be read may: connecting tells why it fails.
   */
  async mayConnectUnasked(name: string): Promise<boolean> {
    if (!this.guard.mayConnectUnasked(name)) return false;
    const programs = await this.completeFile(name).then(contextPrograms, () => []);
    return programs.length === 0;
  }

  /** The command lines that connecting may run and that the user has not allowed yet. @throws BackupError as above */
  async programsToAllow(name: string): Promise<string[]> {
    const programs = contextPrograms(await this.completeFile(name));
    return this.consent.isAllowed(this.store.path(name), programs) ? [] : programs;
  }

  dispose(): void {
    this.isDisposed = true;
    this.owned.dispose();
  }

  private async completeFile(name: string): Promise<ContextFile> {
    return this.secrets.complete(name, this.store.path(name), await this.store.read(name));
  }

  private async read(): Promise<ContextList> {
    this.renewWatch();
    const before = this.known;
    // Where reading fails, what was known before is not true any more.
    this.known = undefined;
    const [entries, selected] = await Promise.all([this.store.list(), this.store.selected()]);
    this.known = { entries, ...(selected === undefined ? {} : { selected }) };
    if (entries.some(({ file }) => file !== undefined)) completeStep('context');
    const names = differing(before?.entries ?? [], entries);
    if (before !== undefined && (names.size > 0 || before.selected !== selected)) {
      const present = new Set(entries.map((entry) => entry.name));
      this.changes.fire({ names, gone: [...names].filter((name) => !present.has(name)) });
    }
    return this.known;
  }

  /** VS Code starts its watchers asynchronously. The visits catch changes that happen right after the read. */
  private renewWatch(): void {
    if (this.isDisposed) return;
    this.watch.watch([this.store.root]);
    this.watch.forgetVisits();
    this.watch.visitWithParents(this.store.folder);
  }
}

function differing(before: readonly ContextEntry[], after: readonly ContextEntry[]): Set<string> {
  const old = new Map(before.map((entry) => [entry.name, contentOf(entry)]));
  const names = new Set<string>();
  for (const entry of after) {
    if (old.get(entry.name) !== contentOf(entry)) names.add(entry.name);
    old.delete(entry.name);
  }
  for (const gone of old.keys()) names.add(gone);
  return names;
}

function contentOf({ file, error }: ContextEntry): string {
  return file === undefined ? error.message : stringifyJson(file);
}
