import type { Locator } from 'playwright-core';
import type { VscodeWindow } from '../vscodeWindow';

/** Locates a button in the text of a plan, a runbook or a page of messages. */
export function locatePageButton({ page }: VscodeWindow, title: string): Locator {
  const decoratedText = page.locator('.view-line span[class*="TextEditorDecorationType"]');
  return decoratedText.filter({ hasText: new RegExp(`^\\s${title.replace(/\W/g, toPattern)}\\s$`) }).first();
}

/** Returns the pattern for a character. The editor renders a space as a no-break space. */
function toPattern(character: string): string {
  return character === ' ' ? '\\s' : `\\${character}`;
}
