import { ListObjectsV2Command, type _Object, type S3Client } from '@aws-sdk/client-s3';
import { posix } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import type { ListOptions, StorageListing, StoredFile } from '../storage';
import { confirmArchived, isArchiveClass, isThawed } from './archivedObjects';
import { captureHeaders, timeOf } from './commandHeaders';
import { InvalidReplyError, statusOf, type S3Action } from './diagnoseFailure';
import { versionOf } from './objectChecksum';
import type { S3Call } from './s3Bucket';

/** Objects and common prefixes, named by their whole keys. */
export interface Entries {
  objects: StoredFile[];
  prefixes: string[];
}

interface Query {
  Prefix: string;
  Delimiter?: string;
  StartAfter?: string;
}

export async function listFolder(
  call: S3Call,
  { recursive = false, after, maxFiles }: ListOptions,
): Promise<StorageListing> {
  const prefix = folderPrefixOf(call.key);
  if (!recursive) return toListing(prefix, await listAll(call, { Prefix: prefix, Delimiter: '/' }));
  const { isCutOff, ...entries } = await listAll(
    call,
    { Prefix: prefix, ...(after && { StartAfter: prefix + after }) },
    maxFiles,
  );
  const continuesAfter = isCutOff ? entries.objects.at(-1)?.name.slice(prefix.length) : undefined;
  return { ...toListing(prefix, entries), ...(continuesAfter !== undefined && { continuesAfter }) };
}

/** Returns the prefix of the keys in a folder. */
export function folderPrefixOf(key: string): string {
  return key === '' ? '' : `${key}/`;
}

/** Names the entries relative to their folder's prefix, and sorts them. */
export function toListing(prefix: string, { objects, prefixes, time }: Entries & { time: number }): StorageListing {
  const files = objects.map((object) => ({ ...object, name: object.name.slice(prefix.length) }));
  const folders = new Set(prefixes.map((each) => each.slice(prefix.length, -1)));
  return {
    files: files.filter(({ name }) => isPath(name)).sort((a, b) => (a.name < b.name ? -1 : 1)),
    folders: [...folders].filter(isPath).sort(),
    time,
  };
}

/**
 * Finds an object by listing, because a reply to HEAD does not distinguish a missing object from a missing bucket. The
 * object is normally the first entry, but a service may send empty pages first.
 */
export async function statObject(call: S3Call): Promise<StoredFile | undefined> {
  for await (const { entries } of readObjectPages(call, { Prefix: call.key, Delimiter: '/' }, 1)) {
    const found = entries.objects.find(({ name }) => name === call.key);
    if (found !== undefined) return await confirmArchived(call, { ...found, name: posix.basename(call.key) });
  }
  return undefined;
}

/**
 * Returns the entries of all pages, and the time of the first page by the store's clock.
 *
 * @param maxObjects Number of objects after which no further page is requested.
 */
export async function listAll(
  call: S3Call,
  query: Query,
  maxObjects = Infinity,
): Promise<Entries & { time: number; isCutOff: boolean }> {
  const pages: Page<Entries>[] = [];
  let count = 0;
  for await (const page of readObjectPages(call, query)) {
    pages.push(page);
    if ((count += page.entries.objects.length) >= maxObjects) break;
  }
  return {
    isCutOff: pages.at(-1)?.next !== undefined,
    objects: pages.flatMap(({ entries }) => entries.objects),
    prefixes: pages.flatMap(({ entries }) => entries.prefixes),
    time: pages[0]?.time ?? Date.now(),
  };
}

/** Returns false for the placeholder that some tools create for a folder, and for a key that no path can name. */
function isPath(name: string): boolean {
  return name.split('/').every((part) => !/^\.{0,2}$/.test(part));
}

function readObjectPages(call: S3Call, query: Query, firstPageSize?: number): AsyncGenerator<Page<Entries>> {
  return readPages(call, 'ListBucket', async (client, options, ContinuationToken, attributes) => {
    const command = new ListObjectsV2Command({
      ...query,
      ...attributes,
      Bucket: call.bucket.name,
      EncodingType: 'url',
      ContinuationToken,
      MaxKeys: ContinuationToken === undefined ? firstPageSize : undefined,
    });
    const headers = captureHeaders(command);
    const reply = await client.send(command, options);
    const { Contents = [], CommonPrefixes = [], IsTruncated, KeyCount = 0, EncodingType } = reply;
    if (IsTruncated === undefined || KeyCount > Contents.length + CommonPrefixes.length) throwMalformed();
    const entries = {
      objects: Contents.map((each) => parseObject(each, query.Prefix, EncodingType)),
      prefixes: CommonPrefixes.map(({ Prefix }) => parseKey(Prefix, query.Prefix, EncodingType)),
    };
    return { entries, next: IsTruncated ? (reply.NextContinuationToken ?? '') : undefined, time: timeOf(headers()) };
  });
}

/** One reply to a request for a listing. */
export interface Page<Entries> {
  entries: Entries;
  /** Value that requests the next page. Undefined on the last page. */
  next: string | undefined;
  /** Time of the reply by the store's clock, in milliseconds since 1970. */
  time: number;
}

/** Sends the request for a page. `attributes` belongs in its input. */
type RequestPage<Entries> = (
  client: S3Client,
  options: { abortSignal: AbortSignal },
  from: string | undefined,
  attributes: { OptionalObjectAttributes?: 'RestoreStatus'[] },
) => Promise<Page<Entries>>;

const maxPageComparisons = 3;

/** Yields the pages of a listing. A page can be empty although more follow. */
export async function* readPages<Entries extends { objects: StoredFile[] }>(
  call: S3Call,
  action: S3Action,
  requestPage: RequestPage<Entries>,
): AsyncGenerator<Page<Entries>> {
  const { bucket } = call;
  const used = new Set<string>();
  let from: string | undefined;

  // A service may reject a header that it does not know, so the restore status is requested only if it matters.
  const attempt = async (client: S3Client, options: { abortSignal: AbortSignal }): Promise<Page<Entries>> => {
    if (bucket.restoreStatus !== 'needed') {
      const page = await requestPage(client, options, from, {});
      if (bucket.restoreStatus === 'rejected' || !page.entries.objects.some(({ archived }) => archived)) return page;
      bucket.restoreStatus = 'needed';
    }
    try {
      return await requestPage(client, options, from, { OptionalObjectAttributes: ['RestoreStatus'] });
    } catch (error) {
      if (statusOf(error) !== 400 && statusOf(error) !== 501) throw error;
      const page = await requestPage(client, options, from, {});
      bucket.restoreStatus = 'rejected';
      return page;
    }
  };
  const readOnce = () =>
    bucket.request(call, action, async (client, options) => {
      const page = await attempt(client, options);
      if (page.next === '' || used.has(page.next ?? ''))
        throw new InvalidReplyError('the listing is incomplete and cannot be continued');
      return page;
    });

  do {
    // A listing has no checksum, and one changed character would make a file look missing or modified. So without TLS,
    // a page is read until two replies agree, or until it is evident that its objects are changing.
    let page = await readOnce();
    for (let count = 0; count < maxPageComparisons && !(await bucket.usesTls()); count++) {
      const previous = page;
      page = await readOnce();
      if (isDeepStrictEqual(page.entries, previous.entries)) break;
    }
    yield page;
    from = page.next;
    if (from !== undefined) used.add(from);
  } while (from !== undefined);
}

/** Converts an entry of a listing to a file that is named by its whole key. */
export function parseObject(
  entry: Pick<_Object, 'Key' | 'Size' | 'LastModified' | 'ETag' | 'RestoreStatus'> & {
    StorageClass?: string | undefined;
  },
  prefix: string,
  encoding: string | undefined,
): StoredFile {
  const { Key, Size = NaN, LastModified, ETag, StorageClass, RestoreStatus } = entry;
  const modified = LastModified?.getTime() ?? NaN;
  if (!Number.isSafeInteger(Size) || Number.isNaN(modified)) throwMalformed();
  const file = { name: parseKey(Key, prefix, encoding), size: Size, modified, version: versionOf(ETag) };
  return isArchiveClass(StorageClass) && !isThawed(RestoreStatus) ? { ...file, archived: true } : file;
}

/** Decodes a key of a listing, and checks that it has the requested prefix. */
function parseKey(text: string | undefined, prefix: string, encoding: string | undefined): string {
  const key = decodeKey(text ?? throwMalformed(), encoding);
  return key.startsWith(prefix) ? key : throwMalformed();
}

/** Decodes a key of a listing. A service that does not confirm the requested encoding has not applied it. */
export function decodeKey(text: string, encoding: string | undefined): string {
  try {
    return encoding === 'url' ? decodeURIComponent(text.replaceAll('+', ' ')) : text;
  } catch {
    return throwMalformed();
  }
}

export function throwMalformed(): never {
  throw new InvalidReplyError('the listing is malformed');
}
