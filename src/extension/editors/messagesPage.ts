import { bucketOf, redact } from '../../engine/helpers';
import type { CommandNameIn } from '../commandSpecs';
import { commandId } from '../ids';
import type { MessagePages, ShownMessages } from '../services/documents/messagePages';
import { createCommandTarget } from '../ui/commandTarget';
import { t } from '../ui/l10n';
import { toStepButtons } from '../ui/stepButtons';
import { renderMessagesDocument, type MessageButtons } from './messagesText';
import { arrangeButtons, type PageButton } from './page/pageLine';
import type { PageProvider } from './page/pageTexts';

/** Creates the provider that shows messages. They are shown as stored, without redacting secrets. */
export function createMessagesProvider(pages: MessagePages): PageProvider {
  return {
    onDidChange: pages.onDidChange,
    isShownAsStored: true,
    render: (uri) => {
      const page = pages.find(uri);
      return page === undefined
        ? [t('These messages are no longer cached.'), '', ...arrangeButtons(toStepButtons([{ kind: 'showMessages' }]))]
        : renderMessagesDocument(page, buildButtons(page));
    },
  };
}

function buildButtons({ uri, of, query, form, page }: ShownMessages): MessageButtons {
  const canRollBack = 'context' in of && bucketOf(of.stream) === undefined && page.messages.length > 0;
  const targets = [createCommandTarget({ messages: uri.toString() })];
  const createButton = (title: string, commandName: CommandNameIn<'messages'> | 'rollBackStream'): PageButton => ({
    title: redact(title),
    command: commandId(commandName),
    targets,
  });
  const older = page.hasOlder ? [{ ...createButton(t('Older'), 'showOlderMessages'), isPrimary: true }] : [];
  return {
    top: [
      ...older,
      ...(page.hasNewer ? [createButton(t('Newer'), 'showNewerMessages')] : []),
      createButton(page.hasNewer ? t('Latest') : t('Reload'), 'showNewestMessages'),
      createButton(t('Go to Sequence or Time'), 'goToMessage'),
      createButton(
        query.subject === undefined ? t('Subject: All') : t('Subject: {0}', query.subject),
        'filterMessages',
      ),
      createButton(form === 'bytes' ? t('Show Text') : t('Show Hex'), 'toggleMessageBytes'),
      ...(canRollBack ? [createButton(t('Roll Back…'), 'rollBackStream')] : []),
    ],
    bottom: older,
  };
}
