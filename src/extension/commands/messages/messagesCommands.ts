import type { MessageQuery } from '../../../engine';
import { isSubjectFilter } from '../../../engine/helpers';
import type { MessagesCommandName } from '../../ids';
import type { MessagePages, ShownMessages } from '../../services/documents/messagePages';
import { askSteps } from '../../ui/questions/ask';
import { t } from '../../ui/l10n';
import type { RowCommand } from '../options/command';
import { parseMessagePosition } from './parseMessagePosition';

/** Creates the commands that navigate, filter and format a messages document. */
export function messagesCommands(pages: MessagePages): Readonly<Record<MessagesCommandName, RowCommand>> {
  const goToPage = async (shown: ShownMessages, position: Omit<MessageQuery, 'limit' | 'subject'>) => {
    const { subject, limit } = shown.query;
    const query = { limit, ...(subject === undefined ? {} : { subject }), ...position };
    await pages.showPage(shown, query);
  };
  const onPage =
    (action: (shown: ShownMessages) => Promise<void>): RowCommand =>
    async (selection) => {
      await action(pages.shown(selection.messages));
    };
  return {
    showOlderMessages: onPage(async (shown) => {
      const [first] = shown.page.messages;
      if (shown.page.hasOlder) await goToPage(shown, first === undefined ? {} : { before: first.seq });
    }),
    showNewerMessages: onPage(async (shown) => {
      const last = shown.page.messages.at(-1);
      if (shown.page.hasNewer) await goToPage(shown, { from: (last?.seq ?? 0n) + 1n });
    }),
    showNewestMessages: onPage((shown) => goToPage(shown, {})),
    filterMessages: onPage(async (shown) => {
      const subject = await askText(t('Filter by Subject'), {
        prompt: t('Enter a subject (wildcards * and > are allowed), or leave empty to show all messages'),
        value: shown.query.subject ?? '',
        validate: (text) =>
          text === '' || isSubjectFilter(text)
            ? undefined
            : t('Type a subject such as orders.new, orders.* or orders.>.'),
      });
      if (subject === undefined) return;
      const { limit } = shown.query;
      const query = { limit, ...(subject === '' ? {} : { subject }) };
      await pages.showPage(shown, query);
    }),
    goToMessage: onPage(async (shown) => {
      const position = await askText(t('Go to Message'), {
        prompt: t('Enter a sequence number such as 1200, or a time such as 2026-12-23 10:00'),
        value: '',
        validate: (text) =>
          parseMessagePosition(text) === undefined ? t('Enter a valid sequence number or time.') : undefined,
      });
      const found = position === undefined ? undefined : parseMessagePosition(position);
      if (found !== undefined) await goToPage(shown, found);
    }),
    toggleMessageBytes: onPage(async (shown) => {
      pages.setForm(shown, shown.form === 'bytes' ? 'readable' : 'bytes');
      return Promise.resolve();
    }),
  };
}

async function askText(
  title: string,
  step: { prompt: string; value: string; validate: (text: string) => string | undefined },
): Promise<string | undefined> {
  let enteredText: string | undefined;
  await askSteps(title, () => [{ kind: 'text', ...step, apply: (text) => (enteredText = text) }]);
  return enteredText;
}
