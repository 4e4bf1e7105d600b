import {
  describeComparison,
  describeLosses,
  isPartial,
  type BackupResult,
  type StreamBackupResult,
} from '../../../engine';
import { formatBytes } from '../../../engine/helpers';
import { countOf, joinNames, joinWithAnd, formatStreamNameOrCount, formatStreamCount } from '../../ui/format';
import { t } from '../../ui/l10n';

/** Returns whether a backup finished without failures, cancellations or warnings. */
export function isBackupProblemFree(result: BackupResult): boolean {
  const { accounts = [], streams, mayLackStreams } = result;
  return (
    describeAllLosses(result).length === 0 &&
    mayLackStreams === undefined &&
    accounts.every(({ error }) => error === undefined) &&
    streams.every((stream) => stream.outcome !== 'cancelled' && describeProblems(stream).length === 0)
  );
}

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
): string {
  const { directory, accounts, streams, mayLackStreams = '' } = result;
  const configurationOnlyStreams = streams.filter(({ outcome }) => outcome === 'configurationOnly');
  const folders = [directory, ...(accounts ?? []).map((account) => account.directory)].flatMap((path) => path ?? []);
  const parts = [
    folders.length === 0 ? '' : describeIncompleteBackup(result),
    ...describeAllLosses(result),
    describeBackedUpStreams(result),
    isEncrypted ? t('The backup is encrypted.') : '',
    configurationOnlyStreams.length > 0
      ? t('Saved the configuration of {0}.', countOf(configurationOnlyStreams.length, 'stream'))
      : '',
    describeUnsavedContexts(result),
    describeCanceledStreams(streams),
    folders.length === 0 ? '' : t('Written to {0}.', joinNames(folders.map(formatPath))),
    mayLackStreams,
    ...(accounts ?? []).flatMap(({ error }) => error?.message ?? []),
    ...streams
      .toSorted((a, b) => severityOf(b) - severityOf(a))
      .flatMap((stream) => {
        const problems = describeProblems(stream);
        return stream.context === undefined || problems.length === 0
          ? problems
          : [t('In {0}:', stream.context), ...problems];
      }),
  ];
  return parts.filter((part) => part !== '').join(' ');
}

function describeAllLosses(result: BackupResult): string[] {
  const accountLosses = (result.accounts ?? []).flatMap((account) => {
    const losses = describeLosses(account);
    return losses.length === 0 ? [] : [t('In {0}:', account.context), ...losses];
  });
  return [...describeLosses(result), ...accountLosses];
}

function describeIncompleteBackup({ streams, accounts = [] }: BackupResult): string {
  if (streams.some(({ outcome }) => outcome === 'cancelled')) return t('The backup was canceled.');
  const isIncomplete =
    streams.some((stream) => stream.outcome === 'failed' || isPartial(stream)) ||
    accounts.some(({ error }) => error !== undefined);
  return isIncomplete ? t('The backup is incomplete.') : '';
}

function describeBackedUpStreams({ streams, seconds }: BackupResult): string {
  const succeeded = streams.filter(({ outcome }) => outcome === 'backedUp');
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

/**
 * Returns a sort weight: a stream that was backed up but cannot be restored ranks highest, then a failed stream, then
 * one with only notes.
 */
function severityOf({ notRestorable, error }: StreamBackupResult): number {
  return notRestorable !== undefined ? 2 : error !== undefined ? 1 : 0;
}

function describeProblems(stream: StreamBackupResult): string[] {
  const { name, error, outcome, missingConsumers: missing, notRestorable, notChecked } = stream;
  return [
    describeComparison(stream),
    notRestorable,
    notChecked,
    outcome === 'cancelled' ? undefined : error?.message,
    missing.length === 0
      ? undefined
      : t(
          'Consumers of {0} that are saved only in the manifest, which the NATS CLI does not restore: {1}.',
          name,
          missing.join(', '),
        ),
  ].filter((text) => text !== undefined);
}
