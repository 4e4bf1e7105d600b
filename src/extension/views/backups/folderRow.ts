import { basename, dirname } from 'node:path';
import type { MarkdownString, TreeItem } from 'vscode';
import type { BackupError } from '../../../engine';
import type { BackupFolder } from '../../services/backups/listedBackup';
import { t } from '../../ui/l10n';
import { ErrorRow, InfoRow } from '../noteRows';
import { buildTooltip, Row } from '../row';
import { buildLocationRows, type LocationInputs } from './contextGroupRow';
import { icons, createTreeItem } from './createTreeItem';

/** A folder of backups. Shown if there are several folders or the user opened this one. */
export class FolderRow extends Row {
  override readonly path: string;

  constructor(
    private readonly inputs: LocationInputs,
    private readonly folder: BackupFolder,
  ) {
    super(undefined);
    this.path = folder.path;
  }

  override item(): TreeItem {
    const { name, path, opened } = this.folder;
    const item = {
      id: `folder:${path}`,
      label: name,
      description: basename(opened ? dirname(path) : path),
      icon: icons.folder,
      contextValue: opened ? 'folder opened' : 'folder',
      open: 'expanded' as const,
    };
    return createTreeItem(this, item);
  }

  override tooltip(): MarkdownString {
    return buildTooltip(this.folder.name, [[t('Folder'), this.path]]);
  }

  protected override async load(): Promise<Row[]> {
    const rows = await buildLocationRows(this.inputs, this.folder, await this.inputs.sets.list(this.path), this);
    return rows.length > 0 ? rows : [new InfoRow(this, t('No backups in this folder'))];
  }

  protected override createFailureRow(error: BackupError): Row {
    return new ErrorRow(this, error);
  }
}
