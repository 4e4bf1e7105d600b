import { stringifyRedacted } from '../../engine/helpers';

/** Maximum number of items returned per list. An agent can request the others by name. */
const maxItems = 50;

/**
 * Formats a result for an agent as JSON. Redacts secrets, and truncates long lists with a count of the omitted items.
 */
export function formatToolResult(result: unknown): string {
  return stringifyRedacted(result, truncateList);
}

/** Moves the items that have problems to the front of a list, so that truncation drops the other items first. */
export function sortProblemsFirst<T>(items: readonly T[], hasProblem: (item: T) => boolean): T[] {
  return [...items.filter(hasProblem), ...items.filter((item) => !hasProblem(item))];
}

function truncateList(list: unknown[]): unknown[] {
  return list.length <= maxItems ? list : [...list.slice(0, maxItems), { leftOut: list.length - maxItems }];
}
