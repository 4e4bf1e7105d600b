import { ThemeColor, ThemeIcon } from 'vscode';
import type { Protection } from '../../services/contexts/contextGuard';
import type { ConnectionState } from '../../services/contexts/sharedConnection';
import { t } from '../../ui/l10n';

/** Icon and text that a context row shows for its connection state or for an unreadable context file. */
interface ConnectionAppearance {
  icon: ThemeIcon;
  text: string;
}

const warningColor = new ThemeColor('list.warningForeground');
const errorColor = new ThemeColor('list.errorForeground');

export const damagedFileAppearance: ConnectionAppearance = {
  icon: new ThemeIcon('error', errorColor),
  text: t('damaged file'),
};

/** Returns the icon for a connection state, and the text if the state is a problem. A protected context has a lock. */
export function connectionAppearanceOf(state: ConnectionState, protection: Protection): ConnectionAppearance {
  const { icon, text } = defaultAppearances[state.kind];
  if (protection === 'none' || state.kind === 'connecting') return { icon, text };
  return { icon: new ThemeIcon('lock', icon.color), text };
}

const defaultAppearances: Readonly<Record<ConnectionState['kind'], ConnectionAppearance>> = {
  closed: { icon: new ThemeIcon('circle-outline'), text: '' },
  connecting: { icon: new ThemeIcon('loading~spin'), text: '' },
  connected: { icon: new ThemeIcon('plug', new ThemeColor('testing.iconPassed')), text: '' },
  disconnected: { icon: new ThemeIcon('debug-disconnect', warningColor), text: t('connection lost') },
  failed: { icon: new ThemeIcon('debug-disconnect', errorColor), text: t('not connected') },
};
