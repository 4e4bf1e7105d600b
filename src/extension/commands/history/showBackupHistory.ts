import { stat } from 'node:fs/promises';
import { basename, dirname } from 'node:path';
import { commands } from 'vscode';
import {
  BackupError,
  contextFolderName,
  HistoryReader,
  identifySource,
  isCancelled,
  toBackupError,
  type HistoryLocation,
  type HistoryRequest,
} from '../../../engine';
import { CoalescingRunner, dayMs, escapeInvisible, isWithin, parentOf, traitsOf } from '../../../engine/helpers';
import type { HistoryView } from '../../../webview/protocol/backupHistory';
import type { Services } from '../../createServices';
import { commandId } from '../../ids';
import type { BackupSets } from '../../services/backups/backupSets';
import type { ListedBackup } from '../../services/backups/listedBackup';
import { isDisposableContext, onDidChangeDisposableContexts } from '../../services/disposableContexts';
import { Disposables } from '../../services/disposables';
import type { ContextAccess } from '../../services/runs/contextAccess';
import { createCommandTarget } from '../../ui/commandTarget';
import { countOf, joinWithDots } from '../../ui/format';
import { t } from '../../ui/l10n';
import { withWaitingIndicator } from '../../ui/progress';
import { pickIfSeveral } from '../../ui/questions/ask';
import {
  describeEncryption,
  describeIntervalHours,
  formatDueTime,
  type ScheduleState,
} from '../../ui/texts/scheduleText';
import { openWebviewPanel, type WebviewHandle } from '../../ui/webviewPanel';
import type { RowCommand } from '../options/command';
import { getSingleContext, type Selection } from '../options/selection';
import { buildHistoryView, type Reading } from './buildHistoryView';
import { HistoryState } from './historyState';
import { parseHistoryMessage } from './parseHistoryMessage';
import { actions, findPointBackup, toCommandArguments } from './pointActions';

type HistoryServices = HistoryScreenServices & { access: ContextAccess };

/** Creates the command that opens the backup history of a context, or reveals it if it is open. */
export function createShowBackupHistoryCommand(services: HistoryServices): RowCommand {
  const screens = new Map<string, HistoryScreen>();
  return async (selection) => {
    const context = getSingleContext(selection) ?? (await chooseContext(services, selection));
    if (context === undefined) return;
    const screen = screens.get(context) ?? new HistoryScreen(context, services, () => screens.delete(context));
    screens.set(context, screen);
    screen.show();
  };
}

/** Returns the context of the selected backup or folder. Prompts only if there is more than one candidate. */
async function chooseContext(
  { backupSets, access }: HistoryServices,
  selection: Selection,
): Promise<string | undefined> {
  const path = selection.sources[0]?.source ?? selection.paths[0];
  // A location that cannot be read has no candidates, and the screen reports its error.
  const identified = path === undefined ? undefined : await identifySource(path).catch(() => undefined);
  if (identified?.set !== undefined) return identified.set.context;
  const { backups } = await withWaitingIndicator(t('Reading the backups'), backupSets.listEverywhere());
  const sets = backups.filter((each) => each.kind === 'set');
  const known = (await access.listKnownContexts()).toSorted((a, b) => Number(b.isSelected) - Number(a.isSelected));
  const all = [...new Set([...known.map(({ name }) => name), ...sets.map(({ summary }) => summary.context)])];
  const isSelected = (name: string) =>
    path !== undefined &&
    ([path, dirname(path)].some((folder) => basename(folder) === contextFolderName(name)) ||
      sets.some((set) => set.summary.context === name && isWithin(set.path, path)));
  const candidates = all.some(isSelected) ? all.filter(isSelected) : all;
  if (candidates.length === 0)
    throw new BackupError(
      'contextNotFound',
      t('There are no contexts or backups yet. Add a context, or open a backup folder.'),
    );
  const choices = candidates.map((name) => ({
    label: escapeInvisible(name),
    description: countOf(sets.filter(({ summary }) => summary.context === name).length, 'backup'),
    value: name,
  }));
  return await pickIfSeveral(t('Show Backup History'), t('Which context?'), choices);
}

type FoundLocations = Required<Pick<HistoryRequest, 'locations' | 'otherSets'>> & { errors: string[] };

type HistoryScreenServices = Pick<Services, 'backupSets' | 'settings' | 'losses' | 'schedules'>;

/** Interval between renderings that keep the displayed ages current. */
const ageIntervalMs = 60_000;

/** Shows the backup history of one context in a webview, and updates it while the tab is visible. */
class HistoryScreen {
  private readonly owned = new Disposables();
  private readonly state = new HistoryState();
  private readonly reads = new CoalescingRunner();
  private readonly reader: HistoryReader;
  private readonly panel: WebviewHandle;
  private reading: Reading = { phase: 'reading', time: Date.now(), errors: [] };
  /** Cancels the check of all sets, which can take minutes and must not delay a newer reading. */
  private check = new AbortController();
  private readonly closed = new AbortController();
  private isVisible = true;

  constructor(
    private readonly context: string,
    private readonly services: HistoryScreenServices,
    onClose: () => void,
  ) {
    const { backupSets: sets, schedules, losses } = services;
    this.reader = new HistoryReader(context, sets.catalog);
    this.panel = openWebviewPanel({
      page: 'backupHistory',
      title: t('History of {0}', context),
      buildView: () =>
        withNextBackup(buildHistoryView(context, this.state, this.reading, Date.now()), schedules.stateOf(context)),
      onMessage: (message) => this.handleMessage(message),
      onViewState: ({ visible }) => {
        if (visible === this.isVisible) return;
        this.isVisible = visible;
        this.update();
      },
      onClose: () => {
        this.closed.abort();
        this.check.abort();
        this.owned.dispose();
        onClose();
      },
    });
    const timer = setInterval(() => this.panel.render(), ageIntervalMs);
    this.owned.add({ dispose: () => clearInterval(timer) });
    this.owned.add(sets.onDidChange(() => this.update()));
    this.owned.add(onDidChangeDisposableContexts(() => this.update()));
    this.owned.add(schedules.onDidChange(() => this.panel.render()));
    this.owned.add(losses.onDidChange(() => this.showLoss()));
    this.showLoss();
  }

  /** Shows the tab, and reads all locations again, because another machine may have written to them. */
  show(): void {
    this.panel.reveal();
    this.services.backupSets.remote.reload();
    this.services.backupSets.refresh();
  }

  private handleMessage(received: unknown): void {
    const message = parseHistoryMessage(received);
    if (message === undefined) return;
    if (message.kind === 'refresh') this.show();
    else if (message.kind === 'restoreLost')
      void commands.executeCommand(commandId('restoreLostStreams'), createCommandTarget({ context: this.context }));
    else if (message.kind === 'action') {
      const point = this.state.find(message);
      const backup = point && findPointBackup(point);
      // The command shows its own errors.
      if (backup?.actions.includes(message.action))
        void commands.executeCommand(commandId(actions[message.action].command), ...toCommandArguments(backup));
    } else {
      this.state.apply(message);
      this.panel.render();
    }
  }

  private showLoss(): void {
    this.state.lost = [...this.services.losses.of(this.context).values()];
    this.panel.render();
  }

  private update(): void {
    this.check.abort();
    if (!this.isVisible) return;
    this.services.losses.refresh(this.context);
    void this.reads.run(() => this.read());
  }

  /** Shows what `status` reads first, and then the result of checking the files of all sets. Never throws. */
  private async read(): Promise<void> {
    if (this.closed.signal.aborted) return;
    this.check = new AbortController();
    const { signal } = this.check;
    try {
      this.setReading({ phase: 'reading' });
      const { errors, ...locations } = await findHistoryLocations(this.services.backupSets, this.context);
      const request = {
        ...locations,
        isDisposable: isDisposableContext(this.context),
        maxAgeMs: this.services.settings.backupReminderDays() * dayMs || undefined,
      };
      this.state.setHistory(await this.reader.read(request, this.closed.signal));
      this.setReading({ phase: 'checking', time: Date.now(), errors });
      if (signal.aborted) return;
      this.state.setHistory(await this.reader.read({ ...request, checksAllSets: true }, signal));
      this.setReading({ phase: 'done' });
    } catch (error) {
      if (!isCancelled(error)) this.setReading({ phase: 'done', errors: [toBackupError(error).message] });
    }
  }

  private setReading(change: Partial<Reading>): void {
    this.reading = { ...this.reading, ...change };
    this.panel.render();
  }
}

/** Finds the locations and sets of a context in the Backups view, and the errors of those that cannot be listed. */
async function findHistoryLocations(sets: BackupSets, context: string): Promise<FoundLocations> {
  const errors = sets.findSettingProblems().map(({ message }) => message);
  const listingsByRoot = new Map<string, ListedBackup[]>();
  for (const { path, opened } of sets.folders()) {
    const stats = await stat(path).catch(() => undefined);
    // The backup folder of a workspace does not exist before the first backup. An opened folder may be unmounted.
    if (stats === undefined && opened)
      errors.push(
        t('Could not read {0}. The folder is missing or inaccessible. Connect its drive, or close it.', path),
      );
    else if (stats?.isFile() !== true) listingsByRoot.set(path, await sets.list(path));
  }
  const version = sets.remote.generation;
  const remoteListings = sets.remote.urls().map(async (url) => ({ url, ...(await sets.remote.list(url)) }));
  for (const { url, backups, error } of await Promise.all(remoteListings)) {
    if (error === undefined) listingsByRoot.set(url, backups);
    else errors.push(error.code === 'timeout' ? error.message : t('Could not read {0}. {1}', url, error.message));
  }
  const paths = new Set(listingsByRoot.keys());
  const otherSets = new Set<string>();
  for (const [root, backups] of listingsByRoot) {
    for (const backup of backups) {
      const folder = dirname(backup.path);
      const isOwnSet = backup.kind === 'set' && backup.summary.context === context;
      const isRoot = parentOf(folder) === folder;
      const isInContextFolder = basename(folder) === contextFolderName(context) && isWithin(folder, root) && !isRoot;
      // The user may have opened a context's folder, or a folder that contains several locations.
      if (isInContextFolder && (isOwnSet || backup.kind === 'damaged')) paths.add(dirname(folder));
      if (isOwnSet) otherSets.add(backup.path);
    }
  }
  const locations = [...paths].map((path): HistoryLocation =>
    traitsOf(path).isMetered ? { path, version } : { path },
  );
  return { locations, otherSets: [...otherSets], errors };
}

/** Adds the next scheduled backup, if there is one, to the facts at the top of the backup history. */
function withNextBackup(view: HistoryView, state: ScheduleState | undefined): HistoryView {
  if (state === undefined) return view;
  const time = { waiting: formatDueTime(state.due), asking: t('Waiting for you'), running: t('In progress') }[
    state.phase
  ];
  const text = joinWithDots(time, describeEncryption(state));
  return {
    ...view,
    facts: [...view.facts, { label: t('Next run'), text, detail: describeIntervalHours(state.hours) }],
  };
}
