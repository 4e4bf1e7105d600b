import type { FrameLocator, Locator, Page } from 'playwright-core';

/** Page object for the restore review screen. Every method waits for the elements that it needs. */
export class ReviewPage {
  readonly frame: FrameLocator;

  constructor(private readonly page: Page) {
    this.frame = page.frameLocator('iframe.webview.ready:visible').frameLocator('#active-frame');
  }

  /** Waits until the screen contains `text`. */
  async waitFor(text: string | RegExp): Promise<void> {
    await this.frame.locator('body').filter({ hasText: text }).waitFor();
  }

  /** Locates the rows of a stream. */
  row(stream: string): Locator {
    return this.frame.locator('tbody').filter({ has: this.frame.locator('.name').getByText(stream, { exact: true }) });
  }

  /** Chooses the action of a stream by its label. */
  async choose(stream: string, label: string): Promise<void> {
    await this.row(stream).locator('.action select').selectOption({ label });
  }

  field(stream: string, label: string): Locator {
    return this.row(stream).getByLabel(label, { exact: true });
  }

  /** Locates the button that runs the plan, once it is enabled. */
  button(label: string): Locator {
    return this.frame.getByRole('button', { name: label, exact: true, disabled: false });
  }

  async press(label: string): Promise<void> {
    await this.button(label).click();
  }

  /** Starts a repair, and types the name of its context. */
  async repair(label: string, context: string): Promise<void> {
    await this.press(label);
    const prompt = this.page.locator('.quick-input-widget', { hasText: 'Type the name of the context' });
    const input = prompt.locator('.quick-input-box input');
    await input.fill(context);
    await input.press('Enter');
  }

  async toggleDetails(stream: string): Promise<void> {
    await this.row(stream)
      .getByRole('button', { name: `Details of ${stream}` })
      .click();
  }

  /** Chooses an action that replaces a stream, waits for a plan that contains `text`, and presses the button. */
  async replace(stream: string, action: 'Replace' | 'Replace without a backup', text: RegExp): Promise<void> {
    await this.choose(stream, action);
    await this.waitFor(text);
    await this.press('Delete and Replace');
  }

  /** Closes the screen's tab. */
  async close(): Promise<void> {
    const tab = this.page.getByRole('tab', { name: /^Restore into/ });
    await tab.getByRole('button', { name: /^Close/ }).click();
    await tab.waitFor({ state: 'detached' });
  }
}
