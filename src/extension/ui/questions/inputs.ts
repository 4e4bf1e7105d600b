import {
  QuickInputButtons,
  ThemeIcon,
  window,
  type QuickInput,
  type QuickInputButton,
  type QuickPick,
  type QuickPickItem,
} from 'vscode';
import { showUnrecordedOpenDialog, sanitizeItem } from './dialogs';
import { explainLostRow } from './lostRow';
import { withLocalTimes } from '../format';
import { t } from '../l10n';
import { sanitizeLine } from '../sanitize';

/** A quick pick item with an associated value. */
export interface Choice<T> extends QuickPickItem {
  value: T;
  /** Set for an informational item in a multi-select list. It cannot be selected. */
  fixed?: true;
}

/** The items of a quick pick. While a promise is pending, the quick pick is shown with a busy indicator. */
export type Choices<T> = readonly Choice<T>[] | Promise<readonly Choice<T>[]>;

interface BaseStep {
  prompt: string;
}

/** A step that prompts for a line of text. */
export interface TextStep extends BaseStep {
  kind: 'text';
  placeholder?: string;
  value?: string;
  /** Whether to mask the input and keep it out of the window's history. */
  secret?: boolean;
  /** Whether to add a button that opens a file dialog. */
  file?: boolean;
  /** Returns an error message, or undefined if the text is valid. */
  validate?(text: string): string | undefined | Promise<string | undefined>;
  apply(text: string): void;
}

/** A step that prompts for one item. */
export interface PickStep<T> extends BaseStep {
  kind: 'pick';
  choices: Choices<T>;
  /** The preselected value. Default: the first item. */
  active?: T;
  /** Whether to preselect no item, so that Enter alone chooses nothing. */
  hasNoDefault?: boolean;
  apply(value: T): void;
}

/** A step that prompts for any number of items. An empty selection is a valid answer. */
interface MultiPickStep<T> extends BaseStep {
  kind: 'tick';
  choices: Choices<T>;
  ticked: readonly T[];
  apply(values: T[]): void;
}

// A prompt step of any kind. The value type is `any`, because only the code that creates a step knows it.
// eslint-disable-next-line @typescript-eslint/no-explicit-any
export type Step = TextStep | PickStep<any> | MultiPickStep<any>;

/** Position of a prompt within a sequence of prompts. */
interface StepPosition {
  title: string;
  /** Number of the prompt and of all prompts. Undefined if no counter is shown. */
  counter: { step: number; totalSteps: number } | undefined;
  hasBackButton: boolean;
}

/** The user's answer: a text or the labels of the chosen items. Opaque outside this module. */
interface StepAnswer {
  value: string | readonly string[] | undefined;
}

/** Earlier answers to the same prompt. */
interface EarlierAnswers {
  /** An answer that is reused without prompting. */
  replayed: unknown;
  /** An answer that is prefilled in the prompt. */
  prefilled: unknown;
}

type Answer = StepAnswer | 'back' | 'cancel';

const openFileButton: QuickInputButton = { iconPath: new ThemeIcon('folder-opened'), tooltip: t('Choose a file') };

/** Shows one prompt and applies its answer. */
export async function showStep(step: Step, position: StepPosition, earlier: EarlierAnswers): Promise<Answer> {
  return step.kind === 'text'
    ? await showInputBox(step, position, earlier)
    : await showQuickPick(step, position, earlier);
}

async function showInputBox(
  step: TextStep,
  position: StepPosition,
  { replayed, prefilled }: EarlierAnswers,
): Promise<Answer> {
  // Validate the earlier answer again, because the text to confirm may have changed since.
  if (typeof replayed === 'string' && (await step.validate?.(replayed)) === undefined) {
    step.apply(replayed);
    return { value: replayed };
  }
  const input = window.createInputBox();
  Object.assign(input, buildCommonInputProperties(position), {
    prompt: sanitizeLine(withLocalTimes(step.prompt)),
    value: typeof prefilled === 'string' ? prefilled : (step.value ?? ''),
    password: step.secret === true,
  });
  if (step.placeholder !== undefined) input.placeholder = step.placeholder;
  if (step.file) input.buttons = [...input.buttons, openFileButton];
  const validateInput = async (): Promise<boolean> => {
    const text = input.value;
    const problem = await step.validate?.(text.trim());
    // Ignore the result of a slow validation if the text has changed since.
    if (text === input.value) input.validationMessage = problem === undefined ? undefined : sanitizeLine(problem);
    return problem === undefined;
  };
  return await waitForAnswer(input, (done, withFileDialog) => {
    input.onDidChangeValue(() => void validateInput());
    input.onDidAccept(async () => {
      if (!(await validateInput())) return;
      const text = step.secret ? input.value : input.value.trim();
      step.apply(text);
      done({ value: step.secret ? undefined : text });
    });
    input.onDidTriggerButton(async (button) => {
      if (button !== openFileButton) return;
      await withFileDialog(async () => {
        input.value = (await showUnrecordedOpenDialog({ title: step.prompt })) ?? input.value;
      });
      await validateInput();
    });
  });
}

async function showQuickPick<T>(
  step: PickStep<T> | MultiPickStep<T>,
  position: StepPosition,
  { replayed, prefilled }: EarlierAnswers,
): Promise<Answer> {
  const replayedChoices = replayed === undefined ? [] : await findReplayedChoices(step, replayed);
  if (step.kind === 'tick' ? replayed !== undefined : replayedChoices.length > 0)
    return applySelection(step, replayedChoices);
  const picker = window.createQuickPick<Choice<T>>();
  Object.assign(picker, buildCommonInputProperties(position), {
    placeholder: sanitizeLine(withLocalTimes(explainLostRow(step.prompt))),
    matchOnDescription: true,
    matchOnDetail: true,
    canSelectMany: step.kind === 'tick',
  });
  picker.onDidChangeSelection((rows) => {
    const selectable = rows.filter(({ fixed }) => fixed !== true);
    if (step.kind === 'tick' && selectable.length < rows.length) picker.selectedItems = selectable;
  });
  const { choices } = step;
  // If the items are already available, add and preselect them before the user can press Enter.
  if (!(choices instanceof Promise)) fillQuickPick(picker, step, choices.map(sanitizeItem), prefilled);
  let isFilled = !(choices instanceof Promise);
  return await waitForAnswer(picker, async (done) => {
    picker.onDidAccept(() => {
      if (!isFilled || (step.kind === 'pick' && picker.selectedItems.length === 0)) return;
      done(applySelection(step, picker.selectedItems));
    });
    if (!(choices instanceof Promise)) return;
    picker.busy = true;
    fillQuickPick(picker, step, (await choices).map(sanitizeItem), prefilled);
    isFilled = true;
    picker.busy = false;
  });
}

/** Fills the quick pick and preselects the previous answer, or the step's default if there is none. */
function fillQuickPick<T>(
  picker: QuickPick<Choice<T>>,
  step: PickStep<T> | MultiPickStep<T>,
  rows: readonly Choice<T>[],
  prefilled: unknown,
): void {
  picker.items = rows;
  const previousItems = Array.isArray(prefilled) ? rows.filter((row) => prefilled.includes(itemKeyOf(row))) : [];
  if (step.kind === 'tick') {
    picker.selectedItems =
      prefilled === undefined ? rows.filter(({ value }) => step.ticked.includes(value)) : previousItems;
  } else {
    const [active = rows.find(({ value }) => value === step.active)] = previousItems;
    if (active !== undefined) picker.activeItems = [active];
    else if (step.hasNoDefault) picker.activeItems = [];
  }
}

async function findReplayedChoices<T>(
  { choices }: PickStep<T> | MultiPickStep<T>,
  replayed: unknown,
): Promise<Choice<T>[]> {
  const names: readonly unknown[] = Array.isArray(replayed) ? replayed : [];
  return (await choices).map(sanitizeItem).filter((row) => names.includes(itemKeyOf(row)));
}

function applySelection<T>(step: PickStep<T> | MultiPickStep<T>, rows: readonly Choice<T>[]): StepAnswer {
  const [first] = rows;
  if (step.kind === 'tick') step.apply(rows.map(({ value }) => value));
  else if (first !== undefined) step.apply(first.value);
  return { value: rows.map(itemKeyOf) };
}

/** Returns a key that identifies an item, even after the list is reloaded. */
function itemKeyOf({ label, detail = '' }: QuickPickItem): string {
  return `${label}\n${detail}`;
}

/**
 * Returns the properties shared by all prompts. A prompt stays open when it loses focus, so that the user can copy an
 * address or password from another window.
 */
function buildCommonInputProperties({
  title,
  counter,
  hasBackButton,
}: StepPosition): Partial<QuickInput> & { buttons: readonly QuickInputButton[] } {
  return {
    title: sanitizeLine(title),
    ignoreFocusOut: true,
    buttons: hasBackButton ? [QuickInputButtons.Back] : [],
    ...counter,
  };
}

/**
 * Runs `work`, which shows a file dialog, and then shows the prompt again. The dialog may itself be a quick pick that
 * hides the prompt.
 */
type WithFileDialog = (work: () => Promise<void>) => Promise<void>;

/** Shows an input until one of its events provides an answer. Closing the input cancels it. */
async function waitForAnswer(
  input: QuickInput & Pick<QuickPick<QuickPickItem>, 'onDidTriggerButton'>,
  listen: (done: (answer: Answer) => void, withFileDialog: WithFileDialog) => unknown,
): Promise<Answer> {
  let isFileDialogOpen = false;
  const withFileDialog: WithFileDialog = async (work) => {
    isFileDialogOpen = true;
    try {
      await work();
    } finally {
      isFileDialogOpen = false;
      input.show();
    }
  };
  try {
    return await new Promise<Answer>((resolve, reject) => {
      input.onDidHide(() => isFileDialogOpen || resolve('cancel'));
      input.onDidTriggerButton((button) => button === QuickInputButtons.Back && resolve('back'));
      input.show();
      Promise.resolve(listen(resolve, withFileDialog)).catch(reject);
    });
  } finally {
    input.dispose();
  }
}
