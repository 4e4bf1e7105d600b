import { commandId } from '../ids';
import type { Runbooks } from '../services/recovery/runbooks';
import { createCommandTarget } from '../ui/commandTarget';
import { t } from '../ui/l10n';
import { arrangeButtons, type PageButton } from './page/pageLine';
import type { PageProvider } from './page/pageTexts';
import { renderRunbook } from './runbookText';

/** Creates the provider that shows runbooks. */
export function createRunbookProvider(runbooks: Runbooks): PageProvider {
  return {
    onDidChange: runbooks.onDidChange,
    render: (uri) => {
      const page = runbooks.find(uri);
      if (page !== undefined) return renderRunbook(page);
      return [t('This runbook is from a previous window.'), '', ...arrangeButtons([createReopenButton(uri.query)])];
    },
  };
}

/** Creates the button that opens the runbook of a tab from a previous window. */
function createReopenButton(context: string): PageButton {
  const title = t('Open the Runbook for {0}', context);
  return { title, command: commandId('openRunbook'), targets: [createCommandTarget({ context })], isPrimary: true };
}
