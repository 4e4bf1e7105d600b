import type { UnfinishedOperation } from '../../../engine';
import { t } from '../l10n';

/** Returns the short name of an interrupted operation, for a tree item or a quick pick. */
export function operationLabel({ kind, stream, isRepair, isRecreation }: UnfinishedOperation): string {
  if (kind === 'restore') return t('Unfinished restore of {0}', stream);
  if (kind === 'merge') return t('Unfinished merge of {0}', stream);
  if (isRecreation) return t('Unfinished recreation of {0}', stream);
  if (isRepair) return t('Unfinished repair of {0}', stream);
  return kind === 'replace' ? t('Unfinished replacement of {0}', stream) : t('Unfinished deletion of {0}', stream);
}
