/** Breaks a text into lines of at most `width` characters. A longer word, such as a path, gets a line of its own. */
export function wrapText(text: string, width: number): string[] {
  return text.match(new RegExp(`\\S.{0,${width - 1}}(?= |$)|\\S+`, 'g')) ?? [];
}
