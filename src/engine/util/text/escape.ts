import { redact } from '../../redact';

/**
 * Characters that break a line, move the cursor, reorder text or are invisible at the end of a name: control
 * characters, separators, spaces other than U+0020, bidirectional marks, `U+200B` and similar. Joiners and variation
 * selectors are allowed after a non-ASCII character, because they are part of it.
 */
const invisibleCharacters =
  /[\p{Cc}\p{Zl}\p{Zp}]|(?! )\p{Zs}|(?!(?<=\P{ASCII})[\p{Join_Control}\p{Variation_Selector}])\p{Default_Ignorable_Code_Point}/gu;

/**
 * Escapes invisible characters, as in `\u202e`, for single-line display in a tree item, dialog, document or log. Names
 * come from untrusted servers and files, and must not be able to inject a line or imitate another name.
 */
export function escapeInvisible(text: string): string {
  return replaceInvisible(text, (character) => `\\u${(character.codePointAt(0) ?? 0).toString(16).padStart(4, '0')}`);
}

export function replaceInvisible(text: string, replace: (character: string) => string): string {
  return text.replace(invisibleCharacters, replace);
}

/** Redacts secrets, and escapes the characters that could start formatting, a link, HTML or a table cell. */
export function escapeMarkdown(text: string): string {
  return escapeInvisible(redact(text)).replace(
    /[\\`*[\]<>|&~$#@]|(?<![a-z\d])_|_(?![a-z\d])|:(?=\/\/)|(?<=www)\./gi,
    '\\$&',
  );
}
