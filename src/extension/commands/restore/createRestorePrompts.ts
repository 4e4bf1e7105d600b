import type { Services } from '../../createServices';
import type { ContextPrompts } from '../contexts/contextPrompts';
import type { WritePrompts } from '../contexts/writePrompts';
import type { ConfigurationPrompts } from '../plan/configurationPrompts';
import { RestorePrompts } from './restorePrompts';
import { ReviewScreen } from './review/reviewScreen';

type RestoreServices = Pick<Services, 'transfers' | 'backupSets' | 'pages' | 'notifier' | 'keys'>;

export function createRestorePrompts(
  { transfers, backupSets, pages, notifier, keys }: RestoreServices,
  prompts: { contexts: ContextPrompts; configurations: ConfigurationPrompts; writes: WritePrompts },
): RestorePrompts {
  const { contexts, configurations, writes } = prompts;
  const screen = new ReviewScreen(transfers, backupSets, contexts, keys, notifier);
  return new RestorePrompts(transfers, backupSets, contexts, screen, configurations, writes, pages, notifier);
}
