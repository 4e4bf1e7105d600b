import { redactedJson } from '../../engine';

/** Maximum number of items returned per list. An agent can request the others by name. */
const mostItems = 50;

/**
 * Formats a result for an agent as JSON. Redacts secrets, and truncates long lists with a count of the omitted items.
 */
export function answerText(answer: unknown): string {
  return redactedJson(answer, shortened);
}

/** Moves the items that have problems to the front of a list, so that truncation drops the other items first. */
export function troubleFirst<T>(items: readonly T[], isTrouble: (item: T) => boolean): T[] {
  return [...items.filter(isTrouble), ...items.filter((item) => !isTrouble(item))];
}

function shortened(list: unknown[]): unknown[] {
  return list.length <= mostItems ? list : [...list.slice(0, mostItems), { leftOut: list.length - mostItems }];
}
