import { languages, workspace, type Disposable, type TextDocument, type Uri } from 'vscode';
import { messageOf } from '../../engine';
import { formatBytes, tryParseJson } from '../../engine/helpers';
import { uriSchemes } from '../ids';
import type { EntryDocuments } from '../services/buckets/entryDocuments';
import type { EntryContent } from '../services/buckets/readEntryContent';
import { Disposables } from '../services/disposables';
import { registerDocumentProvider } from '../ui/documents';
import { t } from '../ui/l10n';
import { sanitizeLine } from '../ui/sanitize';
import { formatHexDump } from './messagesText';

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
  return tryParseJson(text) !== undefined;
}

/**
 * Renders a value or object. Text is shown as it is stored. Anything else starts with a note that has the size and the
 * digest of the entire content, so that a diff also reveals a difference in the bytes that are not shown.
 */
function renderEntry(content: EntryContent): string {
  switch (content.kind) {
    case 'text':
      return content.text;
    case 'missing':
      return formatNote(content.reason);
    case 'large':
      return formatNote(
        t('The content is too large to show.'),
        t('Use Save As… to write it to a file.'),
        describeSize(content.size),
        content.digest,
      );
    case 'binary': {
      const { size, digest, firstBytes } = content;
      const note = formatNote(
        t('The content is binary. Use Save As… to write it to a file.'),
        firstBytes.length < size ? t('Only the first {0} are shown.', formatBytes(firstBytes.length)) : undefined,
        describeSize(size),
        digest,
      );
      return `${note}\n${formatHexDump(firstBytes).join('\n')}\n`;
    }
  }
}

/** Formats lines that describe the content and are not part of it. */
function formatNote(...lines: (string | undefined)[]): string {
  return lines.map((line) => (line === undefined ? '' : `# ${sanitizeLine(line)}\n`)).join('');
}

function describeSize(size: number): string {
  return t('Size in bytes: {0}', size);
}
