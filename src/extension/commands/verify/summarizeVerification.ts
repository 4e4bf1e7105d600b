import { assessVerification, BackupError, type VerifyResult } from '../../../engine';
import { summarizeJudgement, type Summary } from '../../ui/describeFindings';
import { countOf } from '../../ui/format';
import { t } from '../../ui/l10n';

/**
 * Summarizes a verification. Returns an error if the backup is damaged or could not be verified, and undefined if the
 * verification was canceled.
 *
 * @param name Display name of the backup, for the start of a sentence.
 */
export function summarizeVerification(result: VerifyResult, name: string): Summary | BackupError | undefined {
  const assessment = assessVerification(result);
  const { status, findings, cause } = assessment;
  if (status === 'cancelled') return undefined;
  if (cause !== undefined && status === 'failed')
    return new BackupError(cause.code, t('{0} could not be verified. {1}', name, cause.message));
  if (cause !== undefined) {
    const otherCount = findings.filter(({ kind }) => kind === 'damage').length - 1;
    const text =
      otherCount === 0
        ? t('{0} failed verification. {1}: {2}', name, cause.file, cause.message)
        : t(
            '{0} failed verification with {3}. {1}: {2}',
            name,
            cause.file,
            cause.message,
            countOf(otherCount + 1, 'problem'),
          );
    return new BackupError(cause.code, text);
  }
  const { archives } = result;
  const messages = archives.reduce((sum, archive) => sum + archive.messages, 0);
  const statistics =
    archives.length === 0
      ? t('configuration files only')
      : `${countOf(archives.length, 'stream')}, ${countOf(messages, 'message')}`;
  if (status === 'incomplete')
    return summarizeJudgement(assessment, t('{0} has no damaged files, but is incomplete.', name));
  return summarizeJudgement(
    assessment,
    findings.some(({ kind }) => kind === 'notDecrypted')
      ? t('{0} has no damaged files.', name)
      : t('{0} is intact: {1}.', name, statistics),
  );
}
