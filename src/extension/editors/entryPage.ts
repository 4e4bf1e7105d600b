import { languages, workspace, type Disposable, type TextDocument, type Uri } from 'vscode';
import { messageOf } from '../../engine';
import { parseJson } from '../../engine/helpers';
import { uriSchemes } from '../ids';
import type { EntryDocuments } from '../services/buckets/entryDocuments';
import { Disposables } from '../services/disposables';
import { registerDocumentProvider } from '../ui/documents';
import { t } from '../ui/l10n';
import { formatNote, renderEntry } from './entryText';

/** Maximum number of characters that are parsed to detect JSON. */
const maxJsonLength = 256 * 1024;

/** Registers the documents that show values and objects. */
export function registerEntryPages(documents: EntryDocuments): Disposable {
  const owned = new Disposables();
  // Show an error as text. VS Code would otherwise keep the previous value after a failed refresh.
  const provideTextDocumentContent = (uri: Uri) =>
    documents
      .contentOf(uri)
      .then(renderEntry, (error) => formatNote(t('Could not read the content.'), messageOf(error)));
  const provider = { onDidChange: documents.onDidChange, provideTextDocumentContent };
  owned.add(registerDocumentProvider(uriSchemes.entry, provider, 'asStored'));
  const highlighted = new WeakSet<TextDocument>();
  owned.add(
    workspace.onDidOpenTextDocument((document) => {
      // The event also fires when the user chooses another language.
      if (document.uri.scheme !== uriSchemes.entry || highlighted.has(document)) return;
      highlighted.add(document);
      if (isJson(document.getText())) void languages.setTextDocumentLanguage(document, 'json');
    }),
  );
  return owned;
}

function isJson(text: string): boolean {
  if (text.length > maxJsonLength || !/^\s*[[{]/.test(text)) return false;
  try {
    parseJson(text);
    return true;
  } catch {
    return false;
  }
}
