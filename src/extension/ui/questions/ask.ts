import {
  getPreviousAnswer,
  takeReplayedAnswer,
  discardLastAnswer,
  goBack,
  canGoBack,
  rememberAnswer,
} from './backNavigation';
import { showModal } from './dialogs';
import { showStep, type Choice, type Choices, type Step, type TextStep } from './inputs';
import { isRowLost } from './lostRow';

export type { Choice, PickStep, Step, TextStep } from './inputs';

/**
 * Shows a sequence of prompts. Each has a Back button, except for the first if the command has shown no earlier prompt.
 *
 * @param steps Returns the full list of steps based on the answers so far. Each answer is passed to its step's `apply`.
 * An answer may change later steps but never earlier ones.
 * @param options Set `hasCounter` to false if the answers add steps, so that the user does not see a growing total.
 * @returns Whether the user completed all steps.
 */
export async function runPromptSteps(
  title: string,
  steps: () => readonly Step[],
  { hasCounter = true } = {},
): Promise<boolean> {
  let index = 0;
  for (;;) {
    const currentSteps = steps();
    const step = currentSteps[index];
    if (step === undefined) return true;
    const question = [title, step.prompt].join('\n');
    const totalSteps = currentSteps.length;
    const counter = hasCounter && totalSteps > 1 ? { step: index + 1, totalSteps } : undefined;
    const position = { title, counter, hasBackButton: index > 0 || canGoBack() };
    const answer = await showStep(step, position, {
      replayed: takeReplayedAnswer(question),
      prefilled: getPreviousAnswer(question),
    });
    if (answer === 'cancel') return false;
    if (answer !== 'back') {
      rememberAnswer(question, answer.value);
      index += 1;
    } else if (index === 0) {
      goBack();
    } else {
      discardLastAnswer();
      index -= 1;
    }
  }
}

/** Prompts the user to type a text. Returns undefined if the user cancels. */
export async function promptForText(
  title: string,
  step: Omit<TextStep, 'kind' | 'apply'>,
): Promise<string | undefined> {
  let entered: string | undefined;
  await runPromptSteps(title, () => [{ ...step, kind: 'text', apply: (text: string) => (entered = text) }]);
  return entered;
}

/**
 * Prompts the user to pick one item. Returns undefined if the user cancels.
 *
 * @param active The preselected value. Default: the first item.
 */
export async function pickOne<T>(
  title: string,
  prompt: string,
  choices: Choices<T>,
  active?: T,
): Promise<T | undefined> {
  let chosen: T | undefined;
  await runPromptSteps(title, () => [{ kind: 'pick', prompt, choices, active, apply: (value: T) => (chosen = value) }]);
  return chosen;
}

/** Returns whether a list needs no prompt, because it has one choice and the command has not lost its row. */
export function hasOnlyChoice(choices: readonly unknown[]): boolean {
  return choices.length === 1 && !isRowLost();
}

/** Returns the only choice, or else prompts like {@link pickOne}. */
export async function pickIfSeveral<T>(
  title: string,
  prompt: string,
  choices: readonly Choice<T>[],
  active?: T,
): Promise<T | undefined> {
  return hasOnlyChoice(choices) ? choices[0]?.value : await pickOne(title, prompt, choices, active);
}

/** Prompts the user to select any number of items. Returns undefined if the user cancels or selects none. */
export async function pickMany<T>(
  title: string,
  prompt: string,
  choices: Choices<T>,
  preselected: readonly T[] = [],
): Promise<T[] | undefined> {
  let chosen: T[] = [];
  await runPromptSteps(title, () => [
    { kind: 'tick', prompt, choices, ticked: preselected, apply: (values: T[]) => (chosen = values) },
  ]);
  return chosen.length === 0 ? undefined : chosen;
}

/**
 * Asks for confirmation in a modal dialog. Any response other than the button counts as no.
 *
 * @param detail Text that may span several lines. Escape any names in it with `escapeInvisible`.
 */
export async function confirm(question: string, detail: string, button: string): Promise<boolean> {
  return (await showModal('warning', question, detail, button)) === button;
}
