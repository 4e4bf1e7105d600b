import type { BackupSets } from '../../services/backups/backupSets';
import type { Drafts } from '../../services/documents/drafts';
import type { ResultPages } from '../../services/documents/resultPages';
import type { Transfers } from '../../services/runs/transfers';
import type { Notifier } from '../../ui/notify';
import type { ContextPrompts } from '../contexts/contextPrompts';
import type { WritePrompts } from '../contexts/writePrompts';
import type { ConfigurationPrompts } from '../plan/configurationPrompts';
import { ExistingStreamPrompts } from './existingStreamPrompts';
import { RestoreChangePrompts } from './restoreChangePrompts';
import { RestorePrompts } from './restorePrompts';

interface RestoreServices {
  transfers: Transfers;
  backupSets: BackupSets;
  drafts: Drafts;
  pages: ResultPages;
  notifier: Notifier;
}

export function createRestorePrompts(
  { transfers, backupSets, drafts, pages, notifier }: RestoreServices,
  prompts: { contexts: ContextPrompts; configurations: ConfigurationPrompts; writes: WritePrompts },
): RestorePrompts {
  const { contexts, configurations, writes } = prompts;
  const existingStreams = new ExistingStreamPrompts(contexts, configurations);
  const changes = new RestoreChangePrompts(contexts, drafts, notifier);
  return new RestorePrompts(transfers, backupSets, contexts, existingStreams, changes, writes, pages, notifier);
}
