import { basename } from 'node:path';
import { commands } from 'vscode';
import { BackupError, manifestName, type BackupSource } from '../../../engine';
import { formatBytes, joinPath } from '../../../engine/helpers';
import type { BackupSets } from '../../services/backups/backupSets';
import { fileUriOf } from '../../services/documents/remoteFiles';
import { t } from '../../ui/l10n';
import { pickOne, type Choice } from '../../ui/questions/ask';
import type { SelectedStream, Selection } from '../options/selection';

/** Prompts for a JSON file of the clicked backup or stream, and opens it. */
export async function openBackupFile(sets: BackupSets, { sources: [selected] }: Selection): Promise<void> {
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
  const [first] = choices;
  if (first === undefined)
    throw source.problem ?? new BackupError('notABackup', t('{0} contains no streams.', source.path));
  return choices.length === 1 ? first.value : await pickOne(t('Open File'), t('Which file or stream?'), choices);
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
  return await pickOne(t('Open File'), t('Which file of {0}?', name), choices);
}
