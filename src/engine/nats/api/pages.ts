import { isBackupError } from '../../errors';
import type { JsonObject } from '../../model';
import { inParallel } from '../../util/async/inParallel';
import type { ServerConnection } from '../connection/serverConnection';
import { apiRequest, serverCodes } from './apiRequest';
import { measureReplyBytes } from './measureReplyBytes';
import { listOf, numberOf, objectOf, textOf } from './replies';
import { offlineReasonOf } from './serverTexts';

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

/** Number of entries on a page of `STREAM.LIST` and `CONSUMER.LIST`. A request cannot lower it. */
const pageLength = 256;
/** Share of `max_payload` that the measured entries may use. The rest allows for changes since the measurement. */
const maxPayloadShare = 0.8;
/** Minimum size in bytes that is assumed for an entry that could not be measured. */
const assumedEntryBytes = 2048;
const maxConcurrentRequests = 64;
/** Timeout in milliseconds for measuring an entry. It is short because an entry without a leader gets no reply. */
const measureTimeoutMs = 2000;
const unresponsiveCodes: readonly (number | undefined)[] = [
  serverCodes.noMetaLeader,
  serverCodes.allPeersOffline,
  serverCodes.keptOffline,
  serverCodes.consumerNotFound,
  serverCodes.consumerOffline,
];

/**
 * Reads a `LIST` listing like {@link readPages}, without a reply above `max_payload` (see `leafNodeLimits`). Measures
 * each entry with an `INFO` request first. If a page could be too large, returns those replies as a single page. The
 * server's pages are preferred, because only they include the configuration of entries whose servers are offline.
 */
export async function readBoundedPages(
  connection: ServerConnection,
  listing: PagedListing,
  onFirstPage?: (page: JsonObject) => void,
): Promise<JsonObject[]> {
  const names = await readNamesIfAllowed(connection, listing);
  const measured = await inParallel(names, maxConcurrentRequests, (name) =>
    readEntry(connection, listing, name, measureTimeoutMs).catch(() => undefined),
  );
  const sizes = measured.map((entry) => entry?.bytes);
  if (predictLargestPageBytes(sizes) <= connection.info.maxPayload * maxPayloadShare) {
    return await readPages(connection, listing, onFirstPage);
  }
  const missing: string[] = [];
  const offline = new Map<string, string>();
  const entries = await inParallel([...names.entries()], maxConcurrentRequests, async ([index, name]) => {
    try {
      return [(measured[index] ?? (await readEntry(connection, listing, name, 10_000))).reply];
    } catch (error) {
      if (!isBackupError(error)) throw error;
      if (error.code === 'streamNotFound' && listing.list === 'streams') return [];
      if (error.code !== 'timeout' && !unresponsiveCodes.includes(error.serverCode)) throw error;
      missing.push(name);
      if (error.serverCode === serverCodes.keptOffline) offline.set(name, offlineReasonOf(error));
      return [];
    }
  });
  return [{ [listing.list]: entries.flat(), missing, offline: Object.fromEntries(offline) }];
}

/** Returns the names of a listing's entries, or none if the user may request only the listing itself. */
async function readNamesIfAllowed(connection: ServerConnection, listing: PagedListing): Promise<string[]> {
  try {
    return [...(await readNames(connection, { ...listing, tokens: listing.tokens.with(1, 'NAMES') })).names];
  } catch (error) {
    if (isBackupError(error) && error.code === 'permissionDenied') return [];
    throw error;
  }
}

async function readEntry(
  connection: ServerConnection,
  { tokens, what }: PagedListing,
  name: string,
  timeoutMs: number,
): Promise<{ reply: JsonObject; bytes: number }> {
  const reply = await apiRequest(connection, [...tokens.with(1, 'INFO'), name], what, undefined, timeoutMs);
  const bytes = measureReplyBytes(reply);
  // Unlike `LIST`, `INFO` adds the server's version to the configuration.
  const metadata = objectOf(objectOf(reply['config'])['metadata']);
  delete metadata['_nats.ver'];
  delete metadata['_nats.level'];
  return { reply, bytes };
}

/** Returns the size of a page of the largest entries. An entry of unknown size counts as the largest. */
function predictLargestPageBytes(sizes: readonly (number | undefined)[]): number {
  const largest = sizes.reduce<number>((max, size) => Math.max(max, size ?? 0), assumedEntryBytes);
  const descending = sizes.map((size) => size ?? largest).sort((a, b) => b - a);
  return descending.slice(0, pageLength).reduce((sum, size) => sum + size, 0);
}
