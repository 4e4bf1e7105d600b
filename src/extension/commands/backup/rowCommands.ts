import { basename } from 'node:path';
import { commands, env, Uri } from 'vscode';
import { BackupError, manifestName, removeAbandonedSet, type BackupSource } from '../../../engine';
import { formatBytes, joinPath } from '../../../engine/helpers';
import type { CommandNameIn } from '../../commandSpecs';
import type { Services } from '../../createServices';
import type { BackupSets } from '../../services/backups/backupSets';
import { fileUriOf } from '../../services/documents/remoteFiles';
import { t } from '../../ui/l10n';
import { confirm, pickIfSeveral, type Choice } from '../../ui/questions/ask';
import type { RowCommand } from '../options/command';
import type { SelectedStream, Selection } from '../options/selection';

/** Creates the commands that act only on the Backups view or its rows and do not accept an options object. */
export function createBackupRowCommands({
  backupSets: sets,
  settings,
}: Pick<Services, 'backupSets' | 'settings'>): Readonly<Record<CommandNameIn<'backup'>, RowCommand>> {
  return {
    closeBackupFolder: async ({ paths }) => {
      for (const path of paths) await sets.closeFolder(path);
    },
    copyBackupPath: async ({ paths }) => await env.clipboard.writeText(paths.join('\n')),
    hideBackupFiles: () => settings.setShowBackupFiles(false),
    openBackupConfiguration: (selection) => openConfigurations(sets, selection),
    openBackupFile: (selection) => openBackupFile(sets, selection),
    removeAbandonedBackup: async ({ paths }) => void (await removePartialBackups(sets, paths)),
    revealBackup: async (selection) => await commands.executeCommand('revealInExplorer', firstSelectedUri(selection)),
    revealBackupInOS: async (selection) => await commands.executeCommand('revealFileInOS', firstSelectedUri(selection)),
    showBackupFiles: () => settings.setShowBackupFiles(true),
  };
}

/** Returns the URI of the first selected row, because only one location can be revealed at a time. */
function firstSelectedUri({ paths: [path] }: Selection): Uri {
  if (path === undefined) throw new BackupError('internal', t('The selected item has no path.'));
  return Uri.file(path);
}

async function openConfigurations(sets: BackupSets, { sources }: Selection): Promise<void> {
  if (sources.some(({ streams }) => streams === undefined)) {
    const text = t(
      'The selection includes an entire backup. Select only the streams whose configuration you want to open.',
    );
    throw new BackupError('invalidOption', text);
  }
  for (const { source, streams = [] } of sources) {
    for (const stream of streams) await openConfiguration(sets, source, stream);
  }
}

/**
 * Opens the stream's configuration file or, if the backup has none, `backup.json`, which also contains the
 * configuration.
 */
async function openConfiguration(
  sets: BackupSets,
  source: string,
  { name: stream, path }: SelectedStream,
): Promise<void> {
  const files = await sets.listFiles((await sets.open(source)).source, stream, path);
  const configurationFile =
    files.find(({ kind, bytes }) => kind === 'streamConfiguration' && bytes !== undefined) ??
    files.find(({ kind }) => kind === 'backupJson');
  if (configurationFile === undefined)
    throw new BackupError('fileAccess', t('No file in {0} contains the configuration of {1}.', source, stream));
  await commands.executeCommand('vscode.open', fileUriOf(configurationFile.path), { preview: false });
}

/**
 * Removes the abandoned partial backups among the selected paths after confirmation, and ignores the other paths.
 *
 * @returns Whether the selection contained an abandoned backup, even if the user declined to remove it.
 */
export async function removePartialBackups(sets: BackupSets, selected: readonly string[]): Promise<boolean> {
  const abandoned = (await sets.listAll()).filter((each) => each.kind === 'partial' && each.abandoned);
  const paths = selected.filter((path) => abandoned.some((each) => each.path === path));
  if (paths.length === 0) return false;
  const [question, detail] =
    paths.length === 1
      ? [
          t('Remove this abandoned backup?'),
          t('The backup is incomplete, and the process that was writing it is no longer running.'),
        ]
      : [
          t('Remove {0} abandoned backups?', paths.length),
          t('These backups are incomplete, and the processes that were writing them are no longer running.'),
        ];
  if (!(await confirm(question, `${paths.join('\n')}\n\n${detail}`, t('Remove')))) return true;
  for (const path of paths) await removeAbandonedSet(path);
  sets.refresh();
  return true;
}

/** Prompts for a JSON file of the clicked backup or stream, and opens it. */
async function openBackupFile(sets: BackupSets, { sources: [selected] }: Selection): Promise<void> {
  if (selected === undefined) return;
  const { source } = await sets.open(selected.source);
  const chosen = selected.streams?.[0] ?? (await chooseManifestOrStream(source));
  const path = typeof chosen === 'object' ? await chooseStreamFile(sets, source, chosen) : chosen;
  if (path !== undefined) await commands.executeCommand('vscode.open', fileUriOf(path), { preview: false });
}

/** Returns the path of the manifest, or a stream. Returns undefined if the user cancels. */
async function chooseManifestOrStream(source: BackupSource): Promise<string | SelectedStream | undefined> {
  const namesWithoutData = [
    ...(source.manifest?.streams ?? []).flatMap(({ name, outcome }) => (outcome === 'backedUp' ? [] : name)),
    ...(source.configurationOnly ?? []),
  ];
  const streams: SelectedStream[] = [
    ...source.streams.map(({ name, folder }) => ({ name, path: folder })),
    ...[...new Set(namesWithoutData)].map((name) => ({ name })),
  ];
  const choices: Choice<string | SelectedStream>[] = [
    ...(source.kind === 'set' ? [{ label: manifestName, value: joinPath(source.path, manifestName) }] : []),
    ...streams.map((stream) => ({ label: stream.name, description: t('files of the stream'), value: stream })),
  ];
  if (choices.length === 0)
    throw source.problem ?? new BackupError('notABackup', t('{0} contains no streams.', source.path));
  return await pickIfSeveral(t('Open File'), t('Which file or stream?'), choices);
}

/** @throws BackupError `fileAccess` if the stream has no JSON file. */
async function chooseStreamFile(
  sets: BackupSets,
  source: BackupSource,
  { name, path }: SelectedStream,
): Promise<string | undefined> {
  // The row of a stream without data has the path of its backup, which is not a data folder.
  const folder = source.streams.some((stream) => stream.folder === path) ? path : undefined;
  const choices = (await sets.listFiles(source, name, folder)).flatMap(({ kind, path: file, bytes }) =>
    kind === 'archive' || kind === 'other' || bytes === undefined
      ? []
      : { label: basename(file), description: formatBytes(bytes), value: file },
  );
  if (choices.length === 0)
    throw new BackupError('fileAccess', t('No file in {0} contains the configuration of {1}.', source.path, name));
  return await pickIfSeveral(t('Open File'), t('Which file of {0}?', name), choices);
}
