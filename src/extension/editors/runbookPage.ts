import type { Runbooks } from '../services/recovery/runbooks';
import { t } from '../ui/l10n';
import { arrangeButtons } from './page/pageLine';
import type { PageProvider } from './page/pageTexts';
import { createReopenButton } from './runbookButtons';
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
