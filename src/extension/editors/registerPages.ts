import { Disposable } from 'vscode';
import type { Services } from '../createServices';
import { uriSchemes } from '../ids';
import { createMessagesProvider } from './messagesPage';
import { registerPageButtons } from './page/pageButtons';
import { registerPageDecorations } from './page/pageDecorations';
import { PageTexts } from './page/pageTexts';
import { createPlanProvider } from './planPage';
import { createResultProvider } from './resultPage';
import { createRunbookProvider } from './runbookPage';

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
