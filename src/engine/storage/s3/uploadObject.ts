import {
  CompleteMultipartUploadCommand,
  CreateMultipartUploadCommand,
  HeadObjectCommand,
  PutObjectCommand,
  UploadPartCommand,
} from '@aws-sdk/client-s3';
import { createHash, randomUUID } from 'node:crypto';
import { open } from 'node:fs/promises';
import { withFileErrors } from '../../disk/fileError';
import { statRegularFile } from '../../disk/readJson';
import { BackupError } from '../../errors';
import { onAbort, throwIfAborted } from '../../util/async/abort';
import { retry } from '../../util/async/retry';
import type { TransferredFile } from '../storage';
import { withHeaders } from './commandHeaders';
import { InvalidReplyError, serviceCodeOf } from './diagnoseFailure';
import { statObject } from './listObjects';
import { md5MetadataName, versionOf } from './objectChecksum';
import { leaseBuffer, partBytesOf, standardPartBytes } from './partBuffers';
import { abortUpload } from './removeObjects';
import type { S3Call } from './s3Bucket';
import { assertEncrypted, encryptionFieldsOf, sendInUpload } from './serverEncryption';

export async function writeObject(call: S3Call, content: string | Uint8Array): Promise<void> {
  await putObject(call, Buffer.from(content));
}

/** Uploads a file. Starts again once if the service does not know the upload. */
export async function uploadFile(
  call: S3Call,
  localFile: string,
  onProgress: (bytes: number) => void,
): Promise<TransferredFile> {
  let reportedBytes = 0;
  const report = (bytes: number) => onProgress((reportedBytes = Math.max(reportedBytes, bytes)));
  const shouldRetry = (error: unknown, attempts: number) => error instanceof UnknownUploadError && attempts === 1;
  return await retry(() => uploadFileOnce(call, localFile, report), { shouldRetry, delayMs: 0 });
}

async function uploadFileOnce(
  call: S3Call,
  localFile: string,
  onProgress: (bytes: number) => void,
): Promise<TransferredFile> {
  const withErrors = <T>(body: () => Promise<T>) => withFileErrors('read the file', localFile, body);
  const { size, mtimeMs } = await withErrors(() => statRegularFile(localFile));
  const file = await withErrors(() => open(localFile, 'r'));
  const sha256 = createHash('sha256');
  const readNext = (buffer: Buffer) =>
    withErrors(async () => {
      let filled = 0;
      for (let read = -1; read !== 0 && filled < buffer.length; filled += read) {
        read = (await file.read(buffer, filled, buffer.length - filled)).bytesRead;
      }
      const now = await file.stat();
      if (filled < buffer.length || now.size !== size || now.mtimeMs !== mtimeMs) {
        throw new BackupError('fileAccess', `${localFile} changed while it was being uploaded. Try again.`);
      }
      sha256.update(buffer);
    });
  try {
    const isSmall = size <= standardPartBytes;
    const version = await (isSmall
      ? uploadWhole(call, size, readNext)
      : uploadInParts(call, size, readNext, onProgress));
    onProgress(size);
    return { size, version, sha256: sha256.digest('hex') };
  } finally {
    await file.close();
  }
}

async function uploadWhole(call: S3Call, size: number, read: (buffer: Buffer) => Promise<void>): Promise<string> {
  const { buffer, release } = await leaseBuffer(size);
  try {
    await read(buffer);
    return await putObject(call, buffer);
  } finally {
    release();
  }
}

/** Stores an object in one request, and returns its version. */
function putObject(call: S3Call, body: Buffer): Promise<string> {
  const md5 = createHash('md5').update(body).digest();
  const checksums = { ContentMD5: md5.toString('base64'), Metadata: { [md5MetadataName]: md5.toString('hex') } };
  return call.bucket.request(call, 'PutObject', async (client, options) => {
    const encryption = encryptionFieldsOf(call.bucket.settings);
    const input = { Bucket: call.bucket.name, Key: call.key, Body: body, ...checksums, ...encryption };
    const { ETag, ServerSideEncryption } = await client.send(new PutObjectCommand(input), options);
    if (ETag === undefined) throw new InvalidReplyError('the service did not confirm the upload');
    assertEncrypted(encryption, ServerSideEncryption);
    return versionOf(ETag);
  });
}

/** Time in milliseconds for aborting a canceled upload. It is short, because the user is waiting. */
const abortTimeoutMs = 1500;
/** Name of the metadata that identifies the upload that created an object. */
const tokenMetadataName = 'jetstream-backup-upload';

/** Error for an upload that the service does not know. Its ID was corrupted in transit, or a cleanup has aborted it. */
class UnknownUploadError extends BackupError {}

/**
 * Uploads an object in concurrent parts, and returns its version. Aborts the upload after a failure.
 *
 * @param readNext Fills a buffer with the next bytes of the content.
 */
async function uploadInParts(
  call: S3Call,
  size: number,
  readNext: (buffer: Buffer) => Promise<void>,
  onProgress: (bytes: number) => void,
): Promise<string> {
  const token = randomUUID();
  const uploadId = await call.bucket.request(call, 'PutObject', async (client, options) => {
    const command = new CreateMultipartUploadCommand({
      Bucket: call.bucket.name,
      Key: call.key,
      Metadata: { [tokenMetadataName]: token },
      ...encryptionFieldsOf(call.bucket.settings),
    });
    const { UploadId } = await client.send(command, options);
    if (!UploadId) throw new InvalidReplyError('the service did not start the upload');
    return UploadId;
  });
  try {
    const etags = await uploadParts(call, uploadId, size, readNext, onProgress);
    return await confirmUpload(call, size, token, await completeUpload(call, uploadId, etags));
  } catch (error) {
    const signal = call.signal.aborted ? AbortSignal.timeout(abortTimeoutMs) : call.signal;
    // If this fails too, the parts are removed with the folder of the unfinished set.
    await abortUpload({ ...call, signal }, uploadId).catch(() => undefined);
    throw error;
  }
}

/** Returns the ETags of the parts. The first failure stops the other parts. */
async function uploadParts(
  call: S3Call,
  uploadId: string,
  size: number,
  readNext: (buffer: Buffer) => Promise<void>,
  onProgress: (bytes: number) => void,
): Promise<string[]> {
  const partBytes = partBytesOf(size);
  const stop = new AbortController();
  const stopListening = onAbort(call.signal, () => stop.abort());
  const etags: string[] = [];
  const errors: unknown[] = [];
  const uploads: Promise<void>[] = [];
  const fail = (error: unknown) => void (errors.push(error), stop.abort());
  let uploadedBytes = 0;
  for (let index = 0; index * partBytes < size && !stop.signal.aborted; index++) {
    const { buffer, release } = await leaseBuffer(partBytes);
    const body = buffer.subarray(0, Math.min(partBytes, size - index * partBytes));
    const reading = readNext(body);
    const upload = async () => {
      await reading;
      etags[index] = await uploadPart({ ...call, signal: stop.signal }, uploadId, index + 1, body);
      onProgress((uploadedBytes += body.length));
    };
    uploads.push(upload().catch(fail).finally(release));
    await reading.catch(fail);
  }
  await Promise.all(uploads);
  stopListening();
  throwIfAborted(call.signal, `Accessing ${call.path}`);
  if (errors.length > 0) throw errors[0];
  return etags;
}

async function uploadPart(call: S3Call, UploadId: string, PartNumber: number, Body: Buffer): Promise<string> {
  const ContentMD5 = createHash('md5').update(Body).digest('base64');
  const input = { Bucket: call.bucket.name, Key: call.key, UploadId, PartNumber, Body, ContentMD5 };
  // The signature covers Content-MD5, so the SDK need not hash every byte once more.
  const unsigned = { 'x-amz-content-sha256': 'UNSIGNED-PAYLOAD' };
  const etag = await call.bucket.request(call, 'PutObject', (client, options) =>
    readEtag(
      sendInUpload(call.bucket, (headers) =>
        client.send(withHeaders(new UploadPartCommand(input), { ...unsigned, ...headers }), options),
      ),
    ),
  );
  if (etag !== undefined) return etag;
  const text = `Could not write ${call.path}: the service has discarded the unfinished upload. Try again.`;
  throw new UnknownUploadError('storageUnavailable', text);
}

/** Returns the ETag of a reply, or undefined if the service does not know the upload. */
async function readEtag(reply: Promise<{ ETag?: string | undefined }>): Promise<string | undefined> {
  try {
    const { ETag } = await reply;
    if (ETag === undefined) throw new InvalidReplyError('the service did not confirm the upload');
    return ETag;
  } catch (error) {
    if (serviceCodeOf(error) === 'NoSuchUpload') return undefined;
    throw error;
  }
}

/** Joins the parts. Returns the ETag of the object, or undefined if the service does not know the upload. */
function completeUpload(call: S3Call, UploadId: string, etags: string[]): Promise<string | undefined> {
  const MultipartUpload = { Parts: etags.map((ETag, index) => ({ ETag, PartNumber: index + 1 })) };
  const input = { Bucket: call.bucket.name, Key: call.key, UploadId, MultipartUpload };
  return call.bucket.request(call, 'PutObject', (client, options) =>
    readEtag(
      sendInUpload(call.bucket, (headers) =>
        client.send(withHeaders(new CompleteMultipartUploadCommand(input), headers), options),
      ),
    ),
  );
}

/**
 * Checks that the stored object is the uploaded one, and returns its version. If the service reported no ETag, an earlier
 * attempt may have succeeded although its reply was lost. The token shows that, because the ETag of an encrypted object
 * cannot be computed from those of its parts.
 */
async function confirmUpload(call: S3Call, size: number, token: string, etag: string | undefined): Promise<string> {
  const stored = await statObject(call);
  if (stored?.size === size && (stored.version === versionOf(etag) || (await readToken(call)) === token))
    return stored.version;
  const text = `Could not write ${call.path}: the service did not store the uploaded parts as that object. Try again.`;
  throw new BackupError('storageUnavailable', text);
}

function readToken(call: S3Call): Promise<string | undefined> {
  return call.bucket.request(call, 'GetObject', async (client, options) => {
    const reply = await client.send(new HeadObjectCommand({ Bucket: call.bucket.name, Key: call.key }), options);
    if (reply.ETag === undefined) throw new InvalidReplyError('the reply does not describe an object');
    return reply.Metadata?.[tokenMetadataName];
  });
}
