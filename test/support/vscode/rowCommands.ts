import type { Page } from 'playwright-core';
import { shownNotifications } from './notifications';
import { inputTimeout } from './vscodeWindow';

/**
 * Commands that are given on a row of a tree. VS Code forgets the rows below one that is drawn anew until its window has asked for
 * them again, and views that follow a server are drawn at any time. A command of that moment learns nothing of its row, does
 * nothing, and asks to be chosen again. That is done here as a person would, and only once: a view that never rests fails its test.
 */
export class RowCommands {
  private given = 0;

  constructor(private readonly page: Page) {}

  /** Resolves once it is given; whether it has to be again is watched while the test waits for what comes of it. */
  async give(act: () => Promise<void>): Promise<void> {
    const number = ++this.given;
    await act();
    // Mostly it is not asked for. Where it is and cannot be done, the test misses what the command should have done.
    void this.againIfAsked(number, act).catch(() => undefined);
  }

  private async againIfAsked(number: number, act: () => Promise<void>): Promise<void> {
    const asked = shownNotifications(this.page).filter({ hasText: 'VS Code lost what was selected' }).first();
    await asked.waitFor({ timeout: inputTimeout });
    if (number !== this.given) return;
    console.log('VS Code had forgotten a row at the moment of its command, which is given again');
    await asked.hover();
    await asked.getByRole('button', { name: 'Clear Notification' }).click();
    if (number === this.given) await act();
  }
}
