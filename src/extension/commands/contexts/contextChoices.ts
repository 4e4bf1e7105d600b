import { ThemeIcon } from 'vscode';
import { BackupError } from '../../../engine';
import type { KnownContext } from '../../services/runs/contextAccess';
import type { Choice } from '../../ui/questions/ask';
import { phrase } from '../../ui/format';
import { t } from '../../ui/l10n';

/**
 * Contexts to choose from: the selected one first, whatever its state, since Enter takes the first; last the others that
 * cannot be used as it looks.
 *
 * @throws BackupError `contextNotFound` where there is none
 */
export function contextChoices(known: readonly KnownContext[]): Choice<string>[] {
  if (known.length === 0) {
    throw new BackupError('contextNotFound', t('There is no context yet. Add one, and run this again.'));
  }
  const rank = (context: KnownContext) => (context.isSelected ? 0 : isUsable(context) ? 1 : 2);
  return known.toSorted((a, b) => rank(a) - rank(b)).map(choiceOf);
}

function choiceOf(context: KnownContext): Choice<string> {
  const { name, isSelected, address, connection, protection } = context;
  const trouble = troubleOf(context);
  const guarded = { none: '', protected: t('protected'), readOnly: t('read-only') }[protection];
  const state = trouble ?? (connection === 'connected' ? t('connected') : '');
  return {
    label: name,
    description: phrase(isSelected ? t('selected') : '', guarded, state, address),
    iconPath: new ThemeIcon(trouble !== undefined ? 'warning' : protection === 'none' ? 'plug' : 'lock'),
    value: name,
  };
}

export function isUsable(context: KnownContext): boolean {
  return troubleOf(context) === undefined;
}

/** Why a context cannot be used, by what was seen last. */
function troubleOf({ address, connection }: KnownContext): string | undefined {
  if (address === undefined) return t('damaged file');
  if (connection === 'failed') return t('not connected');
  return connection === 'disconnected' ? t('connection lost') : undefined;
}
