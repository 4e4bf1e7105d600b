import type { Disposable } from 'vscode';
import { uriSchemes } from '../ids';
import type { ResultPages } from '../services/documents/resultPages';
import { registerDocumentProvider } from '../ui/documents';
import { t } from '../ui/l10n';
import { renderResultPage } from './resultText';

/** Registers the provider that shows restore results as read-only text. */
export function registerResultPages(pages: ResultPages): Disposable {
  return registerDocumentProvider(uriSchemes.result, {
    provideTextDocumentContent: (uri) => {
      const page = pages.find(uri);
      return page === undefined
        ? t('This result is no longer available. Only recent results from the current window are kept.')
        : renderResultPage(page);
    },
  });
}
