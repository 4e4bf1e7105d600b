import { dirname } from 'node:path';
import {
  describeExpiredMessages,
  describeLeftBehind,
  type ReplacedStream,
  type RestoreResult,
  type StreamRestoreResult,
} from '../../../engine';
import { countOf, formatStreamNameOrCount, formatStreamCount } from '../../ui/format';
import { t } from '../../ui/l10n';

/** Formats a path for display in this workspace. */
type PathFormatter = (path: string) => string;

/**
 * Summarizes how much was restored, then names each stream that failed or differs, with the cause and the most severe
 * first.
 */
export function summarizeRestore(context: string, result: RestoreResult, formatPath: PathFormatter): string {
  const { streams } = result;
  const cancelled = streams.filter(({ outcome }) => outcome === 'cancelled');
  // If several streams were canceled, only their count is reported.
  const shouldShowCause = (stream: StreamRestoreResult) => stream.outcome !== 'cancelled' || cancelled.length === 1;
  const emptied = streams.filter(({ replaced }) => replaced?.now === 'replaced' && replaced.wasEmpty);
  const describeOriginalStream = ({ restoredAs, replaced }: StreamRestoreResult) =>
    replaced === undefined || (replaced.now === 'replaced' && replaced.wasEmpty)
      ? ''
      : describeReplacedStream(restoredAs, replaced, formatPath);
  const replaced = streams.filter(
    (stream) => stream.replaced?.now === 'replaced' && stream.replaced.savedIn !== undefined,
  );
  const groupedReplacements = new Set(replaced.length > 1 ? replaced : []);
  const location = groupedReplacements.size === 0 ? '' : formatPath(dirname(replaced[0]?.replaced?.savedIn ?? ''));
  const parts = [
    ...describeRestoreOutcome(context, result),
    ...streams.filter(isOriginalPossiblyMissing).map(describeOriginalStream),
    ...new Set(streams.flatMap((stream) => stream.replaced?.warnings ?? [])),
    ...new Set(streams.flatMap((stream) => stream.nextSteps ?? [])),
    cancelled.length > 1 ? t('The restores of {0} were canceled.', countOf(cancelled.length, 'stream')) : '',
    ...streams
      .toSorted((a, b) => severityOf(b) - severityOf(a))
      .flatMap((stream) => [
        ...(stream.outcome === 'restored' ? describeBackupComparison(stream) : []),
        shouldShowCause(stream) ? (stream.error?.message ?? '') : '',
        isOriginalPossiblyMissing(stream) || groupedReplacements.has(stream) ? '' : describeOriginalStream(stream),
        hasLeftovers(stream) ? describeLeftBehind(stream.restoredAs, stream.leftBehind) : '',
      ]),
    emptied.length === 0
      ? ''
      : t(
          'Replaced {0}, which had never held a message.',
          formatStreamNameOrCount(emptied.map(({ restoredAs }) => restoredAs)),
        ),
    groupedReplacements.size === 0
      ? ''
      : t(
          'The safety backups of {0} are in {1}.',
          formatStreamNameOrCount(replaced.map(({ restoredAs }) => restoredAs)),
          location,
        ),
  ];
  return parts.filter((part) => part !== '').join(' ');
}

/** Returns whether a restore failed, differs from its backup, was not compared, or requires an action from the user. */
export function needsAttention({ streams }: RestoreResult): boolean {
  return streams.some(
    ({ outcome, error, differences, compared, replaced, nextSteps }) =>
      error !== undefined ||
      differences.length > 0 ||
      (outcome === 'restored' &&
        (compared === 'notCompared' || replaced?.warnings !== undefined || nextSteps !== undefined)),
  );
}

function describeRestoreOutcome(context: string, { streams, seconds }: RestoreResult): string[] {
  const restored = streams.filter(({ outcome }) => outcome === 'restored');
  if (restored.length === 0) return [t('Nothing was restored into {0}.', context)];
  const unrestored = streams.filter(({ outcome }) => outcome === 'failed' || outcome === 'cancelled');
  const isCancelled = unrestored.some(({ outcome }) => outcome === 'cancelled');
  const messages = restored.reduce((sum, stream) => sum + (stream.actual?.messages ?? 0), 0);
  const dropped = restored.reduce((sum, { filtered }) => sum + (filtered?.dropped ?? 0), 0);
  const matchText =
    dropped === 0
      ? t('The restored state was read back and matches the backup.')
      : t(
          'The restored state was read back and matches the backup, without the {0} that the filter dropped.',
          countOf(dropped, 'message'),
        );
  const streamsLabel =
    unrestored.length === 0
      ? formatStreamNameOrCount(restored.map(({ restoredAs }) => restoredAs))
      : formatStreamCount(restored.length, restored.length + unrestored.length);
  return [
    isCancelled ? t('The restore was canceled.') : unrestored.length > 0 ? t('The restore is incomplete.') : '',
    t('Restored {0} into {1}: {2} in {3} s.', streamsLabel, context, countOf(messages, 'message'), seconds.toFixed(1)),
    restored.every(({ compared, expired }) => compared === 'equal' && expired === undefined) ? matchText : '',
  ];
}

/**
 * Returns whether a replaced stream may be missing from the server until the user restores its safety backup. The
 * summary reports such streams before any error messages, which can be long.
 */
function isOriginalPossiblyMissing({ replaced }: StreamRestoreResult): boolean {
  return replaced?.now === 'onlyInBackup' || replaced?.now === 'unknown';
}

/**
 * Returns a sort weight: leftovers that need the user's action rank highest, then failures and differences, then notes.
 */
function severityOf(stream: StreamRestoreResult): number {
  if (hasLeftovers(stream)) return 2;
  return stream.outcome === 'failed' || stream.differences.length > 0 ? 1 : 0;
}

/**
 * Returns whether a failed restore left something to delete. Never true for a stream whose restore the server
 * confirmed.
 */
function hasLeftovers({ leftBehind, actual }: StreamRestoreResult): boolean {
  return leftBehind !== 'nothing' && actual === undefined;
}

function describeBackupComparison(stream: StreamRestoreResult): string[] {
  const { restoredAs: name, differences, explained, compared, notComparedBecause = '' } = stream;
  const joinDifferences = (items: readonly { what: string }[]) => items.map(({ what }) => what).join(', ');
  const causes = [...new Set(explained.map(({ because }) => because))].join('; ');
  return [
    differences.length === 0 ? '' : t('{0} differs from its backup: {1}.', name, joinDifferences(differences)),
    causes === ''
      ? ''
      : t('{0} differs from its backup for a known reason ({1}): {2}.', name, joinDifferences(explained), causes),
    ...describeExpiredMessages(stream),
    compared === 'notCompared' ? t('{0} was not compared with its backup. {1}', name, notComparedBecause) : '',
  ];
}

function describeReplacedStream(stream: string, replaced: ReplacedStream, formatPath: PathFormatter): string {
  const { now, unverifiedCopy } = replaced;
  if (unverifiedCopy !== undefined && (now === 'replaced' || now === 'asItWas')) {
    const copy = formatPath(unverifiedCopy);
    return now === 'replaced'
      ? t('The damaged original stream {0} was deleted. Its unverified copy is {1}.', stream, copy)
      : t('{0} is unchanged. Its unverified copy is {1}.', stream, copy);
  }
  const savedIn = replaced.savedIn === undefined ? '' : formatPath(replaced.savedIn);
  switch (now) {
    case 'asItWas':
      return t('{0} is unchanged.', stream);
    case 'deleted':
      return t('The original stream {0}, which had never held a message, was deleted.', stream);
    case 'replaced':
      return savedIn === ''
        ? t('The original stream {0}, which did not respond, was deleted.', stream)
        : t('The original stream {0} was backed up to {1}.', stream, savedIn);
    case 'putBack':
      return t('{0} was rolled back to its previous state.', stream);
    case 'onlyInBackup':
      return t(
        'The original stream {0} was deleted and could not be rolled back. Restore it from {1}.',
        stream,
        savedIn,
      );
    case 'unknown':
      return savedIn === ''
        ? t('The replacement of {0} did not finish, and the stream may be missing.', stream)
        : t(
            'The replacement of {0} did not finish, and the stream may be missing or reject publishers. Its safety backup is {1}.',
            stream,
            savedIn,
          );
  }
}
