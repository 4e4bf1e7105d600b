import { PutObjectCommand } from '@aws-sdk/client-s3';
import { createHash } from 'node:crypto';
import { open } from 'node:fs/promises';
import { withFileErrors } from '../../disk/fileError';
import { statRegularFile } from '../../disk/readJson';
import { BackupError } from '../../errors';
import { retry } from '../../util/async/retry';
import type { TransferredFile } from '../storage';
import { InvalidReplyError } from './diagnoseFailure';
import { UnknownUploadError, uploadInParts } from './multipartUpload';
import { md5MetadataName, versionOf } from './objectChecksum';
import { leaseBuffer, standardPartBytes } from './partBuffers';
import type { S3Call } from './s3Bucket';
import { assertEncrypted, encryptionFieldsOf } from './serverEncryption';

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
