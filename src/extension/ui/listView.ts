/** Searching and paging of the stream lists in webviews. */
import { groupDigits } from '../../engine/helpers';
import type { ListMessage, ListView } from '../../webview/protocol/list';
import { t } from './l10n';

/** The user's search and current page. */
export type ListState = Omit<ListMessage, 'kind'>;

export const unfilteredList: ListState = { query: '', hasOnlyWarnings: false, page: 0 };

/** Validates the fields of a `list` message. Returns undefined if the page could not have sent them. */
export function parseListMessage(message: Record<string, unknown>): ListMessage | undefined {
  const { query, hasOnlyWarnings, page } = message;
  const isValid = typeof query === 'string' && typeof hasOnlyWarnings === 'boolean' && isInteger(page);
  const hasOnlyDifferences = message['hasOnlyDifferences'] === true;
  return isValid ? { kind: 'list', query, hasOnlyWarnings, hasOnlyDifferences, page } : undefined;
}

export function isInteger(value: unknown): value is number {
  return Number.isSafeInteger(value);
}

/** Returns the requested page, or the nearest one that exists, and the number of pages. */
export function clampPage(page: number, itemCount: number, pageSize: number): Pick<ListView, 'page' | 'pageCount'> {
  const pageCount = Math.max(1, Math.ceil(itemCount / pageSize));
  return { page: Math.max(0, Math.min(page, pageCount - 1)), pageCount };
}

/**
 * Returns the items of the current page, and the list controls.
 *
 * @param matching The items that match the query and the filter.
 */
export function paginate<T>(
  matching: readonly T[],
  { query, hasOnlyWarnings, page: requestedPage }: ListState,
  pageSize: number,
  filterLabels: Pick<ListView['labels'], 'query' | 'onlyWarnings'>,
): { items: T[]; view: ListView } {
  const { page, pageCount } = clampPage(requestedPage, matching.length, pageSize);
  const start = page * pageSize;
  const items = matching.slice(start, start + pageSize);
  const range =
    items.length === 0 ? t('No matching streams') : formatRange(start, start + items.length, matching.length);
  const labels = { ...filterLabels, previous: t('Previous'), next: t('Next'), range };
  return { items, view: { query, hasOnlyWarnings, page, pageCount, labels } };
}

/** Formats a range of indexes for display. `end` is exclusive. */
export function formatRange(start: number, end: number, total: number): string {
  return t('{0}–{1} of {2}', groupDigits(start + 1), groupDigits(end), groupDigits(total));
}
