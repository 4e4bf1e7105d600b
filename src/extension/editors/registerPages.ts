import { Disposable } from 'vscode';
import type { MessagePages } from '../services/documents/messagePages';
import type { PlanPages } from '../services/documents/planPages';
import type { ResultPages } from '../services/documents/resultPages';
import type { Runbooks } from '../services/recovery/runbooks';
import { registerMessagePages } from './messagesPage';
import { registerPlanPages } from './planPage';
import { registerResultPages } from './resultPage';
import { registerRunbookPages } from './runbookPage';

interface PageServices {
  plans: PlanPages;
  pages: ResultPages;
  messages: MessagePages;
  runbooks: Runbooks;
}

/** Registers the documents that show plans, restore results, messages and runbooks. */
export function registerPages({ plans, pages, messages, runbooks }: PageServices): Disposable {
  return Disposable.from(
    registerPlanPages(plans),
    registerResultPages(pages),
    registerMessagePages(messages),
    registerRunbookPages(runbooks),
  );
}
