import type { MarkdownString } from 'vscode';
import { withLocalTimes } from '../ui/format';
import { SanitizedMarkdownString } from '../ui/markdown';
import { sanitizeLine } from '../ui/sanitize';

export type TooltipLine = readonly [name: string, value: string | undefined];

/** A sentence with an icon, shown in a tooltip between the title and the name-value lines. */
export interface TooltipNote {
  text: string;
  /** Codicon name. Default: `warning`. */
  icon?: string;
}

/**
 * Builds a tooltip of names and values. They come from servers and third-party files, so they are rendered as text,
 * never as Markdown.
 */
export function buildTooltip(
  title: string,
  lines: readonly TooltipLine[],
  ...notes: (TooltipNote | undefined)[]
): MarkdownString {
  const text = new SanitizedMarkdownString('', true)
    .appendMarkdown('**')
    .appendText(sanitizeLine(title))
    .appendMarkdown('**');
  for (const note of notes) {
    if (note === undefined) continue;
    text.appendMarkdown(`  \n$(${note.icon ?? 'warning'}) ${escapeAsWrappableText(note.text)}`);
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
function escapeAsWrappableText(text: string): string {
  return new SanitizedMarkdownString().appendText(withLocalTimes(text)).value.replaceAll('&nbsp;', ' ');
}
