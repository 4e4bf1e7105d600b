import type { TextLine } from './pageLine';

/** Marks the headings in the details of a stream or consumer. A heading is not indented and stands between empty lines. */
export function styleInformation(lines: readonly string[]): TextLine[] {
  return lines.map((text, index) =>
    /^\S/.test(text) && !lines[index - 1] && !lines[index + 1] ? { text, style: 'heading' } : { text },
  );
}
