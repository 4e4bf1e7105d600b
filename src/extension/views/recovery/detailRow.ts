import { ThemeColor, ThemeIcon, TreeItem, type Command, type MarkdownString } from 'vscode';
import type { RecoveryCondition, RecoveryVerdict, StreamRecovery } from '../../../engine';
import { commandId, type CommandTarget } from '../../ids';
import { t } from '../../ui/l10n';
import { buildTooltip } from '../buildTooltip';
import { Row } from '../row';

interface Detail {
  label: string;
  description?: string;
  icon: ThemeIcon;
  /** The full text, for the tooltip. */
  sentences: readonly string[];
  /** The context or stream that a click opens in the Recovery map. */
  opens?: CommandTarget;
}

/** A row that fits a narrow side bar, and has its sentences in its tooltip. */
export class DetailRow extends Row {
  constructor(
    parent: Row | undefined,
    private readonly detail: Detail,
  ) {
    super(parent);
  }

  override item(): TreeItem {
    const { label, description = '', icon, opens } = this.detail;
    const item = new TreeItem(label);
    item.description = description;
    item.iconPath = icon;
    item.contextValue = 'info';
    if (opens !== undefined) item.command = createShowMapCommand(opens);
    return item;
  }

  override accessibleDetails(): readonly string[] {
    return this.detail.sentences;
  }

  override tooltip(): MarkdownString {
    return buildTooltip(this.detail.label, [], ...this.detail.sentences.map((text) => ({ text, icon: 'info' })));
  }
}

export function createShowMapCommand(target: CommandTarget): Command {
  return { title: t('Show Recovery Map'), command: commandId('showRecoveryMap'), arguments: [target] };
}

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
