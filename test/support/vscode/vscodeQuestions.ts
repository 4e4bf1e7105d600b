import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import type { Locator } from 'playwright-core';
import { eventually } from '../eventually';
import { untilTaken } from './untilTaken';
import { inputTimeout, VscodeWindow } from './vscodeWindow';

/** What VS Code asks and how a person answers: the palette, quick picks, input boxes and dialogs. */
export class VscodeQuestions extends VscodeWindow {
  /** Runs a command by its title in the palette, e.g. `JetStream: Add Context…`. */
  async runCommand(title: string): Promise<void> {
    const row = this.quickPickRow(title);
    // The palette does not look again for commands of an extension that comes up while it is open.
    await untilTaken(
      async () => {
        await this.searchPalette(title);
        await row.waitFor({ timeout: 3_000 });
      },
      () => row.isVisible(),
    );
    await this.choose(row);
  }

  /** Clicks a row of the open quick pick; what is asked next has other rows or another title. */
  private async choose(row: Locator): Promise<void> {
    await row.waitFor();
    const question = await this.question();
    await untilTaken(
      () => row.click({ timeout: inputTimeout }),
      async () => (await this.question()) !== question,
    );
  }

  /** What the open quick input shows, all of one moment; empty without one. */
  private question(): Promise<string> {
    return this.page.evaluate<string>(`(() => {
      const widget = [...document.querySelectorAll('.quick-input-widget')].find((each) => each.checkVisibility());
      const texts = [...(widget?.querySelectorAll('.quick-input-title, .quick-input-message, .label-name') ?? [])];
      const placeholders = [...(widget?.querySelectorAll('input.input') ?? [])].map((each) => each.placeholder);
      return [...texts.map((each) => each.textContent), ...placeholders].join('\\n');
    })()`);
  }

  /** The titles that the palette offers for a text. */
  async commandsMatching(text: string): Promise<string[]> {
    await this.searchPalette(text);
    await this.quickInput.locator('.monaco-list-row').first().waitFor();
    const labels = await this.quickInput.locator('.monaco-list-row .label-name').allInnerTexts();
    await this.page.keyboard.press('Escape');
    await this.quickInput.waitFor({ state: 'hidden' });
    return labels;
  }

  private async searchPalette(text: string): Promise<void> {
    await this.page.keyboard.press('Escape');
    await this.page.keyboard.press('F1');
    await this.quickInput.locator('input.input').fill(`>${text}`, { timeout: inputTimeout });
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

  /** Picks the first of the backups that are offered: the newest. */
  async pickNewestBackup(): Promise<void> {
    await this.quickPickRow('Choose a Folder…').waitFor();
    await this.choose(this.quickInput.locator('.monaco-list-row').first());
  }

  /** Clicks a button in the title of the open question. */
  async clickInTitle(button: string): Promise<void> {
    await this.quickInput.getByRole('button', { name: button }).click();
  }

  /** Ticks rows of the open quick pick that takes several, then accepts. */
  async pickMany(labels: string[]): Promise<void> {
    for (const label of labels) await this.tick(this.quickPickRow(label).locator('.monaco-checkbox'), true);
    await this.quickInput.getByRole('button', { name: 'OK' }).click();
  }

  /** Unticks every row of the open quick pick that takes several. */
  async untickAll(): Promise<void> {
    const all = this.quickInput.getByRole('checkbox', { name: 'Toggle all checkboxes' });
    // One that stands for some of them ticks the others first.
    await this.tick(all, true);
    await this.tick(all, false);
  }

  private async tick(checkbox: Locator, wanted: boolean): Promise<void> {
    await untilTaken(
      () => checkbox.click({ timeout: inputTimeout }),
      async () => (await checkbox.getAttribute('aria-checked')) === String(wanted),
    );
  }

  /** Types the path of a folder, which has another one in it, into VS Code's own file dialog and accepts. */
  async chooseFolder(path: string): Promise<void> {
    // Only of this dialog: what is asked next must not be given the path.
    const input = this.page.locator('input.input[placeholder="Folder path"]');
    const dialog = this.quickInput.filter({ has: input });
    await input.waitFor();
    // The dialog first puts a path of its own in it, also in the place of what was typed before.
    await eventually(async () => assert.notEqual(await input.inputValue(), ''));
    // It takes the folder that it has read last, which is told by what it lists.
    const [inside] = readdirSync(path, { withFileTypes: true }).filter((each) => each.isDirectory());
    if (inside === undefined) throw new Error(`nothing would tell that the dialog has read ${path}`);
    // A click while it still reads the folder only opens that folder in it.
    await untilTaken(
      async () => {
        await input.fill(`${path}/`, { timeout: inputTimeout });
        await this.quickPickRow(inside.name).waitFor({ timeout: inputTimeout });
        // Its name is what is chosen for.
        await dialog.getByRole('button').last().click({ timeout: inputTimeout });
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

  /** Waits until the open input box asks this. */
  async inputPrompt(text: RegExp): Promise<void> {
    await this.quickInput.locator('.quick-input-message').filter({ hasText: text }).waitFor();
  }

  /** The modal dialog whose text holds this; waits for it. */
  async dialog(text: string | RegExp): Promise<Locator> {
    const found = this.page.locator('.monaco-dialog-box').filter({ hasText: text });
    await found.waitFor();
    return found;
  }

  /** Clicks a button of the modal dialog that is open. */
  async answerDialog(button: string): Promise<void> {
    await this.page.locator('.monaco-dialog-box').getByRole('button', { name: button, exact: true }).click();
  }
}
