import { relative, sep } from 'node:path';
import { toPlainError, type BackupError } from '../../../errors';
import type { VerifyProblem } from '../../../results/runResults';

/**
 * Converts an error into a verification problem with a path relative to the backup.
 *
 * @param source Absolute path of the backup folder.
 * @param path Absolute path of the affected file or folder inside it.
 */
export function toVerifyProblem(source: string, path: string, error: BackupError): VerifyProblem {
  const { code, message } = toPlainError(error);
  return { file: relative(source, path).replaceAll(sep, '/') || '.', code, message };
}
