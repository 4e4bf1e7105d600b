import type { MessageQuery } from '../../../engine';
import { isSubjectFilter, parseMessagePosition } from '../../../engine/helpers';
import type { CommandNameIn } from '../../commandSpecs';
import type { MessagePages, ShownMessages } from '../../services/documents/messagePages';
import { promptForText } from '../../ui/questions/ask';
import { t } from '../../ui/l10n';
import type { RowCommand } from '../options/command';

type Position = Omit<MessageQuery, 'limit' | 'subject'>;

/** Creates the commands that navigate, filter and format a messages document. */
export function createMessagesCommands(pages: MessagePages): Readonly<Record<CommandNameIn<'messages'>, RowCommand>> {
  const goToPage = (shown: ShownMessages, position: Position) => pages.showPage(shown, withPosition(shown, position));
  const createPageCommand =
    (action: (shown: ShownMessages) => Promise<void>): RowCommand =>
    async (selection) => {
      await action(pages.requirePage(selection.messages));
    };
  return {
    showOlderMessages: createPageCommand(async (shown) => {
      const [first] = shown.page.messages;
      if (shown.page.hasOlder) await goToPage(shown, first === undefined ? {} : { before: first.seq });
    }),
    showNewerMessages: createPageCommand(async (shown) => {
      const last = shown.page.messages.at(-1);
      if (shown.page.hasNewer) await goToPage(shown, { from: (last?.seq ?? 0n) + 1n });
    }),
    showNewestMessages: createPageCommand((shown) => goToPage(shown, {})),
    filterMessages: createPageCommand(async (shown) => {
      const subject = await promptForText(t('Filter by Subject'), {
        prompt: t('Enter a subject (wildcards * and > are allowed), or leave empty to show all messages'),
        value: shown.query.subject ?? '',
        validate: (text) =>
          text === '' || isSubjectFilter(text)
            ? undefined
            : t('Type a subject such as orders.new, orders.* or orders.>.'),
      });
      if (subject === undefined) return;
      const { limit, force = false } = shown.query;
      const query = { limit, force, ...(subject === '' ? {} : { subject }) };
      await pages.showPage(shown, query);
    }),
    goToMessage: createPageCommand(async (shown) => {
      const position = await promptForText(t('Go to Message'), {
        prompt: t('Enter a sequence number such as 1200, or a time such as 2026-12-23 10:00'),
        value: '',
        validate: (text) =>
          parseMessagePosition(text) === undefined ? t('Enter a valid sequence number or time.') : undefined,
      });
      const parsedPosition = position === undefined ? undefined : parseMessagePosition(position);
      if (parsedPosition === undefined) return;
      const start = 'seq' in parsedPosition ? { from: parsedPosition.seq } : { since: parsedPosition.time };
      await pages.goTo(shown, withPosition(shown, start));
    }),
    toggleMessageBytes: createPageCommand(async (shown) => {
      pages.setBodyFormat(shown, shown.form === 'bytes' ? 'readable' : 'bytes');
      return Promise.resolve();
    }),
  };
}

/** Returns the query of a page for another position in its stream. */
function withPosition({ query: { subject, limit, force = false } }: ShownMessages, position: Position): MessageQuery {
  return { limit, force, ...(subject === undefined ? {} : { subject }), ...position };
}
