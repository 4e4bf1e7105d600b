import { ThemeIcon } from 'vscode';
import { BackupError } from '../../../engine';
import type { KnownContext } from '../../services/runs/contextAccess';
import type { Choice } from '../../ui/questions/ask';
import { joinWithDots } from '../../ui/format';
import { t } from '../../ui/l10n';

/**
 * Builds the quick pick items for choosing a context. The selected context comes first regardless of its state, because
 * Enter picks the first item. Other contexts that appear unusable come last.
 *
 * @throws BackupError `contextNotFound` if there are no contexts.
 */
export function buildContextChoices(knownContexts: readonly KnownContext[]): Choice<string>[] {
  if (knownContexts.length === 0) {
    throw new BackupError('contextNotFound', t('There are no contexts yet. Add a context, then try again.'));
  }
  const rank = (context: KnownContext) => (context.isSelected ? 0 : isUsable(context) ? 1 : 2);
  return knownContexts.toSorted((a, b) => rank(a) - rank(b)).map(buildContextChoice);
}

function buildContextChoice(context: KnownContext): Choice<string> {
  const { name, isSelected, address, connection, protection } = context;
  const unusableReason = unusableReasonOf(context);
  const protectionLabel = { none: '', protected: t('protected'), readOnly: t('read-only') }[protection];
  const state = unusableReason ?? (connection === 'connected' ? t('connected') : '');
  return {
    label: name,
    description: joinWithDots(isSelected ? t('selected') : '', protectionLabel, state, address),
    iconPath: new ThemeIcon(unusableReason !== undefined ? 'warning' : protection === 'none' ? 'plug' : 'lock'),
    value: name,
  };
}

export function isUsable(context: KnownContext): boolean {
  return unusableReasonOf(context) === undefined;
}

/** Returns the reason why a context cannot be used, based on its last known state. */
function unusableReasonOf({ address, connection }: KnownContext): string | undefined {
  if (address === undefined) return t('damaged file');
  if (connection === 'failed') return t('not connected');
  return connection === 'disconnected' ? t('connection lost') : undefined;
}
