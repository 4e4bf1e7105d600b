import {
  AbortMultipartUploadCommand,
  DeleteObjectCommand,
  DeleteObjectsCommand,
  ListMultipartUploadsCommand,
} from '@aws-sdk/client-s3';
import { BackupError } from '../../errors';
import { inParallel } from '../../util/async/inParallel';
import type { FolderRemoval } from '../storage';
import { captureHeaders, withMd5Checksum } from './commandHeaders';
import { serviceCodeOf, statusOf } from './diagnoseFailure';
import { decodeKey, listAll, statObject, throwMalformed } from './listObjects';
import type { S3Call } from './s3Bucket';

const maxConcurrentDeletes = 16;
const maxBatchSize = 1000;

/** Texts for {@link FolderRemoval.remainingParts}. */
const remainingPartsTexts = {
  denied:
    'The parts of an unfinished upload may remain, because the credentials lack the permission s3:ListBucketMultipartUploads. A lifecycle rule can remove them.',
  unsupported:
    'The parts of an unfinished upload may remain, because the service cannot list them. A lifecycle rule can remove them.',
  minio:
    'The parts of an upload that began on another MinIO node, or before MinIO was restarted, may remain. MinIO removes them automatically, by default after 24 hours.',
};

interface UploadPage {
  uploads: { key: string; id: string }[];
  /** Input that requests the next page. Undefined on the last page. */
  next: object | undefined;
  isFromMinio: boolean;
}

export async function removeObject(call: S3Call): Promise<void> {
  const status = await call.bucket.request(call, 'DeleteObject', async (client, options) => {
    try {
      const command = new DeleteObjectCommand({ Bucket: call.bucket.name, Key: call.key });
      return (await client.send(command, options)).$metadata.httpStatusCode;
    } catch (error) {
      if (serviceCodeOf(error) !== 'NoSuchKey') throw error;
      return 204;
    }
  });
  // Some services reply with 200, but so does the sign-in page of a proxy.
  if (status === 204 || (await statObject(call)) === undefined) return;
  const text = `Could not delete ${call.path}: it still exists after the request. Check the endpoint and any proxy.`;
  throw new BackupError('storageUnavailable', text);
}

/** Deletes the objects with these keys, in batches as far as the service allows. */
export async function removeObjects(call: S3Call, keys: readonly string[]): Promise<void> {
  // XML cannot hold every character of a key, and a parser may change white space.
  const batched = keys.length > 1 ? keys.filter((key) => !/[\p{Cc}\p{Cs}\p{Z}\ufffe\uffff]/u.test(key)) : [];
  const remaining = new Set(keys);
  for (let at = 0; at < batched.length; at += maxBatchSize)
    for (const key of await removeBatch(call, batched.slice(at, at + maxBatchSize))) remaining.delete(key);
  // A single request gives the reason if an object cannot be deleted.
  await inParallel([...remaining], maxConcurrentDeletes, (key) => removeObject(callFor(call, key)));
}

/** Returns the keys whose deletion the service has confirmed, or none if it rejects batches. */
function removeBatch(call: S3Call, keys: readonly string[]): Promise<string[]> {
  return call.bucket.request(call, 'DeleteObject', async (client, options) => {
    const command = new DeleteObjectsCommand({
      Bucket: call.bucket.name,
      Delete: { Objects: keys.map((Key) => ({ Key })) },
    });
    try {
      const { Deleted = [] } = await client.send(withMd5Checksum(command), options);
      return Deleted.flatMap(({ Key }) => Key ?? []);
    } catch (error) {
      if ([400, 403, 405, 501].includes(statusOf(error) ?? 0)) return [];
      throw error;
    }
  });
}

export async function removeFolder(call: S3Call): Promise<FolderRemoval> {
  const remainingParts = await abortUploadsIn(call);
  const { objects } = await listAll(call, { Prefix: `${call.key}/` });
  await removeObjects(
    call,
    objects.map(({ name }) => name),
  );
  return remainingParts === undefined ? {} : { remainingParts };
}

export async function abortUpload(call: S3Call, UploadId: string): Promise<void> {
  await call.bucket.request(call, 'AbortMultipartUpload', async (client, options) => {
    const command = new AbortMultipartUploadCommand({ Bucket: call.bucket.name, Key: call.key, UploadId });
    await client.send(command, options).catch((error: unknown) => {
      if (serviceCodeOf(error) !== 'NoSuchUpload') throw error;
    });
  });
}

/** Aborts the unfinished uploads in a folder. Returns an explanation if there may be others that are not listed. */
async function abortUploadsIn(call: S3Call): Promise<string | undefined> {
  const Prefix = `${call.key}/`;
  // MinIO takes a prefix for a whole key, and so finds the uploads in a folder only in a listing of the whole bucket.
  let page = await listUploads(call, {});
  if (typeof page === 'string' || page.next !== undefined) page = await listUploads(call, { Prefix });
  const seenIds = new Set<string>();
  while (typeof page !== 'string') {
    const uploads = page.uploads.filter(({ id }) => !seenIds.has(id));
    for (const { key, id } of uploads) {
      seenIds.add(id);
      if (key.startsWith(Prefix)) await abortUpload(callFor(call, key), id);
    }
    if (page.next === undefined || uploads.length === 0)
      return page.isFromMinio ? remainingPartsTexts.minio : undefined;
    page = await listUploads(call, { Prefix, ...page.next });
  }
  return remainingPartsTexts[page];
}

function listUploads(call: S3Call, query: object): Promise<UploadPage | 'denied' | 'unsupported'> {
  return call.bucket.request(call, 'ListBucketMultipartUploads', async (client, options) => {
    const command = new ListMultipartUploadsCommand({ Bucket: call.bucket.name, ...query });
    const headers = captureHeaders(command);
    try {
      const reply = await client.send(command, options);
      const { Uploads = [], IsTruncated = throwMalformed(), EncodingType } = reply;
      return {
        uploads: Uploads.map(({ Key = '', UploadId = '' }) => ({ key: decodeKey(Key, EncodingType), id: UploadId })),
        next: IsTruncated ? { KeyMarker: reply.NextKeyMarker, UploadIdMarker: reply.NextUploadIdMarker } : undefined,
        isFromMinio: headers()['server']?.startsWith('MinIO') === true,
      };
    } catch (error) {
      if (serviceCodeOf(error) === 'AccessDenied') return 'denied';
      if (statusOf(error) === 501) return 'unsupported';
      throw error;
    }
  });
}

function callFor(call: S3Call, key: string): S3Call {
  return { ...call, key, path: `s3://${call.bucket.name}/${key}` };
}
