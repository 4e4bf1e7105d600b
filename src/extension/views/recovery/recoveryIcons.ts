import { ThemeColor, ThemeIcon } from 'vscode';
import type { RecoveryCondition, RecoveryVerdict, StreamRecovery } from '../../../engine';

/** @param icon Codicon name. Default: the symbol of the state. */
export function createStateIcon(
  state: RecoveryCondition['state'],
  icon = { met: 'pass', notMet: 'circle-slash', notKnown: 'question' }[state],
): ThemeIcon {
  const color = { met: 'testing.iconPassed', notMet: 'list.warningForeground', notKnown: undefined }[state];
  return new ThemeIcon(icon, color === undefined ? undefined : new ThemeColor(color));
}

const errorColor = new ThemeColor('list.errorForeground');
const warningColor = new ThemeColor('list.warningForeground');

export const recoveryStatusIcons: Readonly<Record<RecoveryVerdict, ThemeIcon>> = {
  noWayBack: new ThemeIcon('error', errorColor),
  behindBackup: new ThemeIcon('error', errorColor),
  leftByRestore: new ThemeIcon('debug-disconnect', errorColor),
  restoreFromBackup: new ThemeIcon('history', errorColor),
  restoreFromMirror: new ThemeIcon('history', errorColor),
  noLeader: new ThemeIcon('error', errorColor),
  shortReplica: new ThemeIcon('warning', warningColor),
  paused: new ThemeIcon('warning', warningColor),
  consumerAhead: new ThemeIcon('warning', warningColor),
  noFreeServer: new ThemeIcon('warning', warningColor),
  waitsForPeerRemoval: new ThemeIcon('warning', warningColor),
  unknown: new ThemeIcon('question', warningColor),
  needsNewerServer: new ThemeIcon('warning', warningColor),
  healsByItself: new ThemeIcon('sync', warningColor),
  healthy: new ThemeIcon('pass', new ThemeColor('testing.iconPassed')),
};

const singleCopyIcon = new ThemeIcon('warning', warningColor);

export function recoveryStatusIconOf({ verdict, hasSingleCopy }: StreamRecovery): ThemeIcon {
  return hasSingleCopy ? singleCopyIcon : recoveryStatusIcons[verdict];
}
