import { AbortMultipartUploadCommand, DeleteObjectCommand, ListMultipartUploadsCommand } from '@aws-sdk/client-s3';
import { BackupError } from '../../errors';
import { inParallel } from '../../util/async/inParallel';
import type { S3Call } from './bucket';
import { InvalidReplyError, serviceCodeOf, statusOf } from './diagnoseFailure';
import { decodeKey, listAll, statObject } from './listObjects';

const maxConcurrentDeletes = 16;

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

/** Deletes objects one by one, because a batch needs a checksum that some services reject. */
export async function removeFolder(call: S3Call): Promise<void> {
  await abortUploadsIn(call);
  const { objects } = await listAll(call, { Prefix: `${call.key}/` });
  await inParallel(objects, maxConcurrentDeletes, ({ name }) => removeObject(callFor(call, name)));
}

export async function abortUpload(call: S3Call, UploadId: string): Promise<void> {
  await call.bucket.request(call, 'AbortMultipartUpload', async (client, options) => {
    const command = new AbortMultipartUploadCommand({ Bucket: call.bucket.name, Key: call.key, UploadId });
    await client.send(command, options).catch((error: unknown) => {
      if (serviceCodeOf(error) !== 'NoSuchUpload') throw error;
    });
  });
}

/** Aborts the unfinished uploads in a folder, unless the service or the credentials do not allow listing them. */
async function abortUploadsIn(call: S3Call): Promise<void> {
  const Prefix = `${call.key}/`;
  const seenIds = new Set<string>();
  for (let markers = {}, hasMore = true; hasMore;) {
    const page = await call.bucket.request(call, 'ListBucketMultipartUploads', async (client, options) => {
      const command = new ListMultipartUploadsCommand({ Bucket: call.bucket.name, Prefix, ...markers });
      const reply = await client.send(command, options).catch((error: unknown) => {
        if (serviceCodeOf(error) !== 'AccessDenied' && statusOf(error) !== 501) throw error;
      });
      if (reply && reply.IsTruncated === undefined) throw new InvalidReplyError('the listing is malformed');
      return reply ?? undefined;
    });
    const uploads = (page?.Uploads ?? []).filter(({ UploadId = '' }) => !seenIds.has(UploadId));
    for (const { Key = '', UploadId = '' } of uploads) {
      seenIds.add(UploadId);
      const key = decodeKey(Key, page?.EncodingType);
      if (key.startsWith(Prefix)) await abortUpload(callFor(call, key), UploadId);
    }
    markers = { KeyMarker: page?.NextKeyMarker, UploadIdMarker: page?.NextUploadIdMarker };
    hasMore = page?.IsTruncated === true && uploads.length > 0;
  }
}

function callFor(call: S3Call, key: string): S3Call {
  return { ...call, key, path: `s3://${call.bucket.name}/${key}` };
}
