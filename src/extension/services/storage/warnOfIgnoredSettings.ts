import { commands, Disposable, env, Uri, workspace } from 'vscode';
import { isObject, parseJsonc } from '../../../engine/helpers';
import { t } from '../../ui/l10n';
import type { Notifier } from '../../ui/notify';
import { readUserSetting } from '../settings';
import { recipientsSettingKey } from './encryptionKeys';
import { locationSettingKey } from './locationSetting';

/**
 * Warns once per window and setting if workspace or remote settings have recipients or backup locations that the user
 * settings lack. VS Code hides such values from extensions, so this reads the settings files.
 *
 * @param globalStorage The extension's folder in `User/globalStorage`, which locates the remote settings.
 */
export function warnOfIgnoredSettings(globalStorage: Uri, notifier: Notifier): Disposable {
  const reportedKeys = new Set<string>();
  const check = async () => {
    for (const file of listSettingsFiles(globalStorage)) {
      for (const key of findIgnoredKeys(await readSettings(file))) {
        if (reportedKeys.has(key)) continue;
        reportedKeys.add(key);
        const run = () => commands.executeCommand('workbench.action.openApplicationSettingsJson');
        notifier.warn(describeIgnoredSetting(key, file), { title: t('Open User Settings'), run });
      }
    }
  };
  const checkIfSettings = ({ path }: Uri) => void (/(\/settings\.json|\.code-workspace)$/.test(path) && check());
  const watcher = workspace.createFileSystemWatcher('**/.vscode/settings.json');
  void check();
  return Disposable.from(
    watcher,
    watcher.onDidCreate(checkIfSettings),
    watcher.onDidChange(checkIfSettings),
    workspace.onDidSaveTextDocument(({ uri }) => checkIfSettings(uri)),
    workspace.onDidChangeWorkspaceFolders(check),
  );
}

function listSettingsFiles(globalStorage: Uri): Uri[] {
  const { workspaceFolders = [], workspaceFile } = workspace;
  return [
    ...workspaceFolders.map(({ uri }) => Uri.joinPath(uri, '.vscode', 'settings.json')),
    ...(workspaceFile === undefined ? [] : [workspaceFile]),
    ...(env.remoteName === undefined ? [] : [Uri.joinPath(globalStorage, '../../../Machine/settings.json')]),
  ];
}

/** Returns undefined if the file is missing or invalid. */
async function readSettings(file: Uri): Promise<unknown> {
  try {
    const text = new TextDecoder().decode(await workspace.fs.readFile(file));
    // Most files do not need to be parsed.
    const json = text.includes('"jetstream.') ? parseJsonc(text) : undefined;
    return file.path === workspace.workspaceFile?.path && isObject(json) ? json['settings'] : json;
  } catch {
    return undefined;
  }
}

function findIgnoredKeys(settings: unknown): string[] {
  const entriesOf = (value: unknown): unknown[] => [value ?? []].flat();
  const idOf = (entry: unknown) => (isObject(entry) ? entry['url'] : entry);
  return [recipientsSettingKey, locationSettingKey].filter((key) => {
    const used = entriesOf(readUserSetting(key));
    return (
      isObject(settings) && entriesOf(settings[key]).some((entry) => !used.some((each) => idOf(each) === idOf(entry)))
    );
  });
}

function describeIgnoredSetting(key: string, file: Uri): string {
  const path = workspace.asRelativePath(file);
  return key === recipientsSettingKey
    ? t('Backups are not encrypted to the keys in {0}, because "{1}" works only in your user settings.', path, key)
    : t('The backup locations in {0} are ignored, because "{1}" works only in your user settings.', path, key);
}
