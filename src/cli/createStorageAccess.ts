import { BackupError, type S3Settings, type StorageAccess } from '../engine';
import { isServerSideEncryption } from '../engine/helpers';
import { workerFile } from './installation';
import { usageError, type Invocation } from './readArguments';

/**
 * Returns the access to object storage that the flags describe. It applies to every bucket of the command.
 *
 * @param signal Cancels the command, which is one run.
 * @throws BackupError `invalidOption`
 */
export function createStorageAccess({ flags, allowPrograms }: Invocation, signal: AbortSignal): StorageAccess {
  if (flags['s3-path-style'] && flags['no-s3-path-style'])
    throw usageError('Use either --s3-path-style or --no-s3-path-style.');
  const { 's3-sse': serverSideEncryption, 's3-sse-kms-key-id': kmsKeyId } = flags;
  if (serverSideEncryption !== undefined && !isServerSideEncryption(serverSideEncryption))
    throw usageError('--s3-sse must be AES256 or aws:kms.');
  if (serverSideEncryption === 'AES256' && kmsKeyId !== undefined)
    throw usageError('--s3-sse-kms-key-id needs --s3-sse aws:kms, not AES256.');
  const settings: S3Settings = {
    endpoint: flags['s3-endpoint'],
    region: flags['s3-region'],
    profile: flags['s3-profile'],
    pathStyle: flags['no-s3-path-style'] ? false : flags['s3-path-style'],
    usesInstanceMetadata: flags['s3-instance-metadata'],
    serverSideEncryption,
    kmsKeyId,
  };
  // The command is not quoted, because its arguments may contain secrets.
  const refusal = 'The AWS profile gets its credentials from a program. To allow it, pass --allow-programs.';
  return {
    workerFile,
    settingsOf: () => Promise.resolve(settings),
    currentRun: () => signal,
    approveProgram: () =>
      allowPrograms ? Promise.resolve() : Promise.reject(new BackupError('storageDenied', refusal)),
  };
}
