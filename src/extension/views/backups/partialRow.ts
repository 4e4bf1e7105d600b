import { basename, dirname } from 'node:path';
import type { MarkdownString, TreeItem } from 'vscode';
import { parseSetFolderTime } from '../../../engine';
import type { ListedBackup } from '../../services/backups/listedBackup';
import { nameOfContextFolder } from '../../ui/texts/describeAccount';
import { describeTime } from '../../ui/format';
import { t } from '../../ui/l10n';
import { buildTooltip } from '../buildTooltip';
import { Row } from '../row';
import { icons, createTreeItem } from './createTreeItem';
import { formatRowTime } from './describeBackup';

/** A row for an incomplete backup set that is still being written, or whose writing process has exited. */
export class PartialRow extends Row {
  override readonly path: string;

  constructor(
    parent: Row | undefined,
    private readonly backup: Extract<ListedBackup, { kind: 'partial' }>,
  ) {
    super(parent);
    this.path = backup.path;
  }

  override item(): TreeItem {
    const { path, abandoned } = this.backup;
    const item = {
      id: `partial:${path}`,
      label: this.parent?.isGroup
        ? formatRowTime(parseSetFolderTime(basename(path)), Date.now())
        : nameOfContextFolder(dirname(path)),
      description: abandoned ? t('abandoned') : t('running'),
      icon: abandoned ? icons.abandoned : icons.writing,
      contextValue: abandoned ? 'partial abandoned' : 'partial',
    };
    return createTreeItem(this, item);
  }

  override tooltip(): MarkdownString {
    const state = this.backup.abandoned
      ? t(
          'The process that was writing this folder has exited. The folder contains no complete backup and can be removed.',
        )
      : t('A backup is being written here.');
    return buildTooltip(describeTime(parseSetFolderTime(basename(this.path))), [
      [t('State'), state],
      [t('Folder'), this.path],
    ]);
  }
}
