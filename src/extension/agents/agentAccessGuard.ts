import { workspace } from 'vscode';
import { BackupError } from '../../engine';
import { isInsideFolder, resolveLinks, resolvePath, traitsOf } from '../../engine/helpers';
import { resolveBackupPath } from '../commands/options/pathOptions';
import { readRequiredString, type RawOptions } from '../commands/options/readOptions';
import type { BackupSets } from '../services/backups/backupSets';
import type { Connections } from '../services/contexts/connections';
import type { Contexts } from '../services/contexts/contexts';
import { t } from '../ui/l10n';

/**
 * Restricts an AI agent to the contexts and folders that the user has opened. The checks reject a call instead of
 * prompting, because any text that the agent has read can dictate the tool input, and the user can approve VS Code's
 * tool confirmation permanently.
 */
export class AgentAccessGuard {
  constructor(
    private readonly contexts: Contexts,
    private readonly connections: Connections,
    private readonly sets: BackupSets,
  ) {}

  /**
   * Checks that an agent may use a context.
   *
   * @throws BackupError `protectedContext` if the context connects only on request and the user has not connected it.
   */
  async assertContextAllowed(context: string): Promise<void> {
    const isConnected = this.connections.stateOf(context).kind === 'connected';
    if (isConnected || (await this.contexts.canAutoConnect(context))) return;
    const text = t('Context {0} does not connect automatically. Connect it in the Contexts view first.', context);
    throw new BackupError('protectedContext', text);
  }

  /**
   * Reads the `context` option of a tool's input and checks that an agent may use that context.
   *
   * @throws BackupError `invalidOption`, or the error of {@link assertContextAllowed}.
   */
  async context(input: RawOptions): Promise<string> {
    const context = readRequiredString(input, 'context');
    await this.assertContextAllowed(context);
    return context;
  }

  /**
   * Reads a path option of a tool's input and returns it as an absolute path or a remote address.
   *
   * @throws BackupError `invalidOption` if the path is outside the workspace and the folders of the Backups view.
   */
  async readAllowedPath(input: RawOptions, option: string): Promise<string> {
    const path = resolvePath(resolveBackupPath(readRequiredString(input, option), option));
    // `resolveBackupPath` accepts only the remote locations that the Backups view shows.
    if (!traitsOf(path).isOnDisk) return path;
    const roots = (workspace.workspaceFolders ?? []).map(({ uri }) => uri.fsPath);
    for (const folder of [...roots, ...this.sets.folders().map((each) => each.path)]) {
      // Compare the path text first, because on Windows any access to `\\host\share` authenticates with that host.
      if (isInsideFolder(folder, path) && (await isRealPathInside(folder, path))) return path;
    }
    const text = t('{0} is not in the workspace or in a folder of the Backups view. Open its folder first.', path);
    throw new BackupError('invalidOption', text, { option });
  }
}

async function isRealPathInside(folder: string, path: string): Promise<boolean> {
  try {
    return isInsideFolder(await resolveLinks(folder), await resolveLinks(path));
  } catch {
    return false;
  }
}
