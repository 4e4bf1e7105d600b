import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { commands, extensions, Uri, workspace, type CancellationToken } from 'vscode';
import {
  assessExport,
  configurationFolderOf,
  ConfigurationReader,
  createOmissionCheck,
  entityKey,
  isBackupError,
  isInExportScope,
  type BackupConfigurationResult,
  type ComparisonProblem,
  type EntityName,
  type GoneFile,
  type LiveComparison,
} from '../../../engine';
import { groupDigits, escapeInvisible } from '../../../engine/helpers';
import type { Comparisons } from '../../services/configuration/comparisons';
import type { Configurations } from '../../services/configuration/configurations';
import { runSequentially } from '../../services/runs/cancellation';
import type { Settings } from '../../services/settings';
import { confirm, runPromptSteps } from '../../ui/questions/ask';
import { countOf, formatFirstNames, joinNames } from '../../ui/format';
import { summarizeJudgement, type Summary } from '../../ui/describeFindings';
import { t } from '../../ui/l10n';
import { showModal } from '../../ui/questions/dialogs';
import { createCommandAction, type NotificationAction } from '../../ui/notify';
import type { BackupPrompts } from './backupPrompts';
import { buildOverwriteQuestion } from './buildOverwriteQuestion';
import type { FolderPrompts, FolderServices } from '../configurationFiles/folderPrompts';
import { saveEdits } from '../configurationFiles/saveEdits';
import { withConsumerStreams, type ConsumerStreams } from '../configurationFiles/withConsumerStreams';
import type { SelectedContext, Selection } from '../options/selection';

/**
 * Maximum number of editors that the "Open Changed Files" action opens, so that it does not crowd out the editors that
 * are already open.
 */
const maxEditors = 20;

type FolderBackupRequest = Omit<Parameters<Configurations['backUp']>[0], 'removeGone'>;

/** Prompts the user before a configuration backup and reports the result afterward. */
export class ConfigurationBackupPrompts {
  constructor(
    private readonly services: FolderServices & {
      configurations: Configurations;
      comparisons: Comparisons;
      settings: Settings;
    },
    private readonly backups: BackupPrompts,
    private readonly folders: FolderPrompts,
    private readonly plans: {
      review(request: Omit<Parameters<Configurations['plan']>[0], 'updateStreams'>): Promise<unknown>;
    },
  ) {}

  /** Backs up the selected contexts sequentially, each into its own folder. */
  async backUp(selection: Selection): Promise<void> {
    const { streamToEdit } = selection;
    const requests: FolderBackupRequest[] = [];
    let backupFolder: string | undefined;
    const title = t('Export the configuration of which context?');
    for (const each of (await this.backups.resolveSelectedContexts(selection, title)) ?? []) {
      const { placed, remaining } = await this.placeInDefiningFolders(each);
      requests.push(...placed);
      if (remaining === undefined) continue;
      let directory: string | undefined;
      if (this.hasKnownFolder(each.context)) directory = await this.folders.chooseForSave(each.context);
      else {
        backupFolder ??= await this.backups.chooseFolder();
        directory = backupFolder && configurationFolderOf(backupFolder, each.context);
      }
      if (directory === undefined) return;
      // A new folder gets the whole account, or the tree would mark every other stream as having no file.
      const isFirstExport = streamToEdit !== undefined && !existsSync(directory);
      requests.push(isFirstExport ? { context: each.context, directory } : { ...remaining, directory });
    }
    const added = selection.step?.kind === 'saveConfiguration' ? selection.step.added : undefined;
    await runSequentially(requests, async (placed, token) => {
      const only = listSelectedItems(selection, placed);
      const request = { ...placed, only, added, omitted: await this.listDefinedElsewhere(placed, token) };
      const confirmed = await this.confirmOverwrite(request, token);
      const omitted = confirmed && (await this.chooseOmitted(request, confirmed.pairs));
      if (confirmed === undefined || omitted === undefined) return;
      // The choice is stored only now, because the differences can reveal that the folder is another server's.
      if (this.hasKnownFolder(request.context))
        await this.services.configurationFolders.map(request.context, request.directory);
      await this.write({ ...request, consumerStreams: confirmed.consumerStreams, omitted }, [], token);
      if (streamToEdit !== undefined) await this.openStreamFile(request, streamToEdit);
    });
  }

  /** Opens the file that defines a stream, which can have any name. Does nothing if the export has not written one. */
  private async openStreamFile({ directory }: FolderBackupRequest, stream: string): Promise<void> {
    const folder = await new ConfigurationReader(directory).read();
    const file = folder?.configurations.find((each) => each.kind === 'stream' && each.stream === stream)?.file;
    if (file !== undefined) await commands.executeCommand('vscode.open', Uri.file(file), { preview: true });
  }

  /** Assigns selected streams to the folders that have their files, if the context has several folders. */
  private async placeInDefiningFolders(
    selected: SelectedContext,
  ): Promise<{ placed: FolderBackupRequest[]; remaining?: SelectedContext }> {
    const { context, streams } = selected;
    const folders = this.services.configurationFolders.listExisting(context);
    if (streams === undefined || folders.length <= 1) return { placed: [], remaining: selected };
    const placed: FolderBackupRequest[] = [];
    const unplaced = new Set(streams);
    for (const directory of folders) {
      const defined = new Set((await this.listDefined({ ...selected, directory })).map(({ stream }) => stream));
      const own = streams.filter((stream) => defined.has(stream));
      if (own.length > 0) placed.push({ context, directory, streams: own });
      for (const stream of own) unplaced.delete(stream);
    }
    return { placed, ...(unplaced.size > 0 && { remaining: { context, streams: [...unplaced] } }) };
  }

  /** Returns the items that the context's other folders define. */
  private async listDefinedElsewhere(request: FolderBackupRequest, token?: CancellationToken): Promise<EntityName[]> {
    const folders = this.services.configurationFolders.listExisting(request.context);
    const others = folders.filter((folder) => folder !== request.directory);
    return (await Promise.all(others.map((directory) => this.listDefined({ ...request, directory }, token)))).flat();
  }

  /**
   * Returns the request's omitted items, and the streams that the user does not add to a folder with files. Returns
   * undefined if the user cancels.
   */
  private async chooseOmitted(
    request: FolderBackupRequest,
    pairs: LiveComparison['pairs'],
  ): Promise<FolderBackupRequest['omitted']> {
    const { directory, omitted = [] } = request;
    const unsaved = listOptionalStreams(request, pairs);
    if (unsaved.length === 0) return omitted;
    let added = new Set<string>();
    const isAnswered = await runPromptSteps(
      t('Export the configuration to {0}', workspace.asRelativePath(directory)),
      () => [
        {
          kind: 'tick',
          prompt: t('Select the streams to add to this folder, if any.'),
          choices: unsaved.map((stream) => ({ label: escapeInvisible(stream), value: stream })),
          ticked: [],
          apply: (chosen: string[]) => (added = new Set(chosen)),
        },
      ],
    );
    return isAnswered ? [...omitted, ...unsaved.flatMap((stream) => (added.has(stream) ? [] : { stream }))] : undefined;
  }

  /** Returns the streams and consumers that a folder has files for, including invalid files. */
  private async listDefined(
    { directory, ...scope }: FolderBackupRequest,
    token?: CancellationToken,
  ): Promise<EntityName[]> {
    const comparison = await this.services.comparisons
      .compareWithLive({ ...scope, source: directory }, token, false)
      .catch(tolerateNoFiles);
    if (comparison === 'noFiles') return [];
    const { configurations, problems } = comparison.source;
    return [
      ...configurations,
      ...problems.flatMap(({ defines }) =>
        defines?.stream === undefined ? [] : { ...defines, stream: defines.stream },
      ),
    ];
  }

  /** Returns false if the context needs a backup folder first, because no folder is open or that setting is unusable. */
  private hasKnownFolder(context: string): boolean {
    const { configurationFolders, settings } = this.services;
    const roots = workspace.workspaceFolders;
    return (
      configurationFolders.isMapped(context) || (roots?.every(({ uri }) => settings.isBackupFolderUsable(uri)) ?? false)
    );
  }

  private async write(
    request: FolderBackupRequest,
    removeGone: readonly GoneFile[],
    token?: CancellationToken,
  ): Promise<void> {
    const excludeConsumers = this.services.configurationFolders.excludedConsumersOf(request.context);
    const result = await this.services.configurations.backUp({ ...request, excludeConsumers, removeGone }, token);
    const isEmpty = [result.written, result.unchanged, result.failed, result.gone, result.removed].every(
      ({ length }) => length === 0,
    );
    if (isEmpty && request.omitted?.length)
      return this.services.notifier.info(
        t('No file was written, because each stream of {0} is in another folder or was not selected.', request.context),
      );
    this.reportResult(request.context, result, () => this.removeObsoleteFiles(request, result.gone));
  }

  /**
   * Shows the diffs of the files that differ from the server, because they may have edits that were not applied.
   *
   * @returns The streams that the user chose for consumer files and the compared items, or undefined if the files must
   * not be written.
   */
  private async confirmOverwrite(
    request: FolderBackupRequest,
    token?: CancellationToken,
  ): Promise<{ consumerStreams: ConsumerStreams; pairs: LiveComparison['pairs'] } | undefined> {
    const { comparisons } = this.services;
    const { context, directory, streams, only } = request;
    if (!existsSync(directory)) return { consumerStreams: {}, pairs: [] };
    await saveEdits([directory]);
    const excludeConsumers = this.services.configurationFolders.excludedConsumersOf(context);
    const scope = { context, source: directory, excludeConsumers, ...(streams && { streams }) };
    const compare = (consumerStreams: ConsumerStreams) =>
      comparisons.compareWithLive({ ...scope, consumerStreams }, token, false);
    const answered = await withConsumerStreams(compare).catch(tolerateNoFiles);
    if (answered === 'noFiles') return { consumerStreams: {}, pairs: [] };
    if (answered === undefined) return undefined;
    const { result: comparison, consumerStreams } = answered;
    const pairs = comparison.pairs.filter(
      ({ compared }) => compared.state === 'differs' && isInExportScope(compared, request),
    );
    const fileProblems = comparison.problems.filter(mayBeOverwritten);
    const confirmed = { consumerStreams, pairs: comparison.pairs };
    if (pairs.length + fileProblems.length === 0) return confirmed;
    // An apply of the streams would include the edits of the files that were not selected.
    const [first, ...also] = only ? pairs.flatMap(({ left }) => (left ? { source: left.file } : [])) : [];
    const applicable = { ...scope, consumerStreams, ...(first && { ...first, also }) };
    await comparisons.openLiveDiffs(applicable, { ...comparison, pairs });
    const newItems = listNewItems(request, comparison.pairs);
    const { question, detail } = buildOverwriteQuestion(request, pairs, fileProblems, newItems);
    const overwrite = t('Overwrite');
    const apply = t('Apply Instead…');
    const sharing = await this.describeSharing(context, directory);
    const answer = await showModal(
      'warning',
      question,
      sharing + detail,
      overwrite,
      ...(pairs.length > 0 ? [apply] : []),
    );
    if (answer === apply) await this.plans.review(applicable);
    return answer === overwrite ? confirmed : undefined;
  }

  /** Returns the opening paragraph of a dialog about files that other contexts use too, or an empty string. */
  private async describeSharing(context: string, directory: string): Promise<string> {
    const others = (await this.services.fileContexts.of(directory)).owners.filter((owner) => owner !== context);
    return others.length === 0 ? '' : `${t('These files also belong to {0}.', escapeInvisible(joinNames(others)))}\n\n`;
  }

  /**
   * Removes the files of missing streams and consumers after confirmation. Only the listed files are removed, even if
   * more have become obsolete while the dialog was open.
   */
  private async removeObsoleteFiles(request: FolderBackupRequest, staleFiles: readonly GoneFile[]): Promise<void> {
    const question = t(
      'Remove {0} for streams or consumers that do not exist in {1}?',
      countOf(staleFiles.length, 'file'),
      request.context,
    );
    const names = staleFiles.map(({ name }) => escapeInvisible(name)).join('\n');
    const sharing = await this.describeSharing(request.context, request.directory);
    const detail = `${sharing}${names}\n\n${t('Folder: {0}', request.directory)}`;
    if (!(await confirm(question, detail, t('Remove')))) return;
    const { consumerStreams } = (await this.confirmOverwrite(request)) ?? {};
    if (consumerStreams !== undefined) await this.write({ ...request, consumerStreams }, staleFiles);
  }

  private reportResult(context: string, result: BackupConfigurationResult, removeGone: () => unknown): void {
    const { directory, written, gone: staleFiles } = result;
    const actions: NotificationAction[] = [
      ...(staleFiles.length === 0 ? [] : [{ title: t('Remove Obsolete Files…'), run: removeGone }]),
      written.length === 0
        ? createCommandAction(t('Show Folder'), 'revealBackup', { path: directory })
        : { title: t('Open Changed Files'), run: () => openFiles(directory, written) },
      ...(hasOpenGitRepository() && written.length + result.removed.length > 0
        ? [{ title: t('Show Source Control'), run: () => commands.executeCommand('workbench.view.scm') }]
        : []),
    ];
    this.services.notifier.report(summarizeConfigurationBackup(context, result), ...actions);
  }
}

function tolerateNoFiles(error: unknown): 'noFiles' {
  if (isBackupError(error) && error.code === 'notABackup') return 'noFiles';
  throw error;
}

/** Returns false for a file in another format and for a consumer file without a stream, which a save never writes. */
function mayBeOverwritten({ file, candidates }: ComparisonProblem): boolean {
  return file !== undefined && /\.json$/i.test(file) && candidates === undefined;
}

/** Returns the selected streams and consumers of a request, or undefined if it is for entire streams. */
function listSelectedItems(
  { withConsumers }: Selection,
  { context, streams }: FolderBackupRequest,
): EntityName[] | undefined {
  if (streams === undefined) return undefined;
  return withConsumers?.flatMap(({ context: own, stream, consumer }) =>
    own === context && stream !== undefined ? { stream, ...(consumer !== undefined && { consumer }) } : [],
  );
}

/** Returns the items that get a new file without a further prompt. */
function listNewItems(request: FolderBackupRequest, pairs: LiveComparison['pairs']): EntityName[] {
  const unsaved = pairs.flatMap(({ compared }) => (compared.state === 'onlyLive' ? compared : []));
  const keys = new Set(unsaved.map(entityKey));
  const omitted = [...(request.omitted ?? []), ...listOptionalStreams(request, pairs).map((stream) => ({ stream }))];
  const isOmitted = createOmissionCheck({ ...request, omitted }, (entity) => !keys.has(entityKey(entity)));
  return unsaved.filter((entity) => !isOmitted(entity));
}

/** Returns the streams without a file that the export of an entire context adds only on request. */
function listOptionalStreams({ streams, omitted = [] }: FolderBackupRequest, pairs: LiveComparison['pairs']): string[] {
  if (streams !== undefined) return [];
  const taken = new Set(omitted.map(entityKey));
  return pairs.flatMap(({ compared: { kind, state, stream } }) =>
    kind === 'stream' && state === 'onlyLive' && !taken.has(stream) ? stream : [],
  );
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
    removed.length > 0 &&
      t('Removed {0} for streams or consumers that are not on the server.', countOf(removed.length, 'file')),
    staleFiles.length > 0 &&
      t(
        'Found {0} for streams or consumers that were deleted or not applied yet: {1}.',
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

/**
 * Shows the first file, and adds tabs for the others without loading them. Showing one after the other takes seconds, and
 * ends at the first file that cannot be shown.
 */
async function openFiles(directory: string, names: readonly string[]): Promise<void> {
  const open = (name: string, background: boolean) =>
    commands.executeCommand('vscode.open', Uri.file(join(directory, name)), { preview: false, background });
  const [first = '', ...others] = names.slice(0, maxEditors);
  // VS Code inserts each tab directly after the active one.
  await Promise.all([open(first, false), ...others.reverse().map((name) => open(name, true))]);
}

/** Returns whether VS Code's built-in Git extension has a repository open. */
function hasOpenGitRepository(): boolean {
  const git = extensions.getExtension<{ enabled: boolean; getAPI(version: 1): { repositories: unknown[] } }>(
    'vscode.git',
  );
  // `getAPI` throws if Git is turned off or not installed.
  return git?.isActive === true && git.exports.enabled && git.exports.getAPI(1).repositories.length > 0;
}
