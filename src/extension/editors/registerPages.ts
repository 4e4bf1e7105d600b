import { Disposable } from 'vscode';
import { bucketOf, redact } from '../../engine/helpers';
import type { CommandNameIn } from '../commandSpecs';
import type { Services } from '../createServices';
import { commandId, uriSchemes } from '../ids';
import type { MessagePages, ShownMessages } from '../services/documents/messagePages';
import type { ResultPages } from '../services/documents/resultPages';
import type { Runbooks } from '../services/recovery/runbooks';
import { createCommandTarget } from '../ui/commandTarget';
import { t } from '../ui/l10n';
import { toStepButtons } from '../ui/stepButtons';
import { createPlanProvider } from './createPlanProvider';
import { renderMessagesDocument, type MessageButtons } from './messagesText';
import { registerPageButtons } from './page/pageButtons';
import { registerPageDecorations } from './page/pageDecorations';
import { arrangeButtons, type PageButton } from './page/pageLine';
import { PageTexts, type PageProvider } from './page/pageTexts';
import { renderResultPage } from './resultText';
import { renderRunbook } from './runbookText';

type PageServices = Pick<Services, 'plans' | 'pages' | 'messages' | 'runbooks'>;

/** Registers the documents that show plans, restore results, messages and runbooks, with their styles and buttons. */
export function registerPages({ plans, pages, messages, runbooks }: PageServices): Disposable {
  const texts = new PageTexts();
  return Disposable.from(
    texts,
    texts.register(uriSchemes.plan, createPlanProvider(plans)),
    texts.register(uriSchemes.result, createResultProvider(pages)),
    texts.register(uriSchemes.messages, createMessagesProvider(messages)),
    texts.register(uriSchemes.runbook, createRunbookProvider(runbooks)),
    registerPageDecorations(texts),
    registerPageButtons(texts),
  );
}

/** Creates the provider that shows messages. They are shown as stored, without redacting secrets. */
function createMessagesProvider(pages: MessagePages): PageProvider {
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

/** Creates the provider that shows restore results. */
function createResultProvider(pages: ResultPages): PageProvider {
  return {
    render: (uri) => {
      const page = pages.find(uri);
      return page === undefined
        ? [t('This result is no longer available. Only recent results from the current window are kept.')]
        : renderResultPage(page);
    },
  };
}

/** Creates the provider that shows runbooks. */
function createRunbookProvider(runbooks: Runbooks): PageProvider {
  return {
    onDidChange: runbooks.onDidChange,
    render: (uri) => {
      const page = runbooks.find(uri);
      if (page !== undefined) return renderRunbook(page);
      return [t('This runbook is from a previous window.'), '', ...arrangeButtons([createReopenButton(uri.query)])];
    },
  };
}

/** Creates the button that opens the runbook of a tab from a previous window. */
function createReopenButton(context: string): PageButton {
  const title = t('Open the Runbook for {0}', context);
  return { title, command: commandId('openRunbook'), targets: [createCommandTarget({ context })], isPrimary: true };
}
