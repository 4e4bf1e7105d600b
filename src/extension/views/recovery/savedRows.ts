import { ThemeIcon, TreeItem, TreeItemCollapsibleState, type MarkdownString } from 'vscode';
import type { SavedStream } from '../../../engine';
import { formatBackupAge } from '../../ui/formatBackupAge';
import { countOf, joinWithDots } from '../../ui/format';
import { t } from '../../ui/l10n';
import { buildTooltip } from '../buildTooltip';
import { Row } from '../row';
import { safetyLabel } from '../../ui/safetyLabel';
import { recoveryStatusIcons } from './recoveryStatusIcons';

/**
 * Maximum number of streams for which the "Only in backups" row starts expanded. More would push the existing streams
 * out of view.
 */
const maxExpandedStreams = 5;

/**
 * Groups the streams that exist only in backups. Most were deleted on purpose, so this row is not shown as a warning.
 */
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

class BackupOnlyStreamRow extends Row {
  override readonly stream: string;
  /** Path of the backup to restore the stream from. */
  override readonly source: string;

  constructor(
    parent: Row,
    override readonly context: string,
    private readonly saved: SavedStream,
  ) {
    super(parent);
    this.stream = saved.name;
    this.source = saved.lastVerifiedBackup.directory;
  }

  override item(): TreeItem {
    const item = new TreeItem(this.stream);
    const { takenAt, reset, safety } = this.saved.lastVerifiedBackup;
    const onlyCopy = safety === undefined ? '' : t('only copy: {0}', safetyLabel(safety));
    item.description = joinWithDots(reset === undefined ? '' : t('reset'), formatBackupAge(takenAt), onlyCopy);
    item.iconPath = reset === undefined ? new ThemeIcon('archive') : recoveryStatusIcons.behindBackup;
    item.contextValue = reset === undefined ? 'savedStream' : 'savedStream reset';
    return item;
  }

  override tooltip(): MarkdownString {
    const { messages, directory, reset } = this.saved.lastVerifiedBackup;
    const text = t(
      'This stream does not exist in {0}. If it was deleted on purpose, no action is needed. Otherwise, run Restore Streams.',
      this.context,
    );
    const lines = [
      [t('Contents'), countOf(messages, 'message')],
      [t('Folder'), directory],
    ] as const;
    if (reset === undefined) return buildTooltip(this.stream, lines, { text, icon: 'info' });
    return buildTooltip(this.stream, lines, {
      text: t('The stream was reset: {0}. Restore it, or accept the reset.', reset.reason),
    });
  }
}
