import type { Page } from 'playwright-core';
import { shownNotifications } from '../notifications';
import { inputTimeoutMs } from '../vscodeWindow';

/**
 * Runs commands on tree rows. When a row changes, VS Code discards its children until the window requests them again. A
 * command invoked in that interval receives no row, and shows its picker or asks the user to try again. This class
 * retries as a user would, but only once, so a view that refreshes constantly still fails its test.
 */
export class RowCommands {
  private invocationCount = 0;

  constructor(private readonly page: Page) {}

  /**
   * Runs `action`, which invokes a command on a row, and resolves when it returns. In the background, repeats `action`
   * once if the extension reports that VS Code lost the selection.
   */
  async invoke(action: () => Promise<void>): Promise<void> {
    const invocationId = ++this.invocationCount;
    await action();
    // Usually no retry prompt appears. If a retry fails, the test fails on the command's missing effect.
    void this.retryIfPrompted(invocationId, action).catch(() => undefined);
  }

  /** Cancels a pending retry, which would otherwise act on the next VS Code in the same tab. */
  cancelRetry(): void {
    this.invocationCount += 1;
  }

  private async retryIfPrompted(invocationId: number, action: () => Promise<void>): Promise<void> {
    const notification = shownNotifications(this.page).filter({ hasText: 'VS Code lost the selection' });
    const picker = this.page.locator('.quick-input-widget:visible').getByPlaceholder('VS Code lost the selection');
    await notification.or(picker).first().waitFor({ timeout: inputTimeoutMs });
    if (invocationId !== this.invocationCount) return;
    console.log('Retrying a command because VS Code lost the selected row');
    if (await picker.isVisible()) await picker.press('Escape');
    else {
      await notification.first().hover();
      await notification.first().getByRole('button', { name: 'Clear Notification' }).click();
    }
    if (invocationId === this.invocationCount) await action();
  }
}
