import type { Disposable } from 'vscode';
import { uriSchemes } from '../ids';
import type { ResultPages } from '../services/documents/resultPages';
import { provideDocuments } from '../ui/documents';
import { t } from '../ui/l10n';
import { resultPageText } from './resultText';

/** Registers the provider that shows restore results as read-only text. */
export function registerResultPages(pages: ResultPages): Disposable {
  return provideDocuments(uriSchemes.result, {
    provideTextDocumentContent: (uri) => {
      const page = pages.find(uri);
      return page === undefined
        ? t('This result is from a previous window and is no longer available.')
        : resultPageText(page);
    },
  });
}
