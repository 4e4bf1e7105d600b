import { MarkdownString } from 'vscode';
import { shownLines } from './shown';

/**
 * Markdown for tooltips and hovers that redacts secrets from appended text. Redaction comes first, because secrets
 * could no longer be detected after Markdown escaping.
 */
export class CleanMarkdown extends MarkdownString {
  override appendText(text: string): this {
    return super.appendText(shownLines(text)) as this;
  }
}
