import type { JsonObject } from '../../model';
import { inParallel } from '../../util/async/pacing';
import type { ServerConnection } from '../connection/serverConnection';
import { apiRequest } from './apiRequest';
import { listOf, numberOf, textOf } from './replies';

/** Maximum number of pages requested concurrently. More would only queue on the server. */
const maxConcurrentPages = 4;

/**
 * Maximum passes over a name listing. Two identical passes confirm it. If the account keeps changing, the union of all
 * passes is used.
 */
const maxPasses = 5;

/** A paged JetStream API listing: its subject after the API prefix, and the reply field that contains the entries. */
export interface PagedListing {
  tokens: readonly string[];
  list: 'streams' | 'consumers';
  /** Description for error messages. */
  what: string;
}

/**
 * Reads a paged listing. The first page gives the total, and the remaining pages are requested concurrently. If the
 * listing changes during the read, an entry may appear on two pages or on none, so check a multi-page result with
 * {@link readNames}.
 *
 * @param onFirstPage Called with the first page if more pages follow.
 */
export async function readPages(
  connection: ServerConnection,
  { tokens, list, what }: PagedListing,
  onFirstPage?: (page: JsonObject) => void,
): Promise<JsonObject[]> {
  const page = (offset: number) => apiRequest(connection, tokens, what, { offset }, 20_000);
  const first = await page(0);
  // Use the reply's `limit` as the page size, because a page omits unresponsive entries. With a smaller step, each
  // later page would wait for those entries again.
  const size = numberOf(first['limit']) || listOf(first[list]).length;
  const total = numberOf(first['total']);
  if (size === 0 || total <= size) return [first];
  onFirstPage?.(first);
  const offsets = Array.from({ length: Math.ceil(total / size) - 1 }, (_, index) => (index + 1) * size);
  return [first, ...(await inParallel(offsets, maxConcurrentPages, page))];
}

/**
 * Reads a name listing repeatedly until two consecutive passes agree. If none do, returns all names seen, with
 * `settled` set to false.
 */
export async function readNames(
  connection: ServerConnection,
  listing: PagedListing,
): Promise<{ names: Set<string>; settled: boolean }> {
  const seenNames = new Set<string>();
  let previousNames: Set<string> | undefined;
  for (let pass = 1; pass <= maxPasses; pass += 1) {
    const pages = await readPages(connection, listing);
    const names = new Set(pages.flatMap((page) => listOf(page[listing.list]).map(textOf)));
    if (pages.length === 1 || (previousNames !== undefined && areEqual(previousNames, names)))
      return { names, settled: true };
    for (const name of names) seenNames.add(name);
    previousNames = names;
  }
  return { names: seenNames, settled: false };
}

function areEqual(a: ReadonlySet<string>, b: ReadonlySet<string>): boolean {
  return a.size === b.size && [...a].every((name) => b.has(name));
}
