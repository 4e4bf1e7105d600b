import type { PlainValue } from '../../../engine';
import { t } from '../l10n';

const maxValueLength = 80;

/** Formats the value of a configuration field on one line. */
export function formatFieldValue(value: PlainValue): string {
  if (value === null) return t('not set');
  // Integers above 2^53 arrive as decimal strings.
  const text = typeof value === 'string' && /^-?\d{16,}$/.test(value) ? value : JSON.stringify(value);
  return text.length > maxValueLength ? `${text.slice(0, maxValueLength)}…` : text;
}
