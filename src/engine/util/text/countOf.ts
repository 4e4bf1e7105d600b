import { groupDigits } from './groupDigits';

/** Formats a count with its singular or plural noun: `1 message`, `12,345 messages`, `2 entries`. */
export function countOf(count: number | bigint, noun: string): string {
  const plural = /[^aeiou]y$/.test(noun) ? `${noun.slice(0, -1)}ies` : `${noun}s`;
  return `${groupDigits(count)} ${Number(count) === 1 ? noun : plural}`;
}
