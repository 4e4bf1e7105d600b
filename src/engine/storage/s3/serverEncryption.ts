import { BackupError } from '../../errors';
import type { S3Settings, ServerSideEncryption } from '../s3Settings';
import { serviceCodeOf, statusOf } from './diagnoseFailure';
import type { S3Bucket } from './s3Bucket';

/** The fields that request server-side encryption, in a request that creates an object. */
export interface EncryptionFields {
  ServerSideEncryption?: ServerSideEncryption;
  SSEKMSKeyId?: string;
}

/** @throws BackupError `storageUnavailable` if the settings contradict each other. */
export function encryptionFieldsOf({ serverSideEncryption, kmsKeyId }: S3Settings): EncryptionFields {
  if (!kmsKeyId) return serverSideEncryption === undefined ? {} : { ServerSideEncryption: serverSideEncryption };
  if (serverSideEncryption !== 'AES256') return { ServerSideEncryption: 'aws:kms', SSEKMSKeyId: kmsKeyId };
  const text = 'a KMS key cannot be used with the server-side encryption AES256. Choose aws:kms, or remove the key.';
  throw new BackupError('storageUnavailable', text);
}

/**
 * Sends a request that continues an upload in parts. Amazon S3 takes the encryption from the start of the upload, and
 * rejects the headers here. MinIO applies a policy that demands them to these requests too, so a denied request is sent
 * again with them.
 */
export async function sendInUpload<T>(
  bucket: S3Bucket,
  send: (headers: Record<string, string>) => Promise<T>,
): Promise<T> {
  const { ServerSideEncryption, SSEKMSKeyId } = encryptionFieldsOf(bucket.settings);
  if (ServerSideEncryption === undefined) return await send({});
  const headers = {
    'x-amz-server-side-encryption': ServerSideEncryption,
    ...(SSEKMSKeyId !== undefined && { 'x-amz-server-side-encryption-aws-kms-key-id': SSEKMSKeyId }),
  };
  if (bucket.repeatsEncryption) return await send(headers);
  return await send({}).catch(async (denial: unknown) => {
    if (serviceCodeOf(denial) !== 'AccessDenied') throw denial;
    const result = await send(headers).catch((error: unknown) => {
      throw statusOf(error) === 400 || statusOf(error) === 501 ? denial : error;
    });
    bucket.repeatsEncryption = true;
    return result;
  });
}

/** Throws if a service has ignored the request for encryption, as Garage does. */
export function assertEncrypted(requested: EncryptionFields, confirmed: string | undefined): void {
  if (requested.ServerSideEncryption === undefined || confirmed !== undefined) return;
  const text = `the service stored the object without confirming the server-side encryption ${requested.ServerSideEncryption}. If the service does not support it, remove that setting.`;
  throw new BackupError('storageUnavailable', text);
}
