import { AsyncLocalStorage } from 'node:async_hooks';

/** A prompt, identified by its full text, and its answer. */
interface AnsweredPrompt {
  question: string;
  answer: unknown;
  /** Set for a confirmation dialog between two prompts, which back navigation skips. */
  isSkippedOnBack?: boolean;
}

/** The prompts of one command, regardless of which function shows them. */
interface PromptHistory {
  /** Answers from before the user went back. They remain valid, so their prompts are not shown again. */
  answersToReplay: readonly AnsweredPrompt[];
  readonly answeredPrompts: AnsweredPrompt[];
  /** The prompt that the user went back to, with its previous answer. */
  readonly returnedTo?: AnsweredPrompt;
  /**
   * Whether back navigation has ended, because the command finished or had a side effect that prompting again cannot
   * undo.
   */
  isEnded: boolean;
}

const historyStorage = new AsyncLocalStorage<PromptHistory>();

/** Unwinds the prompting functions up to {@link withBackNavigation}. */
class BackNavigationSignal extends Error {
  constructor(readonly history: PromptHistory) {
    // Not translated: this error is always caught and never shown.
    super('The user went back to the previous prompt.');
  }
}

/**
 * Runs `ask` with back navigation between its prompts. Going back reruns `ask` from the start and replays the earlier
 * answers without prompting, so `ask` must have no side effects between prompts. Starting an engine run or calling
 * {@link endBackNavigation} ends back navigation.
 */
export async function withBackNavigation<T>(ask: () => Promise<T>): Promise<T> {
  if (getActiveHistory() !== undefined) return await ask();
  let history: PromptHistory = { answersToReplay: [], answeredPrompts: [], isEnded: false };
  for (;;) {
    const attempt = history;
    try {
      return await historyStorage.run(attempt, ask);
    } catch (error) {
      const lastPromptIndex = attempt.answeredPrompts.findLastIndex(isBackTarget);
      const returnedTo = attempt.answeredPrompts[lastPromptIndex];
      if (!(error instanceof BackNavigationSignal) || error.history !== attempt || returnedTo === undefined)
        throw error;
      history = {
        answersToReplay: attempt.answeredPrompts.slice(0, lastPromptIndex),
        answeredPrompts: [],
        returnedTo,
        isEnded: false,
      };
    } finally {
      attempt.isEnded = true;
    }
  }
}

/** Ends back navigation, so that the user can no longer return to earlier prompts. */
export function endBackNavigation(): void {
  const history = getActiveHistory();
  if (history !== undefined) history.isEnded = true;
}

export function canGoBack(): boolean {
  return getActiveHistory()?.answeredPrompts.some(isBackTarget) ?? false;
}

/**
 * Aborts the prompting function to return to the previous prompt. Call this only if {@link canGoBack} returns true.
 */
export function goBack(): never {
  const history = getActiveHistory();
  if (history === undefined) throw new Error('There is no previous prompt.');
  throw new BackNavigationSignal(history);
}

/** Returns the answer to replay for a prompt, or undefined if the prompt must be shown. */
export function takeReplayedAnswer(question: string): unknown {
  const history = getActiveHistory();
  if (history === undefined) return undefined;
  const index = history.answersToReplay.findIndex((each) => each.question === question);
  const answer = history.answersToReplay[index]?.answer;
  // Discard all remaining answers if this prompt was not shown before. Otherwise keep only the answers that follow it.
  history.answersToReplay = index < 0 ? [] : history.answersToReplay.slice(index + 1);
  return answer;
}

/** Returns the user's previous answer if this is the prompt that they went back to. */
export function getPreviousAnswer(question: string): unknown {
  const returnedTo = getActiveHistory()?.returnedTo;
  return returnedTo?.question === question ? returnedTo.answer : undefined;
}

export function rememberAnswer(question: string, answer: unknown): void {
  getActiveHistory()?.answeredPrompts.push({ question, answer });
}

/** Discards the last answer, because its prompt is about to be shown again. */
export function discardLastAnswer(): void {
  getActiveHistory()?.answeredPrompts.pop();
}

/** Prompts with a system dialog, which has no Back button. Closing the dialog returns to the previous prompt. */
export async function askInDialog<T>(question: string, ask: () => Promise<T | undefined>): Promise<T | undefined> {
  const answer = (takeReplayedAnswer(question) as T | undefined) ?? (await ask());
  if (answer !== undefined) rememberAnswer(question, answer);
  else if (canGoBack()) goBack();
  return answer;
}

/**
 * Asks for confirmation in a system dialog, where closing it means no. Back navigation skips the dialog. It is shown
 * again only if its text changes or an earlier prompt is answered again.
 *
 * @param text The full text of the dialog.
 */
export async function confirmInDialog<T>(text: string, ask: () => Promise<T | undefined>): Promise<T | undefined> {
  const answer = (takeReplayedAnswer(text) as T | undefined) ?? (await ask());
  if (answer !== undefined) getActiveHistory()?.answeredPrompts.push({ question: text, answer, isSkippedOnBack: true });
  return answer;
}

function isBackTarget({ isSkippedOnBack = false }: AnsweredPrompt): boolean {
  return !isSkippedOnBack;
}

function getActiveHistory(): PromptHistory | undefined {
  const history = historyStorage.getStore();
  return history?.isEnded === false ? history : undefined;
}
