import type { ResultPages } from '../services/documents/resultPages';
import { t } from '../ui/l10n';
import type { PageProvider } from './page/pageTexts';
import { renderResultPage } from './resultText';

/** Creates the provider that shows restore results. */
export function createResultProvider(pages: ResultPages): PageProvider {
  return {
    render: (uri) => {
      const page = pages.find(uri);
      return page === undefined
        ? [t('This result is no longer available. Only recent results from the current window are kept.')]
        : renderResultPage(page);
    },
  };
}
