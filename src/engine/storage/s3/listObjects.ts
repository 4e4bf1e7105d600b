import { ListObjectsV2Command } from '@aws-sdk/client-s3';
import { posix } from 'node:path';
import { type ListOptions, type StorageListing, type StoredFile } from '../storage';
import { confirmArchived } from './archivedObjects';
import { captureHeaders, timeOf } from './commandHeaders';
import { parseKey, parseObject, readPages, throwMalformed, type Page } from './listingPages';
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
