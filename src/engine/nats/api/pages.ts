import type { JsonObject } from '../../model';
import { inParallel } from '../../util/inParallel';
import type { ServerConnection } from '../connection/serverConnection';
import { apiRequest } from './apiRequest';
import { listOf, numberOf, textOf } from './replies';

/** Pages asked for side by side; more would only queue on the server. */
const pagesAtOnce = 4;

/** Two readings that agree are proof; where an account never rests, all that were seen are taken together. */
const readings = 5;

/** A listing of the JetStream API: its subject below the API prefix, and the member of the answer that has the entries. */
export interface Listing {
  tokens: readonly string[];
  list: 'streams' | 'consumers';
  /** In words, for errors. */
  what: string;
}

/**
 * Reads a paged listing: the first page tells how many entries there are, the others are asked for side by side. Of a
 * listing that changes meanwhile an entry may stand on two pages, or on none: what more than one page has is to be
 * checked with {@link readNames}.
 *
 * @param onFirst is given the first page, where others follow
 */
export async function readPages(
  connection: ServerConnection,
  { tokens, list, what }: Listing,
  onFirst?: (page: JsonObject) => void,
): Promise<JsonObject[]> {
  const page = (offset: number) => apiRequest(connection, tokens, what, { offset }, 20_000);
  const first = await page(0);
  // A page has fewer where nobody answers for some: each further one would then wait for these again.
  const size = numberOf(first['limit']) || listOf(first[list]).length;
  const total = numberOf(first['total']);
  if (size === 0 || total <= size) return [first];
  onFirst?.(first);
  const offsets = Array.from({ length: Math.ceil(total / size) - 1 }, (_, index) => (index + 1) * size);
  return [first, ...(await inParallel(offsets, pagesAtOnce, page))];
}

/**
 * Reads a listing of names, again until two readings of its pages agree. Where none do, `settled` is false and the names
 * are all that were seen.
 */
export async function readNames(
  connection: ServerConnection,
  listing: Listing,
): Promise<{ names: Set<string>; settled: boolean }> {
  const seen = new Set<string>();
  let last: Set<string> | undefined;
  for (let reading = 1; reading <= readings; reading += 1) {
    const pages = await readPages(connection, listing);
    const names = new Set(pages.flatMap((page) => listOf(page[listing.list]).map(textOf)));
    if (pages.length === 1 || (last !== undefined && areEqual(last, names))) return { names, settled: true };
    for (const name of names) seen.add(name);
    last = names;
  }
  return { names: seen, settled: false };
}

function areEqual(a: ReadonlySet<string>, b: ReadonlySet<string>): boolean {
  return a.size === b.size && [...a].every((name) => b.has(name));
}
