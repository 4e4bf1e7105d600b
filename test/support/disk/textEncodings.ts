/** Encoders for the ways in which editors and shells save a text file, keyed by name. */
export const textEncodings: Readonly<Record<string, (text: string) => Buffer>> = {
  'UTF-8': (text) => Buffer.from(text),
  'UTF-8 with a byte order mark': (text) => Buffer.from(`\uFEFF${text}`),
  'UTF-16 LE with a byte order mark': (text) => Buffer.from(`\uFEFF${text}`, 'utf16le'),
  'UTF-16 BE with a byte order mark': (text) => Buffer.from(`\uFEFF${text}`, 'utf16le').swap16(),
};

/** Encoders whose files must be rejected, keyed by name. The text needs a character such as `ä`, or Latin-1 equals UTF-8. */
export const unsupportedEncodings: Readonly<Record<string, (text: string) => Buffer>> = {
  'Latin-1': (text) => Buffer.from(text, 'latin1'),
  'UTF-32 LE with a byte order mark': (text) => Buffer.from(`\uFEFF${text}`.replace(/[^]/g, '$&\0'), 'utf16le'),
  'UTF-32 BE with a byte order mark': (text) =>
    Buffer.from(`\uFEFF${text}`.replace(/[^]/g, '\0$&'), 'utf16le').swap16(),
  'UTF-16 LE': (text) => Buffer.from(text, 'utf16le'),
  'UTF-16 BE': (text) => Buffer.from(text, 'utf16le').swap16(),
};
