import { closeSync, openSync } from 'node:fs';
import { createArchiveVerifier } from '../archive/open';
import type { WriteBytes } from '../archive/write/streamContent';
import { readFileIdentity } from '../disk/archiveFile';
import { fileError } from '../disk/fileError';
import { exclusiveCreateFlags, privateFileMode, writeAllSync } from '../disk/privateFile';
import { BackupError, isProcessFailure, toBackupError } from '../errors';
import type { JsonObject } from '../model';
import type { Sha256 } from './threads/hashThread';
import type { RewriteTask, RewriteTaskResult } from './threads/rewriteTask';
import { removeNullFields } from './transferVerify';

/**
 * Creates the file `task.path`, and verifies and hashes the archive that `produce` writes to it. The file is temporary
 * and therefore not flushed; the upload or extraction that reads it compares the hash.
 *
 * @param produce Writes the archive, and returns its stream state.
 * @throws BackupError `diskFull`, `fileAccess`; `internal` if the archive fails verification; any error from `produce`
 */
export async function writeVerifiedCopy(
  { path, stream, sent }: RewriteTask,
  hash: Sha256,
  produce: (write: WriteBytes) => Promise<JsonObject>,
): Promise<Pick<RewriteTaskResult, 'copy' | 'state'>> {
  const verifier = createArchiveVerifier(sent === undefined ? {} : { sent });
  const file = withWriteErrors(path, () => openSync(path, exclusiveCreateFlags, privateFileMode));
  let state: JsonObject;
  try {
    state = await produce((bytes) => {
      withWriteErrors(path, () => writeAllSync(file, bytes));
      hash.update(bytes);
      withVerificationErrors(stream, () => verifier.write(bytes));
    });
  } finally {
    withWriteErrors(path, () => closeSync(file));
  }
  const summary = removeNullFields(withVerificationErrors(stream, () => verifier.end()));
  return { copy: { summary, sha256: await hash.digest(), identity: await readFileIdentity(path) }, state };
}

function withWriteErrors<T>(path: string, work: () => T): T {
  try {
    return work();
  } catch (error) {
    throw fileError(error, 'write the file', path);
  }
}

/** Changes the code of a verification error, because the caller would otherwise record the intact backup as damaged. */
function withVerificationErrors<T>(stream: string, work: () => T): T {
  try {
    return work();
  } catch (thrown) {
    const cause = toBackupError(thrown);
    if (isProcessFailure(cause.code)) throw cause;
    const problem = toBackupError(cause.cause).message;
    const text = `The backup of stream ${stream} is intact, but its rewritten archive is invalid: ${problem}.`;
    throw new BackupError('internal', `${text} Report this error.`, { cause });
  }
}
