import type { SafetyReason } from '../../../engine';
import { t } from '../l10n';

const labelsByReason: Readonly<Record<SafetyReason, string>> = {
  replace: t('safety backup before a replacement'),
  delete: t('safety backup before a deletion'),
  purge: t('safety backup before a purge'),
  deleteMessage: t('safety backup before deleting a message'),
  deleteConsumer: t('safety backup before deleting a consumer'),
  copy: t('safety backup for a copy'),
  salvage: t('salvaged from a store directory'),
};

/** Returns the label of a safety backup, or an empty string for an ordinary one. */
export function safetyLabel(reason: SafetyReason | undefined): string {
  if (reason === undefined) return '';
  return Object.hasOwn(labelsByReason, reason) ? labelsByReason[reason] : t('safety backup');
}
