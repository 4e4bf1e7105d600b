import { archiveDamagedError } from '../bytes/archiveErrors';

/** Attributes from the extended (PAX) header that precedes a tar entry. */
export interface ExtendedHeader {
  /** Path that overrides the one in the entry's own header. */
  path?: string;
}

const utf8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

/**
 * Patterns for the allowed values of the PAX records that servers write, by record name. Any other record either
 * changes how a server reads the entry or has no effect.
 */
const allowedRecordPatterns: Readonly<Record<string, RegExp>> = { mtime: /^\d{1,12}(\.\d{1,9})?$/, path: /^[^\0]+$/ };

/**
 * Parses an extended header, and rejects anything that no NATS server writes. Tar parsers silently ignore unsupported
 * records, and different parsers support different ones.
 *
 * @throws BackupError `archiveDamaged`
 */
export function readExtendedHeader(text: Buffer): ExtendedHeader {
  const values = new Map<string, string>();
  for (let start = 0; start < text.length;) {
    // Each record starts with its own length.
    const space = text.indexOf(0x20, start);
    const digits = text.toString('latin1', start, Math.max(start, space));
    const end = start + Number(digits);
    if (!/^[1-9]\d{0,6}$/.test(digits) || end > text.length || end <= space || text[end - 1] !== 0x0a)
      throw unreadableHeaderError();
    const [, name = '', value = ''] = /^([^=]*)=(.*)$/s.exec(decode(text.subarray(space + 1, end - 1))) ?? [];
    if (!Object.hasOwn(allowedRecordPatterns, name) || !allowedRecordPatterns[name]?.test(value) || values.has(name))
      throw unreadableHeaderError();
    values.set(name, value);
    start = end;
  }
  const path = values.get('path');
  return path === undefined ? {} : { path };
}

function decode(bytes: Uint8Array): string {
  try {
    return utf8.decode(bytes);
  } catch {
    throw unreadableHeaderError();
  }
}

function unreadableHeaderError(): Error {
  return archiveDamagedError('an extended tar header is unreadable or was not written by a NATS server');
}
