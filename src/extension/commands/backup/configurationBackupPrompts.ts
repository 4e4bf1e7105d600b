import { existsSync } from 'node:fs';
import { basename, join } from 'node:path';
import { commands, extensions, Uri, window, workspace, type CancellationToken } from 'vscode';
import {
  assessExport,
  isBackupError,
  type BackupConfigurationResult,
  type ComparisonProblem,
  type GoneFile,
  type LiveComparison,
} from '../../../engine';
import { groupDigits, escapeInvisible } from '../../../engine/helpers';
import type { Comparisons } from '../../services/configuration/comparisons';
import type { Configurations } from '../../services/configuration/configurations';
import { runSequentially } from '../../services/runs/cancellation';
import { confirm } from '../../ui/questions/ask';
import { countOf, formatFirstNames } from '../../ui/format';
import { summarizeJudgement, type Summary } from '../../ui/describeFindings';
import { t } from '../../ui/l10n';
import { showModal } from '../../ui/questions/dialogs';
import { createCommandAction, type NotificationAction, type Notifier } from '../../ui/notify';
import { formatFieldValue } from '../../ui/texts/formatFieldValue';
import type { BackupPrompts } from './backupPrompts';
import type { Selection } from '../options/selection';

/**
 * Maximum number of editors that the "Open Changed Files" action opens, so that it does not crowd out the editors that
 * are already open.
 */
const maxEditors = 20;

/** Maximum number of differences that the dialog lists. */
const maxListedChanges = 8;

type FolderBackupRequest = Omit<Parameters<Configurations['backUp']>[0], 'removeGone'>;

/** Prompts the user before a configuration backup and reports the result afterward. */
export class ConfigurationBackupPrompts {
  constructor(
    private readonly services: { configurations: Configurations; comparisons: Comparisons; notifier: Notifier },
    private readonly backups: BackupPrompts,
    private readonly plans: { review(request: Parameters<Configurations['plan']>[0]): Promise<unknown> },
  ) {}

  /** Backs up the selected contexts sequentially, each into its own folder. */
  async backUp(selection: Selection): Promise<void> {
    const selected = await this.backups.resolveSelectedContexts(selection);
    const backupFolder = selected && (await this.backups.chooseFolder());
    if (backupFolder === undefined) return;
    await runSequentially(selected ?? [], async (each, token) => {
      const directory = this.services.configurations.folderOf(each.context, backupFolder);
      await this.backUpContext({ ...each, directory }, [], token);
    });
  }

  private async backUpContext(
    request: FolderBackupRequest,
    removeGone: readonly GoneFile[],
    token?: CancellationToken,
  ): Promise<void> {
    if (!(await this.confirmOverwrite(request, token))) return;
    const result = await this.services.configurations.backUp({ ...request, removeGone }, token);
    this.reportResult(request.context, result, () => this.removeObsoleteFiles(request, result.gone));
  }

  /**
   * Shows the diffs of the files that differ from the server, because they may have edits that were not applied.
   *
   * @returns Whether the files may be written.
   */
  private async confirmOverwrite(
    { context, directory, streams }: FolderBackupRequest,
    token?: CancellationToken,
  ): Promise<boolean> {
    const { comparisons } = this.services;
    if (!existsSync(directory)) return true;
    const request = { context, source: directory, ...(streams && { streams }) };
    const comparison = await comparisons.compareWithLive(request, token, false).catch((error: unknown) => {
      // The folder has no configuration files.
      if (isBackupError(error) && error.code === 'notABackup') return undefined;
      throw error;
    });
    if (comparison === undefined) return true;
    const pairs = comparison.pairs.filter(({ compared }) => compared.state === 'differs');
    const fileProblems = comparison.problems.filter(({ file }) => file !== undefined);
    if (pairs.length + fileProblems.length === 0) return true;
    await comparisons.openLiveDiffs(request, { ...comparison, pairs });
    const { question, detail } = buildOverwriteQuestion(context, pairs, fileProblems);
    const overwrite = t('Overwrite');
    const apply = t('Apply Instead…');
    const answer = await showModal('warning', question, detail, overwrite, ...(pairs.length > 0 ? [apply] : []));
    if (answer === apply) await this.plans.review({ ...request, updateStreams: true, confirmed: [] });
    return answer === overwrite;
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
      written.length === 0
        ? createCommandAction(t('Show Folder'), 'revealBackup', { path: directory })
        : { title: t('Open Changed Files'), run: () => openFiles(directory, written) },
      ...(hasOpenGitRepository() && written.length + result.removed.length > 0
        ? [{ title: t('Show Source Control'), run: () => commands.executeCommand('workbench.view.scm') }]
        : []),
      ...(staleFiles.length === 0 ? [] : [{ title: t('Remove Obsolete Files…'), run: removeGone }]),
    ];
    this.services.notifier.report(summarizeConfigurationBackup(context, result), ...actions);
  }
}

/** Builds the dialog that lists the values that would be overwritten, because it covers their diffs. */
function buildOverwriteQuestion(
  context: string,
  pairs: LiveComparison['pairs'],
  problems: readonly ComparisonProblem[],
) {
  const lines = [
    ...pairs.flatMap(({ compared: { stream, consumer, changes } }) => {
      const name = consumer === undefined ? stream : t('{0} of {1}', consumer, stream);
      return changes.map(({ field, from, to }) =>
        t(
          '{0}: {1} is {2} in the file and {3} on the server.',
          name,
          field,
          formatFieldValue(from),
          formatFieldValue(to),
        ),
      );
    }),
    ...problems.map(({ file = '' }) => t('{0} could not be compared with the server.', basename(file))),
  ];
  const omitted = lines.length - maxListedChanges;
  return {
    question:
      pairs.length === 0
        ? t('Overwrite the files with the configuration of {0}?', context)
        : t('Overwrite {0} with the configuration of {1}?', countOf(pairs.length, 'file'), context),
    detail: [
      ...lines.slice(0, maxListedChanges).map(escapeInvisible),
      ...(omitted > 0 ? [t('… and {0} more', omitted)] : []),
      '',
      t('Edits that were not applied are replaced. A copy of each overwritten file is kept in the "undo" folder.'),
    ].join('\n'),
  };
}

/** Summarizes the written files, the copies of replaced files, the obsolete files, and the causes of failures. */
function summarizeConfigurationBackup(context: string, result: BackupConfigurationResult): Summary {
  const { directory, written, unchanged, removed, replaced, gone: staleFiles } = result;
  const folder = workspace.asRelativePath(directory);
  const copies = replaced === undefined ? '' : workspace.asRelativePath(replaced);
  return summarizeJudgement(
    assessExport(result),
    written.length === 0
      ? t('The configuration of {0} is unchanged: {1} in {2}.', context, countOf(unchanged.length, 'file'), folder)
      : t(
          'Configuration of {0}: {1} written, {2} unchanged, in {3}.',
          context,
          countOf(written.length, 'file'),
          groupDigits(unchanged.length),
          folder,
        ),
    removed.length > 0 && t('Removed {0} for deleted streams or consumers.', countOf(removed.length, 'file')),
    staleFiles.length > 0 &&
      t(
        'Found {0} for streams or consumers that no longer exist on the server: {1}.',
        countOf(staleFiles.length, 'file'),
        formatFirstFileNames(staleFiles),
      ),
    replaced !== undefined && t('The previous files are saved in {0}.', copies),
  );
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
