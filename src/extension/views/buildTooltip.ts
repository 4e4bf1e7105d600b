import type { MarkdownString } from 'vscode';
import { withLocalTimes } from '../ui/format';
import { CleanMarkdown } from '../ui/markdown';
import { sanitizeLine } from '../ui/sanitize';

export type Line = readonly [name: string, value: string | undefined];

/** A sentence that is shown above the lines. */
export interface Note {
  text: string;
  /** Codicon name. Default: `warning`. */
  icon?: string;
}

/**
 * Builds a tooltip of names and values. They come from servers and third-party files, so they are rendered as text,
 * never as Markdown.
 */
export function buildTooltip(title: string, lines: readonly Line[], ...notes: (Note | undefined)[]): MarkdownString {
  const text = new CleanMarkdown('', true).appendMarkdown('**').appendText(sanitizeLine(title)).appendMarkdown('**');
  for (const note of notes) {
    if (note === undefined) continue;
    text.appendMarkdown(`  \n$(${note.icon ?? 'warning'}) ${wrappableText(note.text)}`);
  }
  for (const [name, value] of lines) {
    if (value === undefined || value === '') continue;
    text
      .appendMarkdown('  \n')
      .appendText(name)
      .appendMarkdown(': ')
      .appendText(sanitizeLine(withLocalTimes(value)));
  }
  return text;
}

/** Escapes text but lets it wrap between words, which `appendText` alone prevents. */
function wrappableText(text: string): string {
  return new CleanMarkdown().appendText(withLocalTimes(text)).value.replaceAll('&nbsp;', ' ');
}
