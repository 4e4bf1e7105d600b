import type { HistoryEvent, SetEvent, StreamPoint } from '../../../engine';
import { formatBytes, traitsOf } from '../../../engine/helpers';
import type { Mark } from '../../../webview/protocol/backupHistory';
import { countOf, formatStreamNameOrCount, joinWithDots } from '../../ui/format';
import { t } from '../../ui/l10n';
import { safetyLabel } from '../../ui/texts/recoveryTexts';

/** Returns the symbol of an event, or of a stream's part in it. */
export function markOf(event: HistoryEvent, point?: StreamPoint): Mark {
  if (event.kind === 'failure') return 'failed';
  if (event.kind === 'reset') return event.state === 'open' ? 'reset' : `${event.state}Reset`;
  if (event.kind === 'restore') {
    const hasFailed = point ? point.condition === 'failed' : event.streams.some(({ problem }) => problem !== undefined);
    return hasFailed ? 'restoreFailed' : event.isElsewhere ? 'restoreElsewhere' : 'restore';
  }
  if (event.kind === 'drill')
    return ({ passed: 'drillPassed', failed: 'drillFailed', inconclusive: 'drillInconclusive' } as const)[
      event.outcome
    ];
  const { condition } = point ?? event;
  if (condition === 'future' || condition === 'archived') return 'unverified';
  if (condition !== 'good') return condition;
  if (event.safety !== undefined) return 'safety';
  return event.isAfterLoss && point === undefined ? 'afterLoss' : 'good';
}

export function labelOf(mark: Mark): string {
  return {
    good: () => t('Good'),
    afterLoss: () => t('After data loss'),
    incomplete: () => t('Incomplete'),
    unverified: () => t('Unverified'),
    failed: () => t('Failed'),
    damaged: () => t('Damaged'),
    safety: () => t('Safety backup or salvage'),
    reset: () => t('Data loss'),
    acceptedReset: () => t('Accepted data loss'),
    repairedReset: () => t('Repaired data loss'),
    restore: () => t('Restore'),
    restoreElsewhere: () => t('Restore elsewhere'),
    restoreFailed: () => t('Unsuccessful restore'),
    drillPassed: () => t('Drill passed'),
    drillFailed: () => t('Drill failed'),
    drillInconclusive: () => t('Drill inconclusive'),
  }[mark]();
}

/** Summarizes an event in one line, which is not yet sanitized. */
export function summarizeEvent(event: HistoryEvent): string {
  if (event.kind === 'failure') return event.problem;
  if (event.kind === 'drill' || event.kind === 'restore') return event.summary;
  if (event.kind === 'reset') return t('{0} lost data.', formatStreamNameOrCount(event.streams));
  const [example] = event.affected.examples;
  const problem = example === undefined ? event.problems[0] : `${example.stream}: ${example.problem}`;
  return joinWithDots(describeContents(event), problem);
}

/** Describes what a set holds, such as `3 streams · 120 messages · 4 KiB · encrypted`. */
export function describeContents({ contents, safety, condition, directory }: SetEvent): string {
  if (contents === undefined) return '';
  return joinWithDots(
    safetyLabel(safety),
    countOf(contents.streams, 'stream'),
    contents.hasMessages ? countOf(contents.messages, 'message') : t('configuration only'),
    contents.hasMessages ? formatBytes(contents.bytes) : undefined,
    contents.isEncrypted ? t('encrypted') : undefined,
    traitsOf(directory).isOnDisk ? undefined : t('in a bucket'),
    condition === 'archived' ? t('archived, and must be thawed before a restore') : undefined,
    condition === 'future' ? t('ignored, because its date is in the future') : undefined,
  );
}

/** Describes the part of a stream in an event that does not concern it. */
export function describeAbsence({ kind }: HistoryEvent): string {
  if (kind === 'set') return t('Not in this backup');
  return kind === 'failure' ? t('Not backed up') : '';
}
