import { showModal } from './dialogs';
import { showStep, type Choices, type Step } from './inputs';
import { answerBefore, answerGiven, forgetAnswer, goBack, hasWayBack, rememberAnswer } from './wayBack';

export type { Choice, Step, StepButton, TextStep } from './inputs';

/**
 * Asks one question after another, with a button back from each but the first; from that too where something was asked
 * before by the same command.
 *
 * @param steps the whole list as it follows from the answers so far; each answer goes to its step's `apply`. An answer
 * may change what comes after it, never what came before.
 * @returns whether all were answered
 */
export async function askSteps(title: string, steps: () => readonly Step[]): Promise<boolean> {
  let index = 0;
  for (;;) {
    const list = steps();
    const step = list[index];
    if (step === undefined) return true;
    const question = [title, step.prompt].join('\n');
    const place = { title, step: index + 1, total: list.length, hasWayBack: index > 0 || hasWayBack() };
    const answer = await showStep(step, place, { given: answerGiven(question), before: answerBefore(question) });
    if (answer === 'cancel') return false;
    if (answer !== 'back') {
      rememberAnswer(question, answer.said);
      index += 1;
    } else if (index === 0) {
      goBack();
    } else {
      forgetAnswer();
      index -= 1;
    }
  }
}

/**
 * Lets choose one of several; undefined where the person gave up.
 *
 * @param active the one that Enter takes; the first unless told
 */
export async function pickOne<T>(
  title: string,
  prompt: string,
  choices: Choices<T>,
  active?: T,
): Promise<T | undefined> {
  let chosen: T | undefined;
  await askSteps(title, () => [{ kind: 'pick', prompt, choices, active, apply: (value: T) => (chosen = value) }]);
  return chosen;
}

/** Lets tick any number of several; undefined where the person gave up or ticked none. */
export async function pickMany<T>(
  title: string,
  prompt: string,
  choices: Choices<T>,
  ticked: readonly T[] = [],
): Promise<T[] | undefined> {
  let chosen: T[] = [];
  await askSteps(title, () => [{ kind: 'tick', prompt, choices, ticked, apply: (values: T[]) => (chosen = values) }]);
  return chosen.length === 0 ? undefined : chosen;
}

/**
 * Asks in a dialog that nothing else can be done beside. Everything but the button means no.
 *
 * @param detail may have several lines: names in it go through `visible`
 */
export async function confirm(question: string, detail: string, button: string): Promise<boolean> {
  return (await showModal('warning', question, detail, button)) === button;
}
