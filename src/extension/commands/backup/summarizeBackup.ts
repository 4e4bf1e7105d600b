import {
  assessBackup,
  isCompleteBackup,
  needsAttention,
  type BackupResult,
  type FoundReset,
  type StreamBackupResult,
} from '../../../engine';
import { formatBytes } from '../../../engine/helpers';
import { describeFoundLoss } from '../../ui/dataLoss';
import { buildHeadline, countProblems, describeFindings, joinSentences, type Summary } from '../../ui/describeFindings';
import { countOf, joinNames, joinWithAnd, formatStreamNameOrCount, formatStreamCount } from '../../ui/format';
import { t } from '../../ui/l10n';

/**
 * Summarizes how much was backed up, then names each stream that has a problem, with the cause.
 *
 * @param formatPath Formats a path for display in this workspace.
 * @param isEncrypted Whether the archives are encrypted.
 */
export function summarizeBackup(
  result: BackupResult,
  formatPath: (path: string) => string,
  isEncrypted = false,
): Summary {
  const assessment = assessBackup(result);
  const { conclusion, directories, findings } = assessment;
  const configurationCount = result.streams.filter(({ outcome }) => outcome === 'configurationOnly').length;
  const saved = [
    describeBackedUpStreams(result),
    isEncrypted && t('The backup is encrypted.'),
    configurationCount > 0 && t('Saved the configuration of {0}.', countOf(configurationCount, 'stream')),
  ];
  const destination = directories.length > 0 && t('Written to {0}.', joinNames(directories.map(formatPath)));
  const canceled = describeCanceledStreams(result.streams);
  const text = joinSentences([
    conclusion,
    ...describeFindings(findings.filter(({ kind }) => kind === 'loss')),
    ...saved,
    describeUnsavedContexts(result),
    canceled,
    destination,
    result.isFirstBackup && t('This is the first backup in this location.'),
    ...describeFindings(findings.filter(({ kind }) => kind !== 'loss' && kind !== 'canceled')),
  ]);
  const headline = buildHeadline(
    assessment,
    canceled || conclusion,
    ...saved,
    describeUnsavedContexts(result),
    destination,
  );
  return { text, headline, needsAttention: needsAttention(assessment) };
}

/** Returns the headline of a backup that has found a data loss in a context, with the number of other problems. */
export function buildLossHeadline(result: BackupResult, context: string, resets: readonly FoundReset[]): string {
  const { status, conclusion, findings } = assessBackup(result);
  const otherProblems = countProblems({ status, findings: findings.filter(({ isAboutResets }) => !isAboutResets) });
  return describeFoundLoss(context, resets, { isSuccess: status === 'ok', conclusion, otherProblems });
}

function describeBackedUpStreams({ streams, seconds }: BackupResult): string {
  const succeeded = streams.filter((stream) => stream.outcome === 'backedUp' && isCompleteBackup(stream));
  if (succeeded.length === 0) return '';
  const requested = streams.filter(({ outcome }) => outcome !== 'configurationOnly');
  const sumField = (field: 'messages' | 'bytes') => succeeded.reduce((sum, stream) => sum + stream[field], 0);
  return t(
    'Backed up and verified {0}: {1}, {2}, in {3} s.',
    formatStreamCount(succeeded.length, requested.length),
    countOf(sumField('messages'), 'message'),
    formatBytes(sumField('bytes')),
    seconds.toFixed(1),
  );
}

function describeUnsavedContexts({ directory, accounts }: BackupResult): string {
  if (accounts === undefined) return directory === undefined ? t('Nothing was saved.') : '';
  const unsavedContexts = accounts.filter((account) => account.directory === undefined).map(({ context }) => context);
  return unsavedContexts.length === 0 ? '' : t('Nothing was saved for {0}.', joinWithAnd(unsavedContexts));
}

function describeCanceledStreams(streams: readonly StreamBackupResult[]): string {
  const names = streams.filter(({ outcome }) => outcome === 'cancelled').map(({ name }) => name);
  if (names.length === 0) return '';
  return names.length === 1
    ? t('The backup of {0} was canceled.', formatStreamNameOrCount(names))
    : t('The backups of {0} were canceled.', formatStreamNameOrCount(names));
}
