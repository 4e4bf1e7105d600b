import assert from 'node:assert/strict';
import { EventEmitter, window, type Disposable, type MessageOptions, type QuickPickItem } from 'vscode';
import { eventually } from '../eventually';

/** A notification or modal dialog that waits for an answer. */
export class FakeMessage {
  constructor(
    readonly text: string,
    readonly isModal: boolean,
    readonly buttons: readonly string[],
    private readonly resolve: (button: string | undefined) => void,
  ) {}

  click(button: string): void {
    assert.ok(this.buttons.includes(button), `"${this.text}" offers only: ${this.buttons.join(', ')}`);
    this.resolve(button);
  }

  dismiss(): void {
    this.resolve(undefined);
  }
}

/** A quick pick or input box. It implements only the members that the extension uses. */
export class FakeInput {
  items: readonly QuickPickItem[] = [];
  selectedItems: readonly QuickPickItem[] = [];
  prompt = '';
  value = '';
  validationMessage: string | undefined;
  private readonly accepted = new EventEmitter<void>();
  private readonly hidden = new EventEmitter<void>();
  readonly onDidAccept = this.accepted.event;
  readonly onDidHide = this.hidden.event;
  readonly onDidChangeValue = new EventEmitter<string>().event;
  readonly onDidChangeSelection = new EventEmitter<QuickPickItem[]>().event;
  readonly onDidTriggerButton = new EventEmitter<never>().event;

  constructor(private readonly visibleInputs: Set<FakeInput>) {}

  /** Selects the first item with this label and accepts it. */
  pick(label: string): void {
    const item = this.items.find((each) => each.label === label);
    assert.ok(item, `"${label}" is not among: ${this.items.map((each) => each.label).join(', ')}`);
    this.selectedItems = [item];
    this.accepted.fire();
  }

  /** Enters the text and accepts it. */
  type(text: string): void {
    this.value = text;
    this.accepted.fire();
  }

  show(): void {
    this.visibleInputs.add(this);
  }

  hide(): void {
    if (this.visibleInputs.delete(this)) this.hidden.fire();
  }

  dispose(): void {
    this.visibleInputs.delete(this);
  }
}

/**
 * Replaces VS Code's notifications, modal dialogs, quick picks and input boxes until it is disposed, so that a host test can
 * read and answer them. An installed VSIX has its own copy of the `vscode` API, so use this with `useTestCommands`.
 */
export class FakePrompts implements Disposable {
  private readonly messages = new Set<FakeMessage>();
  private readonly inputs = new Set<FakeInput>();
  private readonly originals: object;

  constructor() {
    const showMessage = (text: string, ...rest: (MessageOptions | string)[]) =>
      new Promise<string | undefined>((resolve) => {
        const isModal = rest.some((each) => typeof each === 'object' && each.modal === true);
        const buttons = rest.filter((each) => typeof each === 'string');
        this.messages.add(new FakeMessage(text, isModal, buttons, resolve));
      });
    const fakes = {
      showInformationMessage: showMessage,
      showWarningMessage: showMessage,
      showErrorMessage: showMessage,
      createQuickPick: () => new FakeInput(this.inputs),
      createInputBox: () => new FakeInput(this.inputs),
    };
    this.originals = Object.fromEntries(Object.keys(fakes).map((name) => [name, window[name as keyof typeof fakes]]));
    Object.assign(window, fakes);
  }

  /** Waits for a matching notification. Each notification is returned only once. */
  notification(text: RegExp): Promise<FakeMessage> {
    return this.takeMessage(text, false);
  }

  /** Waits for a matching modal dialog. Each dialog is returned only once. */
  dialog(text: RegExp): Promise<FakeMessage> {
    return this.takeMessage(text, true);
  }

  /** Waits for a quick pick that offers an item with this label. */
  quickPick(label: string): Promise<FakeInput> {
    return this.findInput(label, ({ items }) => items.some((item) => item.label === label));
  }

  /** Waits for a quick pick that offers an item with this label, and picks that item. */
  async pick(label: string): Promise<void> {
    (await this.quickPick(label)).pick(label);
  }

  /** Waits for an input box with a matching prompt. */
  inputBox(prompt: RegExp): Promise<FakeInput> {
    return this.findInput(String(prompt), (input) => prompt.test(input.prompt));
  }

  dispose(): void {
    for (const message of this.messages) message.dismiss();
    for (const input of this.inputs) input.hide();
    Object.assign(window, this.originals);
  }

  private takeMessage(text: RegExp, isModal: boolean): Promise<FakeMessage> {
    return eventually(() => {
      const message = [...this.messages].find((each) => each.isModal === isModal && text.test(each.text));
      assert.ok(message, `no ${isModal ? 'dialog' : 'notification'} matches ${text}\n${this.describe()}`);
      this.messages.delete(message);
      return message;
    });
  }

  private findInput(name: string, matches: (input: FakeInput) => boolean): Promise<FakeInput> {
    return eventually(
      () => [...this.inputs].find(matches) ?? assert.fail(`no input matches ${name}\n${this.describe()}`),
    );
  }

  private describe(): string {
    const inputs = [...this.inputs].map(({ prompt, items }) => prompt || items.map(({ label }) => label).join(', '));
    return ['Open prompts:', ...[...this.messages].map(({ text }) => text), ...inputs].join('\n');
  }
}
