import { basename } from 'node:path';
import type { StoredMessage } from '../../engine';
import { formatBytes, mapYielding, escapeInvisible } from '../../engine/helpers';
import type { BodyFormat, ShownMessages } from '../services/documents/messagePages';
import { describeTime } from '../ui/format';
import { t } from '../ui/l10n';
import { arrangeButtons, styled, type PageButton, type PageLine } from './page/pageLine';

/** Maximum number of bytes of a message body that are shown in a hex dump. */
const maxHexBytes = 1024;

/** The buttons before the first message and after the last one. */
export interface MessageButtons {
  top: readonly PageButton[];
  bottom: readonly PageButton[];
}

/**
 * Renders a messages document, newest message first. The document's own text is not indented, headers are indented by
 * two spaces and bodies by four, so that published content cannot spoof the layout.
 */
export async function renderMessagesDocument(
  { of, query, form, page: { messages, mayHaveRemoved } }: ShownMessages,
  { top, bottom }: MessageButtons,
): Promise<PageLine[]> {
  const title =
    'context' in of
      ? t('Messages of Stream {0} in {1}', of.stream, of.context)
      : t('Messages of Stream {0} in Backup {1}', of.stream, basename(of.source));
  const indexWarning = t(
    'This backup has no up-to-date index, so messages that the server had already deleted may also be shown.',
  );
  const messageLines = await mapYielding(messages.toReversed(), (message) => renderMessage(message, form));
  const blocks = [
    arrangeButtons(top),
    query.subject === undefined ? [] : [escapeInvisible(t('Subject filter: {0}', query.subject))],
    mayHaveRemoved === true ? [styled('warning', indexWarning)] : [],
    messages.length === 0 ? [t('No messages found.')] : [],
    ...messageLines,
    arrangeButtons(bottom),
  ];
  return [
    styled('heading', escapeInvisible(title)),
    ...blocks.flatMap((lines) => (lines.length === 0 ? [] : ['', ...lines])),
    '',
  ];
}

function renderMessage({ seq, subject, time, headers, body, bodySize }: StoredMessage, form: BodyFormat): PageLine[] {
  const title = `${seq}  ${escapeAsOneWord(subject)}  ${describeTime(Date.parse(time))}  ${formatBytes(bodySize)}`;
  return [
    styled('heading', title),
    ...headers.map(([name, value]) => styled('detail', `  ${escapeAsOneWord(name)}: ${escapeInvisible(value)}`)),
    ...(bodySize === 0 ? [] : renderBody(body, bodySize, form)),
  ];
}

function escapeAsOneWord(text: string): string {
  return escapeInvisible(text).replaceAll(' ', '\\u0020');
}

function renderBody(body: Uint8Array, size: number, form: BodyFormat): PageLine[] {
  const text = form === 'bytes' ? undefined : decodeText(body, size > body.length);
  const shownByteCount = text === undefined ? Math.min(body.length, maxHexBytes) : body.length;
  const lines =
    text === undefined
      ? formatHexDump(body.subarray(0, shownByteCount)).join('\n')
      : prettyPrintJson(escapeInvisibleKeepingLines(text));
  const truncationNote = size > shownByteCount ? [t('… and {0} more', formatBytes(size - shownByteCount))] : [];
  return [...lines.split('\n').map((line) => `    ${line}`), ...truncationNote.map((note) => styled('detail', note))];
}

/** Escapes invisible characters but preserves tabs and line breaks. */
function escapeInvisibleKeepingLines(text: string): string {
  return text.replaceAll('\r\n', '\n').replace(/[^\t\n]+/g, escapeInvisible);
}

/** Decodes a body as UTF-8. Returns undefined if the body is not text. */
function decodeText(body: Uint8Array, isTruncated: boolean): string | undefined {
  try {
    // A truncated body may end in the middle of a character.
    const text = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(body, { stream: isTruncated });
    return text.includes('\0') ? undefined : text;
  } catch {
    return undefined;
  }
}

/** Formats bytes as hex dump lines: `0010 48 65 6c 6c 6f … Hello`. */
export function formatHexDump(bytes: Uint8Array): string[] {
  return Array.from({ length: Math.ceil(bytes.length / 16) }, (_, row) => {
    const part = [...bytes.subarray(row * 16, row * 16 + 16)];
    const hex = part.map((byte) => byte.toString(16).padStart(2, '0')).join(' ');
    const text = part.map((byte) => (byte >= 0x20 && byte < 0x7f ? String.fromCharCode(byte) : '.')).join('');
    return `${(row * 16).toString(16).padStart(4, '0')}  ${hex.padEnd(47)}  ${text}`;
  });
}

/** Maximum indentation depth. Each level lengthens every line within it, so deeper levels are not indented further. */
const maxIndentLevels = 16;

/**
 * Maximum number of members to format. Larger JSON is left unchanged, because a page of such messages would take many
 * megabytes.
 */
const maxMembers = 4000;

/** Matches a string, an empty object or array, a punctuation character, or whitespace. */
const tokenPattern = /"(?:[^"\\]|\\.)*"|\{\s*\}|\[\s*\]|[{}[\],:]|\s+/g;

/**
 * Pretty-prints a JSON object or array with one member per line, and returns any other text unchanged. Only whitespace
 * changes: numbers, escapes and members are preserved exactly.
 */
function prettyPrintJson(text: string): string {
  if (!/^\s*[[{]/.test(text) || !isJson(text)) return text;
  if (text.split(/[,[{]/, maxMembers + 1).length > maxMembers) return text;
  let level = 0;
  const indentedLineBreak = () => `\n${'  '.repeat(Math.min(level, maxIndentLevels))}`;
  return text.replace(tokenPattern, (token) => {
    if (token === '{' || token === '[') {
      level += 1;
      return token + indentedLineBreak();
    }
    if (token === '}' || token === ']') {
      level -= 1;
      return indentedLineBreak() + token;
    }
    if (token === ',') return token + indentedLineBreak();
    if (token === ':') return ': ';
    return token.startsWith('"') ? token : token.replace(/\s+/, '');
  });
}

function isJson(text: string): boolean {
  try {
    // eslint-disable-next-line no-restricted-syntax -- the value is not used, and repeated names are shown
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}
