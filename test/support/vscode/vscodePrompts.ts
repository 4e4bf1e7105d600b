import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import type { Locator } from 'playwright-core';
import { eventually } from '../eventually';
import { retryInputUntil } from './retryInputUntil';
import { ReviewPage } from './pages/reviewPage';
import { inputTimeoutMs, VscodeWindow } from './vscodeWindow';

/** Page object for VS Code's prompts: the Command Palette, quick picks, input boxes and dialogs. */
export class VscodePrompts extends VscodeWindow {
  readonly review = new ReviewPage(this.page);

  /** Runs a command by its title in the palette, e.g. `NATS JetStream: Add Context…`. */
  async runCommand(title: string): Promise<void> {
    const row = this.quickPickRow(title);
    // Reopen the palette on each attempt, because an open palette does not list the commands of an extension that
    // starts later.
    await retryInputUntil(
      async () => {
        await this.searchPalette(title);
        await row.waitFor({ timeout: 3_000 });
      },
      () => row.isVisible(),
    );
    await this.choose(row);
  }

  /** Closes all editors, and opens the file of the workspace that has this name. */
  async openFile(name: string): Promise<void> {
    await this.runCommand('View: Close All Editors');
    const row = this.quickInput.locator('.monaco-list-row.focused').filter({ hasText: name });
    await retryInputUntil(
      async () => {
        await this.runCommand('Go to File...');
        await this.quickInput.locator('input.input').fill(name, { timeout: inputTimeoutMs });
        await row.waitFor();
      },
      () => row.isVisible(),
    );
    // A click can be lost when the search results replace the rows of the recent files.
    await this.page.keyboard.press('Enter');
  }

  /** Clicks a row of the open quick pick, and waits until the prompt closes or its rows or title change. */
  private async choose(row: Locator): Promise<void> {
    await row.waitFor();
    const textBefore = await this.readQuickInputText();
    await retryInputUntil(
      () => row.click({ timeout: inputTimeoutMs }),
      async () => (await this.readQuickInputText()) !== textBefore,
    );
  }

  /** Returns a snapshot of the text in the open quick input, or an empty string if none is open. */
  private readQuickInputText(): Promise<string> {
    return this.page.evaluate<string>(`(() => {
      const widget = [...document.querySelectorAll('.quick-input-widget')].find((each) => each.checkVisibility());
      const texts = [...(widget?.querySelectorAll('.quick-input-title, .quick-input-message, .label-name') ?? [])];
      const placeholders = [...(widget?.querySelectorAll('input.input') ?? [])].map((each) => each.placeholder);
      return [...texts.map((each) => each.textContent), ...placeholders].join('\\n');
    })()`);
  }

  /** Returns the command titles that the palette lists for a search text. */
  async findMatchingCommands(text: string): Promise<string[]> {
    await this.searchPalette(text);
    await this.quickInput.locator('.monaco-list-row').first().waitFor();
    const labels = await this.quickInput.locator('.monaco-list-row .label-name').allInnerTexts();
    await this.page.keyboard.press('Escape');
    await this.quickInput.waitFor({ state: 'hidden' });
    return labels;
  }

  async searchPalette(text: string): Promise<void> {
    await this.page.keyboard.press('Escape');
    await this.page.keyboard.press('F1');
    await this.quickInput.locator('input.input').fill(`>${text}`, { timeout: inputTimeoutMs });
  }

  /** The quick pick or input box that is open. */
  get quickInput(): Locator {
    return this.page.locator('.quick-input-widget:visible');
  }

  quickPickRow(label: string): Locator {
    const name = this.page.locator('.label-name').getByText(label, { exact: true });
    return this.quickInput.locator('.monaco-list-row').filter({ has: name }).first();
  }

  /** Picks one row of the open quick pick. */
  async pickQuickPick(label: string): Promise<void> {
    await this.choose(this.quickPickRow(label));
  }

  /** Picks the first backup in the list, which is the newest. */
  async pickNewestBackup(): Promise<void> {
    await this.quickPickRow('Choose a Folder…').waitFor();
    await this.choose(this.quickInput.locator('.monaco-list-row').first());
  }

  /** Clicks a button in the title bar of the open quick input. */
  async clickQuickInputButton(button: string): Promise<void> {
    await this.quickInput.getByRole('button', { name: button }).click();
  }

  /** Checks the given rows of the open multi-select quick pick, then accepts it. */
  async pickMany(labels: string[]): Promise<void> {
    for (const label of labels) await this.setChecked(this.quickPickRow(label).locator('.monaco-checkbox'), true);
    await this.quickInput.getByRole('button', { name: 'OK' }).click();
  }

  /** Unchecks every row of the open multi-select quick pick. */
  async uncheckAll(): Promise<void> {
    const all = this.quickInput.getByRole('checkbox', { name: 'Toggle all checkboxes' });
    // With a partial selection, the first click checks the remaining rows.
    await this.setChecked(all, true);
    await this.setChecked(all, false);
  }

  private async setChecked(checkbox: Locator, isChecked: boolean): Promise<void> {
    await retryInputUntil(
      () => checkbox.click({ timeout: inputTimeoutMs }),
      async () => (await checkbox.getAttribute('aria-checked')) === String(isChecked),
    );
  }

  /** Types a folder path into VS Code's built-in file dialog and accepts it. The folder must contain a subfolder. */
  async chooseFolder(path: string): Promise<void> {
    // Match only this dialog's input, so that the path is not typed into the next prompt.
    const input = this.page.locator('input.input[placeholder="Folder path"]');
    const dialog = this.quickInput.filter({ has: input });
    await input.waitFor();
    // Wait for the dialog's initial path, which overwrites anything that was typed earlier.
    await eventually(async () => assert.notEqual(await input.inputValue(), ''));
    // The dialog accepts the folder that it loaded last. Once it lists a subfolder of `path`, it has loaded `path`.
    const [subfolder] = readdirSync(path, { withFileTypes: true }).filter((each) => each.isDirectory());
    if (subfolder === undefined) throw new Error(`${path} needs a subfolder to detect that the dialog has loaded it`);
    // A click while the dialog is still loading the folder only navigates into it.
    await retryInputUntil(
      async () => {
        await input.fill(`${path}/`, { timeout: inputTimeoutMs });
        await this.quickPickRow(subfolder.name).waitFor({ timeout: inputTimeoutMs });
        // Locate the accept button by position, because its label depends on the dialog's purpose.
        await dialog.getByRole('button').last().click({ timeout: inputTimeoutMs });
        await input.waitFor({ state: 'hidden', timeout: 1_000 });
      },
      async () => !(await input.isVisible()),
    );
  }

  /** Types into the open input box and accepts. */
  async typeInput(text: string): Promise<void> {
    const input = this.quickInput.locator('input.input');
    await input.fill(text);
    await input.press('Enter');
  }

  /** Waits until the prompt of the open input box matches `text`. */
  async waitForInputPrompt(text: RegExp): Promise<void> {
    await this.quickInput.locator('.quick-input-message').filter({ hasText: text }).waitFor();
  }

  /** Waits for a modal dialog that contains `text`, and returns it. */
  async waitForDialog(text: string | RegExp): Promise<Locator> {
    const found = this.page.locator('.monaco-dialog-box').filter({ hasText: text });
    await found.waitFor();
    return found;
  }

  /** Clicks a button of the modal dialog that is open. */
  async answerDialog(button: string): Promise<void> {
    await this.page.locator('.monaco-dialog-box').getByRole('button', { name: button, exact: true }).click();
  }
}
