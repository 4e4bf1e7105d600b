import { ThemeColor, ThemeIcon } from 'vscode';
import type { RecoveryCondition, StreamStatus } from '../../../engine';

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

export const recoveryStatusIcons: Readonly<Record<StreamStatus, ThemeIcon>> = {
  noWayBack: new ThemeIcon('error', errorColor),
  offlineWithoutBackup: new ThemeIcon('error', errorColor),
  behindBackup: new ThemeIcon('error', errorColor),
  backupMismatch: new ThemeIcon('error', errorColor),
  leftByRestore: new ThemeIcon('debug-disconnect', errorColor),
  restoreFromBackup: new ThemeIcon('history', errorColor),
  restoreFromMirror: new ThemeIcon('history', errorColor),
  offline: new ThemeIcon('history', errorColor),
  noQuorum: new ThemeIcon('error', errorColor),
  noLeader: new ThemeIcon('error', errorColor),
  shortReplica: new ThemeIcon('warning', warningColor),
  unfinishedRestore: new ThemeIcon('warning', warningColor),
  unfinishedApply: new ThemeIcon('warning', warningColor),
  paused: new ThemeIcon('warning', warningColor),
  consumerAhead: new ThemeIcon('warning', warningColor),
  positionsToRestore: new ThemeIcon('warning', warningColor),
  noFreeServer: new ThemeIcon('warning', warningColor),
  waitsForPeerRemoval: new ThemeIcon('warning', warningColor),
  unknown: new ThemeIcon('question', warningColor),
  needsNewerServer: new ThemeIcon('warning', warningColor),
  healsByItself: new ThemeIcon('sync', warningColor),
  singleCopy: new ThemeIcon('warning', warningColor),
  healthy: new ThemeIcon('pass', new ThemeColor('testing.iconPassed')),
};
