import { redact } from '../../redact';
import { escapeInvisible } from './escapeInvisible';

/** Redacts secrets, and escapes the characters that could start formatting, a link, HTML or a table cell. */
export function escapeMarkdown(text: string): string {
  return escapeInvisible(redact(text)).replace(
    /[\\`*[\]<>|&~$#@]|(?<![a-z\d])_|_(?![a-z\d])|:(?=\/\/)|(?<=www)\./gi,
    '\\$&',
  );
}
