import { posix, relative, sep } from 'node:path';
import { findUnpackedBackup, unpackBackup } from '../../../backupSet/read/packedBackup';
import { toPackedFileError, toPackedFilePaths, type UnpackedCopy } from '../../../disk/packed/unpackedCopy';
import { isDamageCode, toBackupError } from '../../../errors';
import { type Emit } from '../../../progress';
import type { VerifyProblem, VerifyResult } from '../../../results/runResults';
import type { OperationContext } from '../../run/operationContext';
import { toVerifyProblem } from './toVerifyProblem';

/**
 * Verifies a backup folder that was packed with tar, in a temporary copy that is removed afterward. Paths in the result
 * start with the packed file, as if it were a folder.
 */
export async function verifyPackedBackup(
  file: string,
  verifyFolder: (folder: string, emit: Emit) => Promise<VerifyResult>,
  ctx: OperationContext,
): Promise<VerifyResult> {
  let copy: UnpackedCopy;
  try {
    copy = await unpackBackup(file, ctx.signal);
  } catch (thrown) {
    const error = toBackupError(thrown);
    if (!isDamageCode(error.code)) throw error;
    ctx.emit({ kind: 'message', level: 'error', text: error.message });
    return {
      whole: false,
      source: file,
      archives: [],
      problems: [toVerifyProblem(file, file, error)],
      notBackedUp: [],
    };
  }
  const rename = (text: string) => toPackedFilePaths(copy, text);
  try {
    const folder = await findUnpackedBackup(copy);
    const result = await verifyFolder(folder, (event) =>
      ctx.emit(event.kind === 'message' ? { ...event, text: rename(event.text) } : event),
    );
    const prefix = relative(copy.folder, folder).replaceAll(sep, '/');
    const renameProblems = (problems: VerifyProblem[]) =>
      problems.map((each) => ({ ...each, file: posix.join(prefix, each.file), message: rename(each.message) }));
    const archives = result.archives.map((each) => ({
      ...each,
      path: rename(each.path),
      problems: renameProblems(each.problems),
    }));
    return { ...result, source: file, archives, problems: renameProblems(result.problems) };
  } catch (thrown) {
    throw toPackedFileError(copy, thrown);
  } finally {
    await copy.remove();
  }
}
