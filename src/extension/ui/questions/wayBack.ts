import { AsyncLocalStorage } from 'node:async_hooks';

/** A question, by all that it says, and what was answered. */
interface Answered {
  question: string;
  answer: unknown;
  /** It stands between two questions: the way back leads past it. */
  isPassed?: boolean;
}

/** The questions of one command, from whatever function they are asked. */
interface Chain {
  /** Answers from before a person went back: they still count, and their questions are not asked again. */
  given: readonly Answered[];
  readonly asked: Answered[];
  /** Where the person went back to, and what they had said there. */
  readonly returnedTo?: Answered;
  /** Something was done that asking again does not undo. */
  isOver: boolean;
}

const chains = new AsyncLocalStorage<Chain>();

/** Thrown through the functions that ask, up to {@link withWayBack}. */
class WentBack extends Error {
  constructor(readonly chain: Chain) {
    // Not translated: it is caught, and never shown.
    super('The person went back to the question before.');
  }
}

/**
 * Has each question that is asked meanwhile lead back to the one before. For that `ask` is run again from its beginning, and
 * what was answered further up is not asked again. So between two questions it may only read; a run of the engine ends the
 * way back, and {@link endWayBack} does.
 */
export async function withWayBack<T>(ask: () => Promise<T>): Promise<T> {
  if (current() !== undefined) return await ask();
  let chain: Chain = { given: [], asked: [], isOver: false };
  for (;;) {
    const now = chain;
    try {
      return await chains.run(now, ask);
    } catch (error) {
      const last = now.asked.findLastIndex(isQuestion);
      const returnedTo = now.asked[last];
      if (!(error instanceof WentBack) || error.chain !== now || returnedTo === undefined) throw error;
      chain = { given: now.asked.slice(0, last), asked: [], returnedTo, isOver: false };
    } finally {
      now.isOver = true;
    }
  }
}

/** From here on nothing leads back to what was asked before. */
export function endWayBack(): void {
  const chain = current();
  if (chain !== undefined) chain.isOver = true;
}

export function hasWayBack(): boolean {
  return current()?.asked.some(isQuestion) ?? false;
}

/** Leaves the function that asks, for the question before. Only where there {@link hasWayBack}. */
export function goBack(): never {
  const chain = current();
  if (chain === undefined) throw new Error('There is no question to go back to.');
  throw new WentBack(chain);
}

/** What still counts as the answer to a question; undefined where it is to be asked. */
export function answerGiven(question: string): unknown {
  const chain = current();
  if (chain === undefined) return undefined;
  const at = chain.given.findIndex((each) => each.question === question);
  const answer = chain.given[at]?.answer;
  // A question that was not asked before may change all that follow.
  chain.given = at < 0 ? [] : chain.given.slice(at + 1);
  return answer;
}

/** What the person had answered here, where this is the question that they went back to. */
export function answerBefore(question: string): unknown {
  const returnedTo = current()?.returnedTo;
  return returnedTo?.question === question ? returnedTo.answer : undefined;
}

export function rememberAnswer(question: string, answer: unknown): void {
  current()?.asked.push({ question, answer });
}

/** The last question is about to be asked again. */
export function forgetAnswer(): void {
  current()?.asked.pop();
}

/** Asks something in a dialog of the system, which has no button back: whoever closes it is at the question before. */
export async function askInDialog<T>(question: string, ask: () => Promise<T | undefined>): Promise<T | undefined> {
  const answer = (answerGiven(question) as T | undefined) ?? (await ask());
  if (answer !== undefined) rememberAnswer(question, answer);
  else if (hasWayBack()) goBack();
  return answer;
}

/**
 * Has a person agree to something in a dialog of the system, where closing it means no. The way back leads past it: it is shown
 * again only where it says something else, or where a question before it was answered anew.
 *
 * @param text all that it says
 */
export async function agreeInDialog<T>(text: string, ask: () => Promise<T | undefined>): Promise<T | undefined> {
  const answer = (answerGiven(text) as T | undefined) ?? (await ask());
  if (answer !== undefined) current()?.asked.push({ question: text, answer, isPassed: true });
  return answer;
}

function isQuestion({ isPassed = false }: Answered): boolean {
  return !isPassed;
}

function current(): Chain | undefined {
  const chain = chains.getStore();
  return chain?.isOver === false ? chain : undefined;
}
