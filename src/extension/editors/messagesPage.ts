import { CodeLens, EventEmitter, languages, Range, type Disposable } from 'vscode';
import { bucketOf } from '../../engine/helpers';
import { commandId, uriSchemes, type CommandTarget, type MessagesCommandName } from '../ids';
import { Disposables } from '../services/disposables';
import type { MessagePages, ShownMessages } from '../services/documents/messagePages';
import { registerDocumentProvider } from '../ui/documents';
import { t } from '../ui/l10n';
import { sanitizeLine, escapeIcons } from '../ui/sanitize';
import { renderMessagesDocument } from './messagesText';

/** Command argument for a messages document. It is a class so that it can be distinguished from an options object. */
class MessagesTarget implements CommandTarget {
  constructor(readonly messages: string) {}
}

/**
 * Registers the provider that shows messages as read-only text. Messages are shown as stored, without redacting
 * secrets.
 */
export function registerMessagePages(pages: MessagePages): Disposable {
  const owned = new Disposables();
  const changes = owned.add(new EventEmitter<void>());
  owned.add(pages.onDidChange(() => changes.fire()));
  owned.add(
    registerDocumentProvider(
      uriSchemes.messages,
      {
        onDidChange: pages.onDidChange,
        provideTextDocumentContent: (uri) => {
          const page = pages.find(uri);
          return page === undefined
            ? t('These messages are no longer cached. Run JetStream: Show Messages to load them again.')
            : renderMessagesDocument(page);
        },
      },
      'asStored',
    ),
  );
  owned.add(
    languages.registerCodeLensProvider(
      { scheme: uriSchemes.messages },
      {
        onDidChangeCodeLenses: changes.event,
        provideCodeLenses: (document) => buildLenses(pages.find(document.uri), document.lineCount),
      },
    ),
  );
  return owned;
}

/**
 * Builds the CodeLenses: all actions above the first line, and the link to older messages again after the last message.
 */
function buildLenses(page: ShownMessages | undefined, lineCount: number): CodeLens[] {
  if (page === undefined) return [];
  const { query, form, page: messagePage } = page;
  const canRollBack = 'context' in page.of && bucketOf(page.of.stream) === undefined && messagePage.messages.length > 0;
  const target = new MessagesTarget(page.uri.toString());
  const createLens = (line: number, title: string, commandName: MessagesCommandName | 'rollBackStream') =>
    new CodeLens(new Range(line, 0, line, 0), {
      ...{ title: escapeIcons(sanitizeLine(title)), command: commandId(commandName), arguments: [target] },
    });
  const createOlderPageLenses = (line: number) =>
    messagePage.hasOlder ? [createLens(line, t('Older'), 'showOlderMessages')] : [];
  return [
    ...createOlderPageLenses(0),
    ...(messagePage.hasNewer ? [createLens(0, t('Newer'), 'showNewerMessages')] : []),
    createLens(0, messagePage.hasNewer ? t('Latest') : t('Reload'), 'showNewestMessages'),
    createLens(0, query.subject === undefined ? t('Subject: All') : t('Subject: {0}', query.subject), 'filterMessages'),
    createLens(0, t('Go to Sequence or Time'), 'goToMessage'),
    createLens(0, form === 'bytes' ? t('Show Text') : t('Show Hex'), 'toggleMessageBytes'),
    ...(canRollBack ? [createLens(0, t('Roll Back…'), 'rollBackStream')] : []),
    ...createOlderPageLenses(lineCount - 1),
  ];
}
