import type { HistoryView } from '../../../webview/protocol/backupHistory';
import { joinWithDots } from '../../ui/format';
import { t } from '../../ui/l10n';
import {
  describeEncryption,
  describeIntervalHours,
  formatDueTime,
  type ScheduleState,
} from '../../ui/texts/scheduleText';

/** Adds the next scheduled backup, if there is one, to the facts at the top of the backup history. */
export function withNextBackup(view: HistoryView, state: ScheduleState | undefined): HistoryView {
  if (state === undefined) return view;
  const time = { waiting: formatDueTime(state.due), asking: t('Waiting for you'), running: t('In progress') }[
    state.phase
  ];
  const text = joinWithDots(time, describeEncryption(state));
  return {
    ...view,
    facts: [...view.facts, { label: t('Next run'), text, detail: describeIntervalHours(state.hours) }],
  };
}
