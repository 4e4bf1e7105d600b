import { readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { createPrivateFolder, replaceFile } from '../../../engine/helpers';

/**
 * Text that persists after the window closes. VS Code writes an extension's state after a delay, so reloading a browser
 * tab loses the latest changes. This class starts writing to disk as soon as the text changes.
 */
export class PersistentText {
  private pendingText: string | undefined;
  private writing = Promise.resolve();

  /** @param onWriteError Called if writing to disk fails. The text remains available in this window. */
  constructor(
    private readonly path: string,
    private readonly onWriteError: (error: unknown) => void,
  ) {}

  /**
   * Returns the stored text, or undefined if there is none or it cannot be read. Never throws, so that it cannot
   * prevent the extension from starting.
   */
  read(): string | undefined {
    try {
      return readFileSync(this.path, 'utf8');
    } catch {
      return undefined;
    }
  }

  write(text: string): void {
    this.pendingText = text;
    this.writing = this.writing.then(() => this.writePending()).catch(this.onWriteError);
  }

  /** Resolves when the latest text has been written or writing has failed. */
  async waitUntilWritten(): Promise<void> {
    await this.writing;
  }

  /** Writes the pending text. If several texts arrived during a write, only the last one is written. */
  private async writePending(): Promise<void> {
    const text = this.pendingText;
    if (text === undefined) return;
    this.pendingText = undefined;
    await createPrivateFolder(dirname(this.path));
    await replaceFile(this.path, text);
  }
}
