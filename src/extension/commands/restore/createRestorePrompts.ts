import type { BackupSets } from '../../services/backups/backupSets';
import type { ResultPages } from '../../services/documents/resultPages';
import type { Transfers } from '../../services/runs/transfers';
import type { EncryptionKeys } from '../../services/storage/encryptionKeys';
import type { Notifier } from '../../ui/notify';
import type { ContextPrompts } from '../contexts/contextPrompts';
import type { WritePrompts } from '../contexts/writePrompts';
import type { ConfigurationPrompts } from '../plan/configurationPrompts';
import { RestorePrompts } from './restorePrompts';
import { ReviewScreen } from './review/reviewScreen';

interface RestoreServices {
  transfers: Transfers;
  backupSets: BackupSets;
  pages: ResultPages;
  notifier: Notifier;
  keys: EncryptionKeys;
}

export function createRestorePrompts(
  { transfers, backupSets, pages, notifier, keys }: RestoreServices,
  prompts: { contexts: ContextPrompts; configurations: ConfigurationPrompts; writes: WritePrompts },
): RestorePrompts {
  const { contexts, configurations, writes } = prompts;
  const screen = new ReviewScreen(transfers, backupSets, contexts, keys, notifier);
  return new RestorePrompts(transfers, backupSets, contexts, screen, configurations, writes, pages, notifier);
}
