import { HeadObjectCommand, type RestoreStatus } from '@aws-sdk/client-s3';
import { BackupError } from '../../errors';
import type { StoredFile } from '../storage';
import { statusOf } from './diagnoseFailure';
import type { S3Call } from './s3Bucket';

/** Returns whether an object of a storage class must be thawed before it can be read. `GLACIER_IR` need not be. */
export function isArchiveClass(storageClass: string | undefined): boolean {
  return storageClass === 'GLACIER' || storageClass === 'DEEP_ARCHIVE';
}

export function isThawed(status: RestoreStatus | undefined): boolean {
  return status?.IsRestoreInProgress === false;
}

/** Clears `archived` if the object has been thawed. Only some services report that in a listing, but all do for HEAD. */
export async function confirmArchived(call: S3Call, file: StoredFile): Promise<StoredFile> {
  const { archived, ...readable } = file;
  if (archived === undefined) return file;
  const restore = await call.bucket.request(call, 'GetObject', async (client, options) => {
    const command = new HeadObjectCommand({ Bucket: call.bucket.name, Key: call.key, VersionId: call.version?.id });
    try {
      return (await client.send(command, options)).Restore;
    } catch (error) {
      // The credentials can only list, or the object has just been deleted.
      if (statusOf(error) === 403 || statusOf(error) === 404) return undefined;
      throw error;
    }
  });
  return restore?.includes('ongoing-request="false"') === true ? readable : file;
}

/** Converts the service's `InvalidObjectState` to an error that explains how to thaw the object. */
export function createArchivedError({ bucket, key, path, version }: S3Call, error: unknown): BackupError {
  const { StorageClass = '', AccessTier } = error as { StorageClass?: string; AccessTier?: string };
  // Intelligent-Tiering moves the object back instead of creating a temporary copy, and rejects a number of days.
  const isTiered = AccessTier !== undefined || StorageClass === 'INTELLIGENT_TIERING';
  const place = isTiered
    ? 'an archive tier of Intelligent-Tiering'
    : isArchiveClass(StorageClass)
      ? `the storage class ${StorageClass}`
      : 'an archive storage class';
  const words = [
    ...['aws', 's3api', 'restore-object', '--bucket', bucket.name, '--key', key],
    ...(version === undefined ? [] : ['--version-id', version.id]),
    ...['--restore-request', isTiered ? '{}' : 'Days=7'],
  ];
  const command = words.map((word) => (/^[\w./=-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`));
  const text = `Could not read ${path}: it is archived in ${place}. Thaw it, wait until the service has finished, which can take hours, and try again. To thaw it, run: ${command.join(' ')}`;
  return new BackupError('archived', text, { path });
}
