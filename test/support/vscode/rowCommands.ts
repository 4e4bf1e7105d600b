import type { Page } from 'playwright-core';
import { shownNotifications } from './notifications';
import { inputTimeout } from './vscodeWindow';

/**
 * Runs commands on tree rows. When a row is refreshed, VS Code discards its children until the window requests them
 * again, and views with live updates can refresh at any time. A command invoked in that interval receives no row, does
 * nothing and asks the user to try again. This class retries as a user would, but only once, so a view that refreshes
 * constantly still fails its test.
 */
export class RowCommands {
  private given = 0;

  constructor(private readonly page: Page) {}

  /**
   * Runs the command and resolves immediately afterward. The retry prompt is watched in the background while the test
   * continues.
   */
  async give(act: () => Promise<void>): Promise<void> {
    const number = ++this.given;
    await act();
    // Usually no retry prompt appears. If a retry fails, the test fails on the command's missing effect.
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
