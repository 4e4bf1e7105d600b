import { ThemeColor, ThemeIcon, TreeItem, type MarkdownString } from 'vscode';
import type { VerifiedBackup } from '../../engine';
import { commandId } from '../ids';
import { findCommonMismatch, formatLosses, type LostStream } from '../ui/dataLoss';
import { countOf, describeTimestamp, joinWithDots } from '../ui/format';
import { t } from '../ui/l10n';
import { buildTooltip, type TooltipLine } from './buildTooltip';
import { Row } from './row';

type ListedStream = LostStream & { name: string; backup?: VerifiedBackup | undefined };

const maxTooltipStreams = 10;

export const dataLossIcon = new ThemeIcon('error', new ThemeColor('list.errorForeground'));

/** The row that announces the data loss of a context. Clicking it opens the review of the restore. */
export class DataLossRow extends Row {
  /** @param listLost Returns the streams that have lost data, each with the backup that repairs it. */
  constructor(
    parent: Row | undefined,
    override readonly context: string,
    readonly listLost: () => readonly ListedStream[],
  ) {
    super(parent);
  }

  override item(): TreeItem {
    const lost = this.listLost();
    const title = findCommonMismatch(lost) ? t('Review Mismatched Backups…') : t('Restore Lost Streams…');
    // The row of a context already shows the count.
    const item = new TreeItem(this.parent === undefined ? formatLosses(lost) : title);
    item.id = `${this.context}//loss`;
    item.iconPath = dataLossIcon;
    item.contextValue = 'dataLoss';
    item.command = { command: commandId('restoreLostStreams'), title, arguments: [this] };
    return item;
  }

  override tooltip(): MarkdownString {
    const lost = this.listLost();
    const lines = lost.slice(0, maxTooltipStreams).map(describeBackup);
    if (lost.length > lines.length) lines.push([t('Not shown'), countOf(lost.length - lines.length, 'stream')]);
    const text =
      findCommonMismatch(lost)?.text ?? t('Click to review a restore of the last backups from before the loss:');
    return buildTooltip(formatLosses(lost), lines, { text, icon: 'history' });
  }
}

function describeBackup({ name, backup, configuration }: ListedStream): TooltipLine {
  if (backup === undefined) return [name, configuration === undefined ? t('no good backup') : t('configuration only')];
  return [name, joinWithDots(countOf(backup.messages, 'message'), describeTimestamp(backup.startedAt))];
}
