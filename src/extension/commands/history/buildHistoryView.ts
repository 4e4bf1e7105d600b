import type { HistoryView } from '../../../webview/protocol/backupHistory';
import { t } from '../../ui/l10n';
import { sanitizeLine } from '../../ui/sanitize';
import { describeTime, formatFirstNames, formatLostCount } from '../../ui/format';
import { createNote } from '../../ui/texts/displayText';
import { buildTimelineView } from './buildTimelineView';
import { describeDetails } from './describeDetails';
import type { HistoryState } from './historyState';
import { summarizeHistory } from './summarizeHistory';

const maxLostNames = 10;

/** The state of the screen's reading of the backups. */
export interface Reading {
  /** `checking` means that the history is shown while the files of older sets are checked. */
  phase: 'reading' | 'checking' | 'done';
  /** Time of the displayed history, in milliseconds since 1970. */
  time: number;
  /** Errors that kept locations out of the history. */
  errors: readonly string[];
}

export function buildHistoryView(context: string, state: HistoryState, reading: Reading, now: number): HistoryView {
  const { history, selected, lost } = state;
  const { phase, time, errors } = reading;
  const statusText = {
    reading: t('Reading the backups…'),
    checking: t('Checking the files of older backups…'),
    done: t('Updated {0}', describeTime(time)),
  }[phase];
  return {
    title: sanitizeLine(t('Backup history of {0}', context)),
    status: { text: statusText, isBusy: phase !== 'done' },
    refreshLabel: t('Refresh'),
    ...(lost.length > 0 && { loss: describeLoss(lost.map(({ name }) => name)) }),
    ...(history === undefined
      ? { facts: [], notes: errors.map((error) => createNote('error', error)) }
      : summarizeHistory(history, state, errors, now)),
    ...(selected && { timeline: buildTimelineView(state), details: describeDetails(selected, lost.length > 0) }),
  };
}

function describeLoss(streams: readonly string[]): NonNullable<HistoryView['loss']> {
  return {
    title: formatLostCount(streams.length),
    streams: sanitizeLine(formatFirstNames(streams, maxLostNames)),
    button: t('Restore Lost Streams…'),
  };
}
