import type { Note } from '../../../webview/protocol/note';
import { withLocalTimes } from '../format';
import { t } from '../l10n';
import { sanitizeLine } from '../sanitize';

/** Prepares a sentence that may contain names, times or errors for display. */
export function toDisplayText(text: string): string {
  return sanitizeLine(withLocalTimes(text));
}

export function createNote(severity: Note['severity'], text: string): Note {
  const label = { info: t('Information'), warning: t('Warning'), error: t('Error') }[severity];
  return { severity, label, text: toDisplayText(text) };
}
