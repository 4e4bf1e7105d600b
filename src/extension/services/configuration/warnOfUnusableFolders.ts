import { commands, type Disposable } from 'vscode';
import { t } from '../../ui/l10n';
import type { Notifier } from '../../ui/notify';
import { folderSettingKey, type ConfigurationFolders } from './configurationFolders';

/** Warns once about each unusable entry of the setting, because its context silently loses its drift marks otherwise. */
export function warnOfUnusableFolders(folders: ConfigurationFolders, notifier: Notifier): Disposable {
  let reported = new Set<string>();
  const openSetting = {
    title: t('Open Settings'),
    run: () => commands.executeCommand('workbench.action.openWorkspaceSettings', folderSettingKey),
  };
  const check = () => {
    const messages = new Set(folders.listProblems().map(({ message }) => message));
    for (const message of messages) if (!reported.has(message)) notifier.warn(message, openSetting);
    reported = messages;
  };
  check();
  return folders.onDidChange(check);
}
