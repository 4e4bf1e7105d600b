import { realpath } from 'node:fs/promises';
import { resolve } from 'node:path';
import { workspace } from 'vscode';
import { BackupError, isInside } from '../../engine';
import { requiredText, type RawOptions } from '../commands/options/readOptions';
import { absolutePath } from '../commands/options/restoreOptions';
import type { BackupSets } from '../services/backups/backupSets';
import type { Connections } from '../services/contexts/connections';
import type { Contexts } from '../services/contexts/contexts';
import { t } from '../ui/l10n';

/**
 * Keeps an agent to what the person has opened. Its input may be dictated by any text that it has read, and VS Code's own
 * question before a tool can be answered once for all: so these are refusals, not questions.
 */
export class AgentLimits {
  constructor(
    private readonly contexts: Contexts,
    private readonly connections: Connections,
    private readonly sets: BackupSets,
  ) {}

  /** @throws BackupError `protectedContext` where it connects only when asked, and the person has not connected it */
  async assertOpen(context: string): Promise<void> {
    const isConnected = this.connections.stateOf(context).kind === 'connected';
    if (isConnected || (await this.contexts.mayConnectUnasked(context))) return;
    const text = t('Context {0} connects only when a person asks. Connect it in the Contexts view first.', context);
    throw new BackupError('protectedContext', text);
  }

  /** The context that an input names. @throws BackupError `invalidOption`, and as {@link assertOpen} */
  async context(input: RawOptions): Promise<string> {
    const context = requiredText(input, 'context');
    await this.assertOpen(context);
    return context;
  }

  /** The absolute path that an option names. @throws BackupError `invalidOption` unless it is in an open folder */
  async path(input: RawOptions, option: string): Promise<string> {
    const path = resolve(absolutePath(requiredText(input, option), option));
    const roots = (workspace.workspaceFolders ?? []).map(({ uri }) => uri.fsPath);
    for (const folder of [...roots, ...this.sets.folders().map((each) => each.path)]) {
      // By its name first: on Windows a mere look at `\\host\share` signs in there.
      if (isInside(folder, path) && (await isReallyInside(folder, path))) return path;
    }
    const text = t('{0} is not in the workspace or in a folder of the Backups view. Open its folder first.', path);
    throw new BackupError('invalidOption', text, { option });
  }
}

async function isReallyInside(folder: string, path: string): Promise<boolean> {
  try {
    return isInside(await realpath(folder), await realpath(path));
  } catch {
    return false;
  }
}
