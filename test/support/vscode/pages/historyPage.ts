import type { FrameLocator, Locator, Page } from 'playwright-core';

/** Page object for the backup history screen. */
export class HistoryPage {
  readonly frame: FrameLocator;

  constructor(page: Page) {
    this.frame = page.frameLocator('iframe.webview.ready:visible').frameLocator('#active-frame');
  }

  /** Waits until the headline contains `text` and all backups have been checked. */
  async waitForHeadline(text: string | RegExp): Promise<void> {
    await this.frame.locator('.headline').filter({ hasText: text }).waitFor();
    await this.frame.getByText(/^Updated /).waitFor();
  }

  /** Waits until the details of the selected point contain `text`. */
  async waitForDetails(text: string | RegExp): Promise<void> {
    await this.frame.getByRole('region', { name: 'Details' }).filter({ hasText: text }).waitFor();
  }

  /** Locates a cell of the timeline by its accessible name. */
  cell(name: RegExp): Locator {
    return this.frame.getByRole('gridcell', { name });
  }

  async press(label: string): Promise<void> {
    await this.frame.getByRole('button', { name: label, exact: true }).click();
  }

  /** Returns the number of pixels by which the page is wider than its editor. */
  async readOverflow(): Promise<number> {
    return await this.frame
      .locator('main')
      .evaluate((main: { scrollWidth: number; clientWidth: number }) => main.scrollWidth - main.clientWidth);
  }
}
