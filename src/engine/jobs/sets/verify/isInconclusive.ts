import { posix } from 'node:path';
import { manifestName } from '../../../backupSet/layout/layout';
import { isProcessFailure, type ErrorCode } from '../../../errors';
import type { VerifyProblem } from '../../../results/runResults';

const accessFailureCodes: readonly ErrorCode[] = [
  'storageUnavailable',
  'storageDenied',
  'keyRequired',
  'diskFull',
  'archived',
];

/**
 * Returns whether a problem prevented a check without showing damage: this process or the store failed, a key or
 * disk space is lacking, or the manifest exceeds a limit that earlier releases did not enforce when they wrote it.
 */
export function isInconclusive({ code, file }: VerifyProblem): boolean {
  if (isProcessFailure(code) || accessFailureCodes.includes(code)) return true;
  return code === 'limitExceeded' && posix.basename(file) === manifestName;
}

/** Returns the problems of the backup itself, without the files that were skipped or that this process failed to check. */
export function findDamage(problems: readonly VerifyProblem[]): VerifyProblem[] {
  return problems.filter((problem) => problem.code !== 'cancelled' && !isInconclusive(problem));
}
