import { join } from 'node:path';
import { commands, extensions, Uri, window, workspace, type CancellationToken } from 'vscode';
import { assessExport, needsAttention, type BackupConfigurationResult, type GoneFile } from '../../../engine';
import { groupDigits, escapeInvisible } from '../../../engine/helpers';
import type { Configurations } from '../../services/configuration/configurations';
import { runSequentially } from '../../services/runs/cancellation';
import { confirm } from '../../ui/questions/ask';
import { countOf, formatFirstNames } from '../../ui/format';
import { describeFindings, joinSentences, type Summary } from '../../ui/describeFindings';
import { t } from '../../ui/l10n';
import type { NotificationAction, Notifier } from '../../ui/notify';
import type { BackupPrompts } from './backupPrompts';
import type { Selection } from '../options/selection';

/**
 * Maximum number of editors that the "Open Changed Files" action opens, so that it does not crowd out the editors that
 * are already open.
 */
const maxEditors = 20;

type FolderBackupRequest = Omit<Parameters<Configurations['backUp']>[0], 'removeGone'>;

/** Prompts the user before a configuration backup and reports the result afterward. */
export class ConfigurationBackupPrompts {
  constructor(
    private readonly configurations: Configurations,
    private readonly backups: BackupPrompts,
    private readonly notifier: Notifier,
  ) {}

  /** Backs up the selected contexts sequentially, each into its own folder. */
  async backUp(selection: Selection): Promise<void> {
    const selected = await this.backups.resolveSelectedContexts(selection);
    const backupFolder = selected && (await this.backups.chooseFolder());
    if (backupFolder === undefined) return;
    await runSequentially(selected ?? [], async (each, token) => {
      const directory = this.configurations.folderOf(each.context, backupFolder);
      await this.backUpContext({ ...each, directory }, [], token);
    });
  }

  private async backUpContext(
    request: FolderBackupRequest,
    removeGone: readonly GoneFile[],
    token?: CancellationToken,
  ): Promise<void> {
    const result = await this.configurations.backUp({ ...request, removeGone }, token);
    this.reportResult(request.context, result, () => this.removeObsoleteFiles(request, result.gone));
  }

  /**
   * Removes the files of deleted streams and consumers after confirmation. Only the listed files are removed, even if
   * more have become obsolete while the dialog was open.
   */
  private async removeObsoleteFiles(request: FolderBackupRequest, staleFiles: readonly GoneFile[]): Promise<void> {
    const question = t(
      'Remove {0} for streams or consumers that no longer exist in {1}?',
      countOf(staleFiles.length, 'file'),
      request.context,
    );
    const names = staleFiles.map(({ name }) => escapeInvisible(name)).join('\n');
    if (await confirm(question, `${names}\n\n${t('Folder: {0}', request.directory)}`, t('Remove')))
      await this.backUpContext(request, staleFiles);
  }

  private reportResult(context: string, result: BackupConfigurationResult, removeGone: () => unknown): void {
    const { directory, written, gone: staleFiles } = result;
    const actions: NotificationAction[] = [
      ...(written.length === 0 ? [] : [{ title: t('Open Changed Files'), run: () => openFiles(directory, written) }]),
      ...(hasOpenGitRepository() && written.length + result.removed.length > 0
        ? [{ title: t('Show Source Control'), run: () => commands.executeCommand('workbench.view.scm') }]
        : []),
      ...(staleFiles.length === 0 ? [] : [{ title: t('Remove Obsolete Files…'), run: removeGone }]),
    ];
    this.notifier.report(summarizeConfigurationBackup(context, result), ...actions);
  }
}

/** Summarizes the written files, the files of deleted streams and consumers, and the causes of failures. */
function summarizeConfigurationBackup(context: string, result: BackupConfigurationResult): Summary {
  const assessment = assessExport(result);
  const { directory, written, unchanged, removed, gone: staleFiles } = result;
  const folder = workspace.asRelativePath(directory);
  const parts = [
    written.length === 0
      ? t('The configuration of {0} is unchanged: {1} in {2}.', context, countOf(unchanged.length, 'file'), folder)
      : t(
          'Configuration of {0}: {1} written, {2} unchanged, in {3}.',
          context,
          countOf(written.length, 'file'),
          groupDigits(unchanged.length),
          folder,
        ),
    removed.length === 0 ? '' : t('Removed {0} for deleted streams or consumers.', countOf(removed.length, 'file')),
    staleFiles.length === 0
      ? ''
      : t(
          'Found {0} for streams or consumers that no longer exist on the server: {1}.',
          countOf(staleFiles.length, 'file'),
          formatFirstFileNames(staleFiles),
        ),
    ...describeFindings(assessment.findings.filter(({ severity }) => severity !== 'note')),
  ];
  return { text: joinSentences(parts), needsAttention: needsAttention(assessment) };
}

function formatFirstFileNames(files: readonly GoneFile[]): string {
  const names = files.map(({ name }) => name);
  return formatFirstNames(names, 3);
}

async function openFiles(directory: string, names: readonly string[]): Promise<void> {
  for (const name of names.slice(0, maxEditors)) {
    await window.showTextDocument(Uri.file(join(directory, name)), { preview: false });
  }
}

/** Returns whether VS Code's built-in Git extension has a repository open. */
function hasOpenGitRepository(): boolean {
  const git = extensions.getExtension<{ getAPI(version: 1): { repositories: unknown[] } }>('vscode.git');
  return git?.isActive === true && git.exports.getAPI(1).repositories.length > 0;
}
