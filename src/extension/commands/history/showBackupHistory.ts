import type { BackupSets } from '../../services/backups/backupSets';
import type { ContextPrompts } from '../contexts/contextPrompts';
import type { RowCommand } from '../options/command';

export function createShowBackupHistoryCommand(
  _services: { backupSets: BackupSets },
  _contexts: ContextPrompts,
): RowCommand {
  return () => Promise.resolve();
}
