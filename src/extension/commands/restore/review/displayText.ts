import type { Note } from '../../../../webview/protocol/restoreReview';
import { withLocalTimes } from '../../../ui/format';
import { t } from '../../../ui/l10n';
import { sanitizeLine } from '../../../ui/sanitize';

/** Prepares a sentence that may contain names, times or errors for display. */
export function toDisplayText(text: string): string {
  return sanitizeLine(withLocalTimes(text));
}

export function createNote(severity: Note['severity'], text: string): Note {
  const label = { info: t('Information'), warning: t('Warning'), error: t('Error') }[severity];
  return { severity, label, text: toDisplayText(text) };
}
