import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import * as vscode from 'vscode';
import type { CommandTarget } from '../../../src/extension/ids';
import { eventually } from '../eventually';
import { ScriptedReview } from './scriptedReview';

/** Stand-in for a quick pick or an input box. */
class FakeInput {
  items: readonly vscode.QuickPickItem[] = [];
  activeItems: readonly vscode.QuickPickItem[] = [];
  selectedItems: readonly vscode.QuickPickItem[] = [];
  value = '';
  prompt = '';
  placeholder = '';
  validationMessage: string | undefined;
  isOpen = false;
  readonly accepted = new vscode.EventEmitter<void>();
  readonly hidden = new vscode.EventEmitter<void>();
  readonly onDidAccept = this.accepted.event;
  readonly onDidHide = this.hidden.event;
  readonly onDidChangeValue = new vscode.EventEmitter<string>().event;
  readonly onDidChangeSelection = new vscode.EventEmitter<vscode.QuickPickItem[]>().event;
  readonly onDidTriggerButton = new vscode.EventEmitter<vscode.QuickInputButton>().event;

  show(): void {
    this.isOpen = true;
  }

  dispose(): void {
    this.isOpen = false;
  }
}

/** Notification, modal dialog or file dialog that has not been answered. */
interface PendingMessage {
  kind: 'notification' | 'dialog' | 'folder' | 'save';
  text: string;
  buttons: readonly string[];
  answer(value: string | undefined): void;
}

/** Tree row as a command receives it. It must be a class instance, because commands treat a plain object as options. */
class RowTarget implements CommandTarget {
  constructor(fields: CommandTarget) {
    Object.assign(this, fields);
  }
}

/** Answers the prompts of the extension under test in a host test. Every method waits for the prompt that it needs. */
export class ScriptedPrompts {
  private inputs: FakeInput[] = [];
  private reviews: ScriptedReview[] = [];
  private readonly messages = new Set<PendingMessage>();
  private readonly notificationProblems: string[] = [];

  /**
   * Runs `jetstream.<command>` on the given rows, with the clicked row first. Without rows, runs it as the Command
   * Palette does. Resolves when the command ends.
   */
  async run(command: string, ...rows: CommandTarget[]): Promise<void> {
    const targets = rows.map((row) => new RowTarget(row));
    await vscode.commands.executeCommand(`jetstream.${command}`, ...(rows.length === 0 ? [] : [targets[0], targets]));
  }

  /** Waits for the restore review screen that has this title. */
  async review(title: string): Promise<ScriptedReview> {
    return await eventually(() => {
      const review = this.reviews.find((each) => each.isOpen && each.read().title === title);
      assert.ok(review, `no review is titled ${title}. Open:\n${this.describeOpenPrompts()}`);
      return review;
    });
  }

  /** Returns the items of the open quick pick that has this placeholder. */
  async readQuickPickItems(placeholder: RegExp): Promise<readonly vscode.QuickPickItem[]> {
    return (await this.findInput(placeholder, (input) => placeholder.test(input.placeholder))).items;
  }

  /** Returns the item that Enter would pick in the open quick pick that has this placeholder. */
  async readActiveItem(placeholder: RegExp): Promise<vscode.QuickPickItem | undefined> {
    const input = await this.findInput(
      placeholder,
      (each) => placeholder.test(each.placeholder) && each.items.length > 0,
    );
    return input.activeItems[0] ?? input.items[0];
  }

  /** Returns the items of the open quick pick that has an item with this label. */
  async itemsIncluding(label: string): Promise<readonly vscode.QuickPickItem[]> {
    return (await this.findInput(label, ({ items }) => items.some((item) => item.label === label))).items;
  }

  /** Selects exactly these items in the open quick pick and accepts it. */
  async pick(...labels: (string | RegExp)[]): Promise<void> {
    const select = ({ items }: FakeInput) =>
      labels.flatMap((text) => items.find(({ label }) => isMatch(label, text)) ?? []);
    const input = await this.findInput(labels.join(', '), (each) => select(each).length === labels.length);
    input.selectedItems = select(input);
    await accept(input);
  }

  /** Accepts the preselected items of the open quick pick that has this placeholder. */
  async acceptSelection(placeholder: RegExp): Promise<void> {
    await accept(await this.findInput(placeholder, (input) => placeholder.test(input.placeholder)));
  }

  /** Types into the open input box that has this prompt and accepts it. */
  async type(prompt: RegExp, text: string): Promise<void> {
    const input = await this.findInput(prompt, (each) => prompt.test(each.prompt));
    input.value = text;
    await accept(input);
  }

  /** Types into the open input box that has this prompt and waits until it rejects the text with this message. */
  async typeInvalid(prompt: RegExp, text: string, validationMessage: RegExp): Promise<void> {
    const input = await this.findInput(prompt, (each) => prompt.test(each.prompt));
    input.value = text;
    input.accepted.fire();
    await eventually(() => assert.match(input.validationMessage ?? '', validationMessage));
  }

  /** Closes the open quick pick or input box, as the Escape key does. */
  escape(): void {
    for (const input of this.inputs) if (input.isOpen) input.hidden.fire();
  }

  /** Waits for a notification or dialog whose text matches `text`, and leaves it open. */
  async waitFor(kind: PendingMessage['kind'], text: RegExp): Promise<void> {
    await eventually(() => this.findMessage(kind, text));
  }

  /**
   * Clicks a button of the modal dialog that matches `text`, or cancels the dialog if no button is given. Returns its
   * message and detail.
   */
  async answerDialog(text: RegExp, button?: string): Promise<string> {
    return await this.answer('dialog', text, button);
  }

  /** Clicks a button of the notification that matches `text`, or dismisses the notification if no button is given. */
  async notification(text: RegExp, button?: string): Promise<void> {
    await this.answer('notification', text, button);
  }

  /** Clicks _Show Details_ in the notification that matches `text`, closes the dialog, and returns its text in one line. */
  async readDetails(text: RegExp): Promise<string> {
    await this.notification(text, 'Show Details');
    return (await this.answerDialog(/^/)).replaceAll(/\n+/g, ' ').trim();
  }

  /** Chooses a folder in the open folder dialog. */
  async chooseFolder(path: string): Promise<void> {
    (await this.takeMessage('folder', /^/)).answer(path);
  }

  /** Chooses a file in the save dialog. */
  async saveAs(path: string): Promise<void> {
    (await this.takeMessage('save', /^/)).answer(path);
  }

  /** Returns the functions that replace those of `vscode.window`. */
  createFakes(): Partial<Record<keyof typeof vscode.window, unknown>> {
    const createInput = () => {
      const input = new FakeInput();
      this.inputs.push(input);
      return input;
    };
    const show = (message: Omit<PendingMessage, 'answer'>) =>
      new Promise<string | undefined>((answer) => this.messages.add({ ...message, answer }));
    const showMessage = (needsButton: boolean, message: string, ...rest: (string | vscode.MessageOptions)[]) => {
      const { modal = false, detail } = rest.find((each) => typeof each !== 'string') ?? {};
      const buttons = rest.filter((each) => typeof each === 'string');
      const text = detail === undefined ? message : `${message}\n${detail}`;
      if (!modal)
        this.notificationProblems.push(...findNotificationProblems(text, needsButton && buttons.length === 0));
      return show({ kind: modal ? 'dialog' : 'notification', text, buttons });
    };
    return {
      createQuickPick: createInput,
      createInputBox: createInput,
      createWebviewPanel: () => {
        const review = new ScriptedReview();
        this.reviews.push(review);
        return review;
      },
      showInformationMessage: showMessage.bind(undefined, false),
      showWarningMessage: showMessage.bind(undefined, true),
      showErrorMessage: showMessage.bind(undefined, true),
      showSaveDialog: async ({ title = '' }: vscode.SaveDialogOptions) => {
        const path = await show({ kind: 'save', text: title, buttons: [] });
        return path === undefined ? undefined : vscode.Uri.file(path);
      },
      showOpenDialog: async ({ title = '' }: vscode.OpenDialogOptions) => {
        const path = await show({ kind: 'folder', text: title, buttons: [] });
        return path === undefined ? undefined : [vscode.Uri.file(path)];
      },
    };
  }

  /** Cancels every prompt that is still open. */
  dismissAll(): void {
    this.escape();
    this.inputs = [];
    for (const review of this.reviews) review.dispose();
    this.reviews = [];
    for (const message of this.messages) message.answer(undefined);
    this.messages.clear();
  }

  /** Fails if a notification since the last call broke the rule in docs/development/common-changes.md. */
  assertShortNotifications(): void {
    assert.deepEqual(this.notificationProblems.splice(0), []);
  }

  private async answer(kind: PendingMessage['kind'], text: RegExp, button: string | undefined): Promise<string> {
    const message = await this.takeMessage(kind, text);
    assert.ok(button === undefined || message.buttons.includes(button), `no ${button} in ${message.buttons.join()}`);
    message.answer(button);
    return message.text;
  }

  private async takeMessage(kind: PendingMessage['kind'], text: RegExp): Promise<PendingMessage> {
    return await eventually(() => {
      const message = this.findMessage(kind, text);
      this.messages.delete(message);
      return message;
    });
  }

  private findMessage(kind: PendingMessage['kind'], text: RegExp): PendingMessage {
    const message = [...this.messages].find((each) => each.kind === kind && text.test(each.text));
    assert.ok(message, `no ${kind} matches ${text}. Open:\n${this.describeOpenPrompts()}`);
    return message;
  }

  private async findInput(expected: string | RegExp, isExpected: (input: FakeInput) => boolean): Promise<FakeInput> {
    return await eventually(() => {
      const input = this.inputs.find((each) => each.isOpen && isExpected(each));
      assert.ok(input, `no prompt matches ${expected}. Open:\n${this.describeOpenPrompts()}`);
      return input;
    });
  }

  private describeOpenPrompts(): string {
    const inputs = this.inputs
      .filter(({ isOpen }) => isOpen)
      .map(({ prompt, placeholder, items }) => [prompt, placeholder, ...items.map(({ label }) => label)].join(' | '));
    const reviews = this.reviews.filter(({ isOpen }) => isOpen).map((review) => `review: ${review.read().title}`);
    return [...inputs, ...reviews, ...[...this.messages].map(({ kind, text }) => `${kind}: ${text}`)].join('\n');
  }
}

function findNotificationProblems(text: string, lacksButton: boolean): string[] {
  const unquoted = text.replaceAll(/"[^"]*"/g, '""');
  return [
    ...(unquoted.split(/[.!?] /).length > 2 ? ['more than two sentences'] : []),
    ...(/(?:^|[\s('])(?:[a-z]:)?(?:[\\/][^\s\\/]+){3}/i.test(unquoted) ? ['a full path'] : []),
    ...(lacksButton ? ['no button'] : []),
  ].map((problem) => `${problem}: ${text}`);
}

function isMatch(text: string, expected: string | RegExp): boolean {
  return expected instanceof RegExp ? expected.test(text) : expected === text;
}

async function accept(input: FakeInput): Promise<void> {
  input.accepted.fire();
  await eventually(() => assert.ok(!input.isOpen, `the prompt rejected the answer: ${input.validationMessage}`));
}

/**
 * Replaces the quick picks, input boxes, dialogs, notifications and webviews of the extension under test during each
 * test of the enclosing `describe`. Closes all editors after each test.
 */
export function useScriptedPrompts(): ScriptedPrompts {
  const prompts = new ScriptedPrompts();
  let restore: (() => void) | undefined;
  beforeEach(async () => {
    const extension = vscode.extensions.getExtension('jetstream-backup.jetstream-backup');
    assert.ok(extension, 'the extension is not installed');
    await extension.activate();
    // VS Code gives each extension its own API object, by the path of the importing file. With an installed VSIX, the
    // tests are outside the extension's folder and import a different object.
    const { window } = createRequire(join(extension.extensionPath, 'dist', 'extension.js'))('vscode') as typeof vscode;
    const fakes = prompts.createFakes();
    const originals = Object.fromEntries(Object.keys(fakes).map((name) => [name, window[name as keyof typeof window]]));
    Object.assign(window, fakes);
    restore = () => void Object.assign(window, originals);
  });
  afterEach(async () => {
    prompts.dismissAll();
    await vscode.commands.executeCommand('workbench.action.closeAllEditors');
    restore?.();
    prompts.assertShortNotifications();
  });
  return prompts;
}

/** Returns the titles of the code lenses of a document. Default: the document in the active editor. */
export async function readLensTitles(uri = readActiveUri()): Promise<(string | undefined)[]> {
  return (await readLenses(uri)).map(({ command }) => command?.title);
}

/**
 * Waits for a code lens with this title and returns its command. By default, searches the document in the active
 * editor.
 */
export async function findLens(title: string | RegExp, uri?: vscode.Uri): Promise<vscode.Command> {
  return await eventually(async () => {
    const lenses = await readLenses(uri ?? readActiveUri());
    const found = lenses.find(({ command }) => command && isMatch(command.title, title))?.command;
    assert.ok(found, `no code lens matches ${title} among: ${lenses.map(({ command }) => command?.title).join(', ')}`);
    return found;
  });
}

/**
 * Runs the command that {@link findLens} returns, and resolves when the command ends. A command that opens a plan does
 * not end until the plan is applied or canceled.
 */
export async function clickLens(title: string | RegExp, uri?: vscode.Uri): Promise<void> {
  const { command, arguments: args = [] } = await findLens(title, uri);
  await vscode.commands.executeCommand(command, ...(args as unknown[]));
}

/** Returns the code lenses of a document. Opens the document first, because VS Code has lenses only for open documents. */
export async function readLenses(uri: vscode.Uri): Promise<vscode.CodeLens[]> {
  await vscode.workspace.openTextDocument(uri);
  return await vscode.commands.executeCommand<vscode.CodeLens[]>('vscode.executeCodeLensProvider', uri, 99);
}

function readActiveUri(): vscode.Uri {
  return vscode.window.activeTextEditor?.document.uri ?? assert.fail('no text editor is active');
}
