import type { _Object, S3Client } from '@aws-sdk/client-s3';
import { isDeepStrictEqual } from 'node:util';
import type { StoredFile } from '../storage';
import { isArchiveClass, isThawed } from './archivedObjects';
import { InvalidReplyError, statusOf, type S3Action } from './diagnoseFailure';
import { versionOf } from './objectChecksum';
import type { S3Call } from './s3Bucket';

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
export function parseKey(text: string | undefined, prefix: string, encoding: string | undefined): string {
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
