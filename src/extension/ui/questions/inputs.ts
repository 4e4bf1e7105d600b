import {
  QuickInputButtons,
  ThemeIcon,
  window,
  type QuickInput,
  type QuickInputButton,
  type QuickPick,
  type QuickPickItem,
} from 'vscode';
import { openDialog, shownItem } from './dialogs';
import { t } from '../l10n';
import { shown } from '../shown';

/** A row to choose, and what it stands for. */
export interface Choice<T> extends QuickPickItem {
  value: T;
  /** It is only told, among others that can be ticked. */
  fixed?: true;
}

/** Rows to choose from. While they are still being read, the question is there and says so. */
export type Choices<T> = readonly Choice<T>[] | Promise<readonly Choice<T>[]>;

/** A button in the title of a question. It answers nothing: the question waits, with all that was typed. */
export interface StepButton {
  /** Name of one of VS Code's icons. */
  icon: string;
  title: string;
  /** Never rejects. */
  run(): Promise<void>;
}

interface AnyStep {
  prompt: string;
  buttons?: readonly StepButton[];
}

/** A line of text to type. */
export interface TextStep extends AnyStep {
  kind: 'text';
  placeholder?: string;
  value?: string;
  /** Shows dots, and keeps the text out of the window's history. */
  secret?: boolean;
  /** Adds a button that opens a file dialog. */
  file?: boolean;
  /** What is wrong with the text, or undefined. */
  validate?(text: string): string | undefined | Promise<string | undefined>;
  apply(text: string): void;
}

/** One row to choose. */
export interface PickStep<T> extends AnyStep {
  kind: 'pick';
  choices: Choices<T>;
  /** The one that Enter takes; the first unless told. */
  active?: T;
  apply(value: T): void;
}

/** Any number of rows to tick; none is an answer too. */
export interface TickStep<T> extends AnyStep {
  kind: 'tick';
  choices: Choices<T>;
  ticked: readonly T[];
  apply(values: T[]): void;
}

// A step's value is known to its maker only.
// eslint-disable-next-line @typescript-eslint/no-explicit-any
export type Step = TextStep | PickStep<any> | TickStep<any>;

/** Where in a sequence of questions one is asked. */
export interface Place {
  title: string;
  step: number;
  total: number;
  hasWayBack: boolean;
}

/** What a person said: a text, or the labels of rows. Opaque to all others. */
export interface Said {
  said: string | readonly string[] | undefined;
}

/** What was said to the same question before. */
interface Earlier {
  /** Counts as if it were said now. */
  given: unknown;
  /** Is offered again. */
  before: unknown;
}

type Answer = Said | 'back' | 'cancel';

const openFile: QuickInputButton = { iconPath: new ThemeIcon('folder-opened'), tooltip: t('Choose a file') };

/** Shows one question and applies its answer. */
export async function showStep(step: Step, place: Place, earlier: Earlier): Promise<Answer> {
  return step.kind === 'text' ? await showText(step, place, earlier) : await showRows(step, place, earlier);
}

async function showText(step: TextStep, place: Place, { given, before }: Earlier): Promise<Answer> {
  // It may not hold any more: what is to be confirmed can be something else by now.
  if (typeof given === 'string' && (await step.validate?.(given)) === undefined) {
    step.apply(given);
    return { said: given };
  }
  const input = window.createInputBox();
  Object.assign(input, common(step, place), {
    prompt: shown(step.prompt),
    value: typeof before === 'string' ? before : (step.value ?? ''),
    password: step.secret === true,
  });
  if (step.placeholder !== undefined) input.placeholder = step.placeholder;
  if (step.file) input.buttons = [...input.buttons, openFile];
  const check = async (): Promise<boolean> => {
    const text = input.value;
    const problem = await step.validate?.(text.trim());
    // A slower check of an older text says nothing of this one.
    if (text === input.value) input.validationMessage = problem === undefined ? undefined : shown(problem);
    return problem === undefined;
  };
  return await answerOf(input, step, (done, aside) => {
    input.onDidChangeValue(() => void check());
    input.onDidAccept(async () => {
      if (!(await check())) return;
      const text = step.secret ? input.value : input.value.trim();
      step.apply(text);
      done({ said: step.secret ? undefined : text });
    });
    input.onDidTriggerButton(async (button) => {
      if (button !== openFile) return;
      await aside(async () => {
        input.value = (await openDialog({ title: step.prompt })) ?? input.value;
      });
      await check();
    });
  });
}

async function showRows<T>(step: PickStep<T> | TickStep<T>, place: Place, { given, before }: Earlier): Promise<Answer> {
  const known = given === undefined ? [] : await chosenBefore(step, given);
  if (step.kind === 'tick' ? given !== undefined : known.length > 0) return applied(step, known);
  const picker = window.createQuickPick<Choice<T>>();
  Object.assign(picker, common(step, place), {
    placeholder: shown(step.prompt),
    matchOnDescription: true,
    matchOnDetail: true,
    canSelectMany: step.kind === 'tick',
  });
  picker.onDidChangeSelection((rows) => {
    const free = rows.filter(({ fixed }) => fixed !== true);
    if (step.kind === 'tick' && free.length < rows.length) picker.selectedItems = free;
  });
  const { choices } = step;
  // What is known is there, and ticked, before anybody can press Enter.
  if (!(choices instanceof Promise)) fill(picker, step, choices.map(shownItem), before);
  let isFilled = !(choices instanceof Promise);
  return await answerOf(picker, step, async (done) => {
    picker.onDidAccept(() => {
      if (!isFilled || (step.kind === 'pick' && picker.selectedItems.length === 0)) return;
      done(applied(step, picker.selectedItems));
    });
    if (!(choices instanceof Promise)) return;
    picker.busy = true;
    fill(picker, step, (await choices).map(shownItem), before);
    isFilled = true;
    picker.busy = false;
  });
}

/** Marks what was said before, else what the step says. */
function fill<T>(
  picker: QuickPick<Choice<T>>,
  step: PickStep<T> | TickStep<T>,
  rows: readonly Choice<T>[],
  before: unknown,
): void {
  picker.items = rows;
  const again = Array.isArray(before) ? rows.filter((row) => before.includes(nameOf(row))) : [];
  if (step.kind === 'tick') {
    picker.selectedItems = before === undefined ? rows.filter(({ value }) => step.ticked.includes(value)) : again;
  } else {
    const [active = rows.find(({ value }) => value === step.active)] = again;
    if (active !== undefined) picker.activeItems = [active];
  }
}

async function chosenBefore<T>({ choices }: PickStep<T> | TickStep<T>, given: unknown): Promise<Choice<T>[]> {
  const names: readonly unknown[] = Array.isArray(given) ? given : [];
  return (await choices).map(shownItem).filter((row) => names.includes(nameOf(row)));
}

function applied<T>(step: PickStep<T> | TickStep<T>, rows: readonly Choice<T>[]): Said {
  const [first] = rows;
  if (step.kind === 'tick') step.apply(rows.map(({ value }) => value));
  else if (first !== undefined) step.apply(first.value);
  return { said: rows.map(nameOf) };
}

/** What tells a row from others, also when it is read again. */
function nameOf({ label, detail = '' }: QuickPickItem): string {
  return `${label}\n${detail}`;
}

/** Stays open when another window is looked at, where the address or the password may be copied from. */
function common(
  { buttons = [] }: AnyStep,
  { title, step, total, hasWayBack }: Place,
): Partial<QuickInput> & { buttons: readonly QuickInputButton[] } {
  return {
    title: shown(title),
    ignoreFocusOut: true,
    buttons: [...(hasWayBack ? [QuickInputButtons.Back] : []), ...buttons.map(buttonOf)],
    ...(total > 1 ? { step, totalSteps: total } : {}),
  };
}

function buttonOf({ icon, title }: StepButton): QuickInputButton {
  return { iconPath: new ThemeIcon(icon), tooltip: title };
}

/** Shows a file dialog, which may be a quick pick itself and hide the question: it comes back then. */
type Aside = (work: () => Promise<void>) => Promise<void>;

/** Shows an input until one of its events ends it; closing it is a cancel. */
async function answerOf(
  input: QuickInput & Pick<QuickPick<QuickPickItem>, 'onDidTriggerButton'>,
  { buttons = [] }: AnyStep,
  listen: (done: (answer: Answer) => void, aside: Aside) => unknown,
): Promise<Answer> {
  let isAside = false;
  const aside: Aside = async (work) => {
    isAside = true;
    try {
      await work();
    } finally {
      isAside = false;
      input.show();
    }
  };
  try {
    return await new Promise<Answer>((resolve, reject) => {
      input.onDidHide(() => isAside || resolve('cancel'));
      input.onDidTriggerButton(async (button) => {
        if (button === QuickInputButtons.Back) return resolve('back');
        const pressed = buttons.find(({ title }) => title === button.tooltip);
        if (pressed === undefined) return;
        input.busy = true;
        await pressed.run();
        input.busy = false;
      });
      input.show();
      Promise.resolve(listen(resolve, aside)).catch(reject);
    });
  } finally {
    input.dispose();
  }
}
