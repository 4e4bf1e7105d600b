import { MarkdownString } from 'vscode';
import { sanitizeLines } from './sanitize';

/**
 * Markdown for tooltips and hovers that redacts secrets from appended text. Redaction comes first, because secrets
 * could no longer be detected after Markdown escaping.
 */
export class SanitizedMarkdownString extends MarkdownString {
  override appendText(text: string): this {
    return super.appendText(sanitizeLines(text)) as this;
  }
}
