import { posix } from 'node:path';
import { manifestName } from '../../../backupSet/layout/layout';
import { isProcessFailure, type ErrorCode } from '../../../errors';
import type { VerifyProblem, VerifyResult } from '../../../results/runResults';
import { countOf } from '../../../util/text/format';
import { createAssessment, toFindings, type Assessment, type Finding } from '../../run/assessment';
import type { RunStatus } from '../../run/exitCodes';

interface VerificationAssessment extends Assessment {
  /** The problem that decides a status of `damaged` or `failed`. */
  cause: VerifyProblem | undefined;
}

/**
 * Assesses a verification. The status is `ok` only if the files are intact and the backup contains every requested
 * stream. A file that this process failed to check does not count as damaged.
 */
export function assessVerification(result: VerifyResult): VerificationAssessment {
  const { whole, source, archives, problems, notBackedUp, gaps = [] } = result;
  const allProblems = [...archives.flatMap((archive) => archive.problems), ...problems];
  const faults = allProblems.filter(({ code }) => code !== 'cancelled');
  const damage = findDamage(faults);
  const omissions = [
    ...notBackedUp.map((stream) => `${stream}: this stream was not backed up.`),
    ...gaps,
    ...archives.flatMap(({ notRestorable }) => notRestorable ?? []),
  ];
  const encryptedCount = archives.filter(({ notDecrypted }) => notDecrypted).length;
  const notDecrypted = `No private key decrypts ${countOf(encryptedCount, 'archive')}, so the messages were not verified.`;
  const findings = [
    ...faults.map(toFinding),
    ...toFindings('error', omissions),
    ...toFindings('warning', encryptedCount === 0 ? [] : [notDecrypted], { kind: 'notDecrypted' }),
  ];
  const conclude = (status: RunStatus, text: string) => ({
    ...createAssessment(status, `${text}: ${source}`, findings),
    cause: damage[0] ?? faults[0],
  });
  if (damage.length > 0) return conclude('damaged', `The backup is damaged (${countOf(damage.length, 'problem')})`);
  if (faults.length > 0 && faults.every(({ code }) => code === 'keyRequired'))
    return conclude(
      'failed',
      'The verification could not finish, because no private key matches the backup. It found no damage',
    );
  if (faults.length > 0) return conclude('failed', 'The verification could not finish, and found no damage');
  if (!whole) return conclude('cancelled', 'The verification was canceled');
  const caveat = encryptedCount > 0 ? '. Its contents were not decrypted, because there is no private key' : '';
  if (omissions.length > 0) return conclude('incomplete', `The backup is intact but incomplete${caveat}`);
  const messages = archives.reduce((sum, archive) => sum + archive.messages, 0);
  const statistics =
    archives.length === 0
      ? 'configuration only'
      : `${countOf(archives.length, 'stream')}, ${countOf(messages, 'message')}`;
  return conclude('ok', `The backup is intact (${statistics})${caveat}`);
}

function toFinding(problem: VerifyProblem): Finding {
  const { file, message } = problem;
  // The message about another set of a chain names that set itself.
  const text = file === '.' || file.startsWith('..') ? message : `${file}: ${message}`;
  return { severity: 'error', text, ...(!isInconclusive(problem) && { kind: 'damage' }) };
}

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
function isInconclusive({ code, file }: VerifyProblem): boolean {
  if (isProcessFailure(code) || accessFailureCodes.includes(code)) return true;
  return code === 'limitExceeded' && posix.basename(file) === manifestName;
}

/** Returns the problems of the backup itself, without the files that were skipped or that this process failed to check. */
export function findDamage(problems: readonly VerifyProblem[]): VerifyProblem[] {
  return problems.filter((problem) => problem.code !== 'cancelled' && !isInconclusive(problem));
}
