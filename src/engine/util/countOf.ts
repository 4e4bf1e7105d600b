import { groupDigits } from './groupDigits';

/** `1 message`, `12,345 messages`, `2 entries`. The one place where a number gets its noun. */
export function countOf(count: number | bigint, noun: string): string {
  const several = /[^aeiou]y$/.test(noun) ? `${noun.slice(0, -1)}ies` : `${noun}s`;
  return `${groupDigits(count)} ${Number(count) === 1 ? noun : several}`;
}
