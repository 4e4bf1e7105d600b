import { BackupError, isBackupError, messageOf, type ErrorCode } from '../errors';
import { isTemporaryPath, temporaryFolderVariable, temporaryRoot } from './temporaryPath';

interface FileErrorReason {
  cause: string;
  advice: string;
  code?: ErrorCode;
}

const diskFull: FileErrorReason = {
  code: 'diskFull',
  cause: 'the disk is full',
  advice: 'Free some space or choose another folder, then try again.',
};

const noPermission: FileErrorReason = {
  cause: 'permission denied',
  advice: 'Give this user access to it or choose another folder.',
};

const tooManyFiles: FileErrorReason = {
  code: 'outOfResources',
  cause: 'too many files are open',
  advice: 'Close other programs or raise the open file limit, then try again.',
};

const reasonsByErrorCode: Record<string, FileErrorReason> = {
  ENOSPC: diskFull,
  EDQUOT: { ...diskFull, cause: "this user's disk quota is used up" },
  EACCES: noPermission,
  EPERM: noPermission,
  EROFS: { cause: 'the file system is read-only', advice: 'Choose another folder.' },
  ENOENT: { cause: 'it does not exist', advice: 'Check the path; it may have been moved or deleted.' },
  ENOTDIR: { cause: 'a part of the path is a file, not a folder', advice: 'Check the path.' },
  EISDIR: { cause: 'it is a folder, not a file', advice: 'Check the path.' },
  ENAMETOOLONG: { cause: 'the path is too long', advice: 'Choose a folder with a shorter path.' },
  ELOOP: { cause: 'the path contains a symbolic link loop', advice: 'Check the path.' },
  EFBIG: { cause: 'the file is too large for the file system', advice: 'Choose a folder on another disk.' },
  EMFILE: tooManyFiles,
  ENFILE: tooManyFiles,
  ENOMEM: { code: 'outOfResources', cause: 'there is not enough memory', advice: 'Free some memory, then try again.' },
  EBUSY: { cause: 'another program is using it', advice: 'Close that program, then try again.' },
  EIO: { cause: 'the disk reported an I/O error', advice: 'Check the disk.' },
};

/** Errors that another disk would avoid. Other errors about a temporary file, such as a missing one, have other causes. */
const diskErrorCodes = ['ENOSPC', 'EDQUOT', 'EROFS', 'EFBIG', 'EIO'];

/**
 * Converts a file system error to a {@link BackupError} (`diskFull`, `outOfResources` or `fileAccess`) that states the
 * path, the cause and the next step. `action` completes "Could not …", for example `write the manifest`. A BackupError
 * is returned unchanged.
 */
export function fileError(error: unknown, action: string, path: string): BackupError {
  if (isBackupError(error)) return error;
  const systemCode = systemErrorCodeOf(error) ?? '';
  if (diskErrorCodes.includes(systemCode) && isTemporaryPath(path)) return temporaryFolderError(error, action);
  const reason = reasonsByErrorCode[systemCode];
  if (reason === undefined) {
    return new BackupError('fileAccess', `Could not ${action} (${path}): ${messageOf(error)}.`, { cause: error });
  }
  const { code = 'fileAccess', cause, advice: next } = reason;
  return new BackupError(code, `Could not ${action} (${path}): ${cause}. ${next}`, { cause: error });
}

/** Converts an error of the system's temporary folder like {@link fileError}, and names the variable that moves it. */
export function temporaryFolderError(error: unknown, action: string): BackupError {
  const reason = reasonsByErrorCode[systemErrorCodeOf(error) ?? ''];
  if (reason?.code === 'outOfResources') return fileError(error, action, temporaryRoot());
  const advice =
    reason?.code === 'diskFull'
      ? `Free some space, or set ${temporaryFolderVariable} to a folder on another disk.`
      : `Set ${temporaryFolderVariable} to an existing, writable folder.`;
  const text = `Could not ${action} (temporary folder ${temporaryRoot()}): ${reason?.cause ?? messageOf(error)}. ${advice}`;
  return new BackupError(reason?.code ?? 'fileAccess', text, { cause: error });
}

/** Runs a synchronous `body` and converts any error with {@link fileError}. */
export function withFileErrorsSync<T>(action: string, path: string, body: () => T): T {
  try {
    return body();
  } catch (error) {
    throw fileError(error, action, path);
  }
}

/** Runs `body` and converts any error with {@link fileError}. */
export async function withFileErrors<T>(action: string, path: string, body: () => Promise<T>): Promise<T> {
  try {
    return await body();
  } catch (error) {
    throw fileError(error, action, path);
  }
}

/** Returns whether a file system error or a {@link BackupError} means that no block, inode or quota is left. */
export function isDiskFull(error: unknown): boolean {
  return (isBackupError(error) ? error.code : reasonsByErrorCode[systemErrorCodeOf(error) ?? '']?.code) === 'diskFull';
}

/** @throws The error, unless it means that the disk is full. */
export function ignoreDiskFull(error: unknown): undefined {
  if (!isDiskFull(error)) throw error;
  return undefined;
}

/** Returns the Node.js system error code, such as `ENOENT`, if the error has one. */
export function systemErrorCodeOf(error: unknown): string | undefined {
  if (!(error instanceof Error) || !('code' in error)) return undefined;
  return typeof error.code === 'string' ? error.code : undefined;
}
