import { commands, Uri, workspace } from 'vscode';
import { assessBackup, BackupError, type BackupRequest, type BackupResult } from '../../../engine';
import { traitsOf } from '../../../engine/helpers';
import type { BackupSets } from '../../services/backups/backupSets';
import type { Transfers } from '../../services/runs/transfers';
import { describeFoundLoss } from '../../ui/dataLoss';
import { chooseFolder, showWorkspaceFolderPick } from '../../ui/questions/dialogs';
import { t } from '../../ui/l10n';
import { withoutHiddenLosses } from '../../services/disposableContexts';
import { createDataLossActions, createStepActions, type Notifier } from '../../ui/notify';
import type { ContextPrompts } from '../contexts/contextPrompts';
import type { SelectedContext, Selection } from '../options/selection';
import type { ContextRequest } from '../../services/runs/runner';
import { joinWithAnd, formatStreamNameOrCount } from '../../ui/format';
import { chooseLocation } from '../storage/chooseLocation';
import { canReceiveBackups, listFolderLocations } from '../storage/folderLocations';
import { buildLossHeadline, summarizeBackup } from './summarizeBackup';

/** The parts of a backup request that the user chooses. */
type BackupChoice = Pick<ContextRequest<BackupRequest>, 'context' | 'streams' | 'data'>;

/** Maximum time between the clicks of a double click. */
const doubleClickIntervalMs = 500;

/** Prompts the user before a backup and reports the result afterward. */
export class BackupPrompts {
  /** The location of the last backup in this window. */
  private lastLocation: string | undefined;
  /** The serialized location and choices of the last backup in this window, and its start as `performance.now()`. */
  private lastStart: { key: string; at: number } | undefined;

  constructor(
    private readonly transfers: Transfers,
    private readonly contexts: ContextPrompts,
    private readonly notifier: Notifier,
    private readonly sets: Pick<BackupSets, 'isEncrypted' | 'keep' | 'show' | 'folders' | 'list'>,
  ) {}

  /**
   * Returns the selection for each context, or prompts for a context if nothing is selected. Returns undefined if the
   * user cancels.
   */
  async resolveSelectedContexts(
    { contexts }: Selection,
    title = t('Back up from which context?'),
  ): Promise<SelectedContext[] | undefined> {
    const selected: SelectedContext[] = [];
    for (const each of contexts.length === 0 ? [undefined] : contexts) {
      const context = await this.contexts.chooseContextToConnect(each?.context, title);
      if (context === undefined) return undefined;
      selected.push({ ...each, context });
    }
    return selected;
  }

  /** Backs up the accounts of the selected contexts. */
  async backUpAccounts(selection: Selection, { data }: Pick<BackupChoice, 'data'>): Promise<void> {
    const contexts = await this.chooseAccounts(selection);
    if (contexts !== undefined) await this.backUpEach(contexts.map((context) => ({ context, data })));
  }

  /** Returns the contexts whose rows are selected, or prompts for one or more if nothing is selected. */
  private async chooseAccounts(selection: Selection): Promise<string[] | undefined> {
    if (selection.contexts.length > 0)
      return (await this.resolveSelectedContexts(selection))?.map(({ context }) => context);
    const contexts = await this.contexts.chooseContexts(t('Back up which account?'));
    for (const context of contexts ?? []) {
      if ((await this.contexts.chooseContextToConnect(context, '')) === undefined) return undefined;
    }
    return contexts;
  }

  streams(context: string): Promise<string[] | undefined> {
    return this.contexts.streams(context, t('Back up which streams from {0}?', context));
  }

  formatProgressTitle({ context, streams, data }: BackupChoice): string {
    if (streams === undefined) {
      return data ? t('Backing up account {0}', context) : t('Backing up the configuration of account {0}', context);
    }
    const streamsLabel = formatStreamNameOrCount(streams);
    return data
      ? t('Backing up {0} from {1}', streamsLabel, context)
      : t('Backing up the configuration of {0} from {1}', streamsLabel, context);
  }

  formatMultiAccountTitle(choices: readonly BackupChoice[]): string {
    const contexts = joinWithAnd(choices.map(({ context }) => context));
    return choices.some(({ data }) => data)
      ? t('Backing up {0}', contexts)
      : t('Backing up the configuration of {0}', contexts);
  }

  /** Backs up one or more contexts in a single operation, each into its own backup set. Ignores the second click of a double click. */
  async backUpEach(choices: readonly BackupChoice[]): Promise<void> {
    const backupFolder = await this.chooseDestination(this.lastLocation);
    if (backupFolder === undefined) return;
    this.lastLocation = backupFolder;
    const key = JSON.stringify([backupFolder, choices]);
    const at = performance.now();
    if (this.lastStart?.key === key && at - this.lastStart.at < doubleClickIntervalMs) return;
    this.lastStart = { key, at };
    const [first, ...others] = choices;
    if (first === undefined) return;
    if (others.length === 0) return void (await this.backUpInto(backupFolder, first));
    const requests = choices.map((choice) => buildBackupRequest(backupFolder, choice));
    await this.reportResult(await this.transfers.backupAccounts(requests, this.formatMultiAccountTitle(choices)));
  }

  /** Backs up one context into a local folder. Returns undefined if the user cancels the folder prompt. */
  async backUp(choice: BackupChoice): Promise<BackupResult | undefined> {
    const backupFolder = await this.chooseFolder();
    return backupFolder === undefined ? undefined : await this.backUpInto(backupFolder, choice);
  }

  /** Runs a backup, then reports what was saved and why each failed stream failed. */
  private async backUpInto(backupFolder: string, choice: BackupChoice): Promise<BackupResult> {
    const result = await this.transfers.backup(
      buildBackupRequest(backupFolder, choice),
      this.formatProgressTitle(choice),
    );
    await this.reportResult(result, choice.context);
    return result;
  }

  /**
   * Returns the location for new backups. Prompts like {@link chooseFolder} if the user has added no location.
   *
   * @param current The location to preselect.
   */
  async chooseDestination(current?: string): Promise<string | undefined> {
    return await chooseLocation(t('Where should the backups be saved?'), {
      current,
      localLabel: t('Local backup folder'),
      chooseLocal: () => this.chooseFolder(),
      folders: await listFolderLocations(this.sets),
    });
  }

  /**
   * Prompts for the location of a schedule, which can be any folder. The Backups view then includes that folder.
   *
   * @param current The location to preselect.
   * @throws BackupError `invalidOption` if the chosen folder cannot receive backups.
   */
  async chooseScheduleLocation(current: string | undefined): Promise<string | undefined> {
    const isOwnFolder = this.sets.folders().some(({ path, opened }) => path === current && !opened);
    const currentFolders = current === undefined || isOwnFolder || !traitsOf(current).isOnDisk ? [] : [current];
    const location = await chooseLocation(t('Where should the backups be saved?'), {
      current,
      localLabel: t('Local backup folder'),
      chooseLocal: async () => (isOwnFolder ? current : await this.chooseFolder()),
      folders: [...new Set([...currentFolders, ...(await listFolderLocations(this.sets))])],
      browse: async () => {
        const folder = await chooseFolder(t('Select a folder for the scheduled backups'), t('Back Up Here'));
        if (folder === undefined || (await canReceiveBackups(this.sets, folder))) return folder;
        const text = t(
          '{0} cannot receive backups, because it is read-only, a backup, or the folder of a context. Choose another folder.',
          folder,
        );
        throw new BackupError('invalidOption', text);
      },
    });
    if (location !== undefined) await this.sets.keep(location);
    return location;
  }

  /**
   * Returns the configured backup folder. Prompts the user if the workspace has several roots, or if no workspace is
   * open and the setting is not an absolute path. The Backups view then includes the chosen folder.
   */
  async chooseFolder(): Promise<string | undefined> {
    const roots = workspace.workspaceFolders ?? [];
    if (roots.length > 1) {
      const root = await showWorkspaceFolderPick(t('Select a folder for the backup'));
      return root === undefined ? undefined : this.transfers.backupFolder(undefined, root);
    }
    if (roots.length === 1 || this.transfers.hasAbsoluteBackupFolder()) return this.transfers.backupFolder();
    const chosen = await chooseFolder(t('No folder is open. Select a folder for the backup.'), t('Back Up Here'));
    if (chosen !== undefined) await this.sets.keep(chosen);
    return chosen;
  }

  /**
   * Reveals a folder in the Explorer, or in the Backups view if it is outside the workspace, which the Explorer cannot
   * show.
   */
  private async reveal(directory: string): Promise<void> {
    const uri = Uri.file(directory);
    if (!traitsOf(directory).isOnDisk || workspace.getWorkspaceFolder(uri) === undefined) this.sets.show(directory);
    else await commands.executeCommand('revealInExplorer', uri);
  }

  /** @param context The context of a backup of one account. */
  private async reportResult(fullResult: BackupResult, context = ''): Promise<void> {
    const result = withoutHiddenLosses(fullResult, context);
    const { directory } = result;
    const title = traitsOf(directory ?? '').isOnDisk ? t('Open Folder') : t('Show in Backups');
    const openActions = directory === undefined ? [] : [{ title, run: () => this.reveal(directory) }];
    // A data loss has its own buttons.
    const findings = assessBackup(result).findings.filter(({ isAboutResets }) => !isAboutResets);
    const remedies = createStepActions([...result.streams, ...(result.accounts ?? []), ...findings], context);
    const isEncrypted = await this.areArchivesEncrypted(result);
    const summary = summarizeBackup(result, (path) => workspace.asRelativePath(path), isEncrypted);
    const [loss, ...otherLosses] = [{ ...result, context }, ...(result.accounts ?? [])].filter(
      ({ resets }) => resets?.length,
    );
    if (loss === undefined) return this.notifier.report(summary, ...remedies, ...openActions);
    const headline = buildLossHeadline(result, loss.context, loss.resets ?? []);
    // Show Details would take the place of Accept Data Loss, whose dialog has the details of the loss.
    const isHeadlineComplete = findings.every(({ severity }) => severity === 'note');
    this.notifier.report(
      { ...summary, headline, isHeadlineComplete },
      ...createDataLossActions(loss.context, loss.resets ?? []),
      ...remedies,
    );
    for (const { context: other, resets = [] } of otherLosses)
      this.notifier.warn(describeFoundLoss(other, resets), ...createDataLossActions(other, resets));
  }

  /** Checks the manifests of the new sets that have archives, because the recipients can change during a run. */
  private async areArchivesEncrypted({ directory, accounts = [], streams }: BackupResult): Promise<boolean> {
    const contextsWithData = new Set(streams.flatMap((each) => (each.outcome === 'backedUp' ? [each.context] : [])));
    const sets = [{ context: undefined, directory }, ...accounts]
      .filter(({ context }) => contextsWithData.has(context))
      .flatMap((each) => each.directory ?? []);
    return sets.length > 0 && (await Promise.all(sets.map((set) => this.sets.isEncrypted(set)))).every(Boolean);
  }
}

function buildBackupRequest(backupFolder: string, choice: BackupChoice): ContextRequest<BackupRequest> {
  return { ...choice, backupFolder, consumers: true, checkMessages: false, keepPartial: true };
}
