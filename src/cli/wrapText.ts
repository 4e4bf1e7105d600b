/**
 * Breaks a text into lines of at most `width` characters, but not between a flag and its value. A longer word, such as a
 * path, gets a line of its own.
 */
export function wrapText(text: string, width: number): string[] {
  return text.match(new RegExp(`\\S.{0,${width - 1}}(?:(?<! --[\\w-]+)(?= )|$)|\\S+`, 'g')) ?? [];
}
