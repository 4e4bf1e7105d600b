import { ThemeIcon, TreeItem, TreeItemCollapsibleState, type MarkdownString } from 'vscode';
import { restorableBackupOf, type SavedStream } from '../../../engine';
import { formatBackupAge } from '../../ui/texts/formatBackupAge';
import { countOf } from '../../ui/format';
import { t } from '../../ui/l10n';
import { describeBackupOnlyStream } from '../../ui/texts/recoveryTexts';
import { buildTooltip } from '../buildTooltip';
import { Row } from '../row';
import { safetyLabel } from '../../ui/texts/safetyLabel';
import { recoveryStatusIcons } from './recoveryStatusIcons';

/**
 * Maximum number of streams for which the "Only in backups" row starts expanded. More would push the existing streams
 * out of view.
 */
const maxExpandedStreams = 5;

/** Groups the streams that exist only in backups because they were deleted. */
export class BackupOnlyStreamsRow extends Row {
  constructor(
    parent: Row,
    private readonly contextName: string,
    private readonly streams: readonly SavedStream[],
  ) {
    super(parent);
  }

  override item(): TreeItem {
    const { Collapsed, Expanded } = TreeItemCollapsibleState;
    const item = new TreeItem(t('Only in backups'), this.streams.length > maxExpandedStreams ? Collapsed : Expanded);
    item.description = countOf(this.streams.length, 'stream');
    item.iconPath = new ThemeIcon('archive');
    item.contextValue = 'savedStreams';
    return item;
  }

  protected override load(): Promise<readonly Row[]> {
    return Promise.resolve(this.streams.map((stream) => new BackupOnlyStreamRow(this, this.contextName, stream)));
  }
}

/** A stream that was deleted or lost. */
export class BackupOnlyStreamRow extends Row {
  override readonly stream: string;
  /** Path of the backup to restore the stream from. Absent if no backup is good. */
  declare readonly source?: string;

  constructor(
    parent: Row | undefined,
    override readonly context: string,
    private readonly saved: SavedStream,
  ) {
    super(parent);
    this.stream = saved.name;
    const backup = saved.repair?.backup ?? restorableBackupOf(saved.lastVerifiedBackup);
    if (backup !== undefined) Object.assign(this, { source: backup.directory });
  }

  override item(): TreeItem {
    const item = new TreeItem(this.stream);
    const { takenAt, reset, isDamaged } = this.saved.lastVerifiedBackup;
    item.description = isDamaged
      ? t('backup damaged')
      : reset === undefined
        ? formatBackupAge(takenAt)
        : t('data loss');
    item.iconPath = reset === undefined ? new ThemeIcon('archive') : recoveryStatusIcons.behindBackup;
    item.contextValue = reset === undefined ? 'savedStream' : 'savedStream reset';
    return item;
  }

  override tooltip(): MarkdownString {
    const { messages, directory, reset, safety } = this.saved.lastVerifiedBackup;
    const lines = [
      [t('Contents'), countOf(messages, 'message')],
      [t('Folder'), directory],
      [t('Only copy'), safetyLabel(safety)],
    ] as const;
    const text = describeBackupOnlyStream(this.saved, this.context);
    return buildTooltip(this.stream, lines, { text, icon: reset === undefined ? 'info' : 'warning' });
  }
}
