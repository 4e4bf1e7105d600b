import { basename } from 'node:path';
import type { Command, MarkdownString, TreeItem } from 'vscode';
import { manifestName, type BackupSource, type SetChanges, type StreamFile } from '../../../engine';
import { formatBytes, joinPath } from '../../../engine/helpers';
import type { BackupSets } from '../../services/backups/backupSets';
import { fileUriOf } from '../../services/documents/remoteFiles';
import { t } from '../../ui/l10n';
import { buildTooltip } from '../buildTooltip';
import { InfoRow } from '../noteRows';
import { Row } from '../row';
import { createTreeItem, icons } from './createTreeItem';

/**
 * Returns the rows for a stream's files. If files are hidden, returns only those that are missing or changed.
 *
 * @param stream The stream. `place` distinguishes it from another stream that has the same name and may share files.
 */
export async function loadFileRows(
  parent: Row,
  sets: BackupSets,
  backup: BackupSource,
  stream: { name: string; folder?: string; place: string },
  changes: SetChanges | undefined,
): Promise<Row[]> {
  const changed = changes?.byStream.get(stream.name) ?? [];
  if (!sets.showsFiles && changed.length === 0) return [];
  const files = await sets.listFiles(backup, stream.name, stream.folder);
  const problems = new Map(changed.map(({ path, problem }) => [joinPath(backup.path, path), problem.message]));
  const shownFiles = sets.showsFiles ? files : files.filter(({ path }) => problems.has(path));
  const rows = shownFiles.map((file) => new FileRow(parent, file, problems.get(file.path), stream.place));
  return files.length === 0 ? [new InfoRow(parent, t('No files'))] : rows;
}

export class FileRow extends Row {
  override readonly path: string;

  /**
   * @param problem How the file differs from the one that was backed up.
   * @param idPrefix Key that distinguishes this row from other rows for the same file.
   */
  constructor(
    parent: Row,
    private readonly file: StreamFile,
    private readonly problem?: string,
    private readonly idPrefix = '',
  ) {
    super(parent);
    this.path = file.path;
  }

  override item(): TreeItem {
    const { kind, bytes, path } = this.file;
    const state = bytes === undefined ? t('missing') : this.problem === undefined ? undefined : t('changed');
    const isJson = kind !== 'archive' && kind !== 'other';
    const icon =
      state !== undefined ? icons.damaged : isJson ? icons.json : kind === 'archive' ? icons.archive : icons.file;
    const description = state ?? '';
    const id = `file:${this.idPrefix}:${path}`;
    const item = createTreeItem(this, { id, label: basename(path), description, icon, contextValue: 'file' });
    if (isJson && bytes !== undefined) item.command = createOpenCommand(path);
    return item;
  }

  override tooltip(): MarkdownString {
    const note = this.problem === undefined ? undefined : { text: this.problem };
    const size = this.file.bytes === undefined ? '' : formatBytes(this.file.bytes);
    return buildTooltip(
      basename(this.path),
      [
        [t('Size'), size],
        [t('File'), this.path],
      ],
      note,
    );
  }
}

function createOpenCommand(path: string): Command {
  return { command: 'vscode.open', title: t('Open'), arguments: [fileUriOf(path), { preview: true }] };
}

export class ManifestRow extends Row {
  override readonly path: string;

  constructor(parent: Row, set: string) {
    super(parent);
    this.path = joinPath(set, manifestName);
  }

  override item(): TreeItem {
    const row = { id: `file:${this.path}`, label: manifestName, icon: icons.json, contextValue: 'file' };
    return Object.assign(createTreeItem(this, row), { command: createOpenCommand(this.path) });
  }
}

/** A file that was added to a set after the backup. */
export class AddedFileRow extends Row {
  constructor(
    parent: Row,
    override readonly path: string,
  ) {
    super(parent);
  }

  override item(): TreeItem {
    const { path } = this;
    const description = t('added later');
    return createTreeItem(this, {
      id: `added:${path}`,
      label: basename(path),
      description,
      icon: icons.added,
      contextValue: 'file',
    });
  }

  override tooltip(): MarkdownString {
    return buildTooltip(basename(this.path), [[t('File'), this.path]], {
      text: t('This file was added after the backup was created.'),
    });
  }
}
