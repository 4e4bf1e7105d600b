import assert from 'node:assert/strict';
import type { FrameLocator, Locator, Page } from 'playwright-core';
import { eventually } from '../../eventually';

/** The part of a DOM element that is used here. The Node typings do not declare it. */
interface Widths {
  clientWidth: number;
  scrollWidth: number;
}

/** Page object for the visible Recovery map. Every method waits for the elements that it needs. */
export class RecoveryMapPage {
  readonly frame: FrameLocator;

  constructor(private readonly page: Page) {
    this.frame = page.frameLocator('iframe.webview.ready:visible').frameLocator('#active-frame');
  }

  /** Waits until the page contains `text`. */
  async waitFor(text: string | RegExp): Promise<void> {
    await this.frame.locator('body').filter({ hasText: text }).waitFor();
  }

  /** Locates the rows of a stream. */
  row(stream: string): Locator {
    return this.frame.locator('tbody').filter({ has: this.button(stream) });
  }

  button(label: string): Locator {
    return this.frame.getByRole('button', { name: label, exact: true });
  }

  /** Locates the checkbox that simulates the loss of a server. */
  server(name: string): Locator {
    return this.frame.getByRole('checkbox', { name: `Simulate the loss of ${name}`, exact: true });
  }

  /** Waits until the rows are these, from top to bottom, each as `name: status`. */
  async waitForRows(expected: readonly string[]): Promise<void> {
    await eventually(async () => {
      const headings = await this.frame.getByRole('rowheader').allInnerTexts();
      assert.deepEqual(
        headings.map((text) => text.replace('\n', ': ')),
        expected,
      );
    });
  }

  /** Returns the text in each server's column of a stream, or an empty string if the server has no replica. */
  readReplicas(stream: string): Promise<string[]> {
    return this.row(stream).locator('td.replica').allTextContents();
  }

  /** Resizes the window, and waits until the page fits without horizontal scrolling. */
  async resize(width: number): Promise<void> {
    await this.page.setViewportSize({ width, height: 900 });
    await eventually(async () => {
      const { clientWidth, scrollWidth } = await this.frame
        .locator('main')
        .evaluate((main: Widths) => ({ clientWidth: main.clientWidth, scrollWidth: main.scrollWidth }));
      assert.ok(clientWidth < width - 200 && scrollWidth <= clientWidth, `${scrollWidth} of ${clientWidth}`);
    });
  }
}
