// Codes of the characters that structure JSON. They are the same in UTF-8 and UTF-16.
export const quote = 0x22;
export const comma = 0x2c;
export const backslash = 0x5c;
export const openList = 0x5b;
export const closeList = 0x5d;
export const openObject = 0x7b;
export const closeObject = 0x7d;

/** Returns whether an odd number of backslashes, from `first` on, directly precedes the offset `at`. */
export function isEscapedAt(text: string, first: number, at: number): boolean {
  let before = at;
  while (before > first && text.charCodeAt(before - 1) === backslash) before--;
  return (at - before) % 2 === 1;
}
