import { stat } from 'node:fs/promises';
import type { MarkdownString, TreeItem } from 'vscode';
import {
  formatChangedValues,
  listConfigurationFiles,
  readUndoRecord,
  type BackupError,
  type SourceConfiguration,
  type StreamFile,
  type UndoRecord,
} from '../../../engine';
import { inParallel, joinPath } from '../../../engine/helpers';
import type { ListedBackup } from '../../services/backups/listedBackup';
import { parseFolderTimestamp } from '../../services/configuration/comparisons';
import { nameOfConfigurationFolder } from '../../ui/texts/describeAccount';
import { countOf, describeTime, formatFirstNames, formatItemName } from '../../ui/format';
import { t } from '../../ui/l10n';
import { buildTooltip } from '../buildTooltip';
import { Row } from '../row';
import { ErrorRow, InfoRow } from '../noteRows';
import { icons, createTreeItem } from './createTreeItem';
import { FileRow } from './fileRows';

type ConfigurationFolder = Extract<ListedBackup, { kind: 'configurationFolder' }>;
type UndoFolder = Extract<ListedBackup, { kind: 'undoFolder' }>;

const maxListedChanges = 10;

/** A configuration folder outside any set. Its children are the undo history and its files. */
export class ConfigurationFolderRow extends Row {
  override readonly source: string;
  override readonly path: string;

  /** @param opened Whether the user opened this folder directly and can therefore close it. */
  constructor(
    parent: Row | undefined,
    private readonly folder: ConfigurationFolder,
    private readonly undo: UndoFolder | undefined,
    private readonly opened: boolean,
  ) {
    super(parent);
    this.source = this.path = folder.path;
  }

  override item(): TreeItem {
    const { path } = this;
    const item = {
      id: `configuration:${path}`,
      label: this.label,
      description: this.parent?.isGroup ? countOf(this.count('stream'), 'stream') : t('configuration'),
      icon: icons.configurationFiles,
      contextValue: this.opened ? 'configuration opened' : 'configuration',
      open: 'collapsed' as const,
    };
    return createTreeItem(this, item);
  }

  override tooltip(): MarkdownString {
    return buildTooltip(this.label, [
      [t('Contents'), this.contentSummary],
      [t('Last modified'), this.folder.time === 0 ? '' : describeTime(this.folder.time)],
      [t('Previous configuration saved'), this.undo && countOf(this.undo.saved.length, 'time')],
      [t('Folder'), this.path],
    ]);
  }

  protected override async load(): Promise<Row[]> {
    const files = await loadFileRows(this, this.path, this.folder.otherConfigurations);
    return this.undo === undefined ? files : [new UndoFolderRow(this, this.undo), ...files];
  }

  protected override createFailureRow(error: BackupError): Row {
    return new ErrorRow(this, error);
  }

  private get label(): string {
    return this.parent?.isGroup ? t('Exported files') : nameOfConfigurationFolder(this.path);
  }

  private count(kind: SourceConfiguration['kind']): number {
    const { streams, consumers, otherConfigurations = [] } = this.folder;
    return (kind === 'stream' ? streams : consumers) + otherConfigurations.filter((each) => each.kind === kind).length;
  }

  /** Summary of the contents, such as `4 streams, 6 consumers`. */
  private get contentSummary(): string {
    const consumers = this.count('consumer');
    const count = countOf(this.count('stream'), 'stream');
    const text = this.parent?.isGroup ? count : t('configuration of {0}', count);
    return consumers === 0 ? text : `${text}, ${countOf(consumers, 'consumer')}`;
  }
}

/** The configurations that were saved before changes were applied, with one child for each change. */
export class UndoFolderRow extends Row {
  override readonly path: string;

  constructor(
    parent: Row | undefined,
    private readonly folder: UndoFolder,
  ) {
    super(parent);
    this.path = folder.path;
  }

  override item(): TreeItem {
    const { path } = this;
    const item = {
      id: `undo:${path}`,
      label: t('Previous configurations'),
      description: String(this.folder.saved.length),
      icon: icons.saved,
      contextValue: 'undo',
      open: 'collapsed' as const,
    };
    return createTreeItem(this, item);
  }

  override tooltip(): MarkdownString {
    return buildTooltip(t('Previous configurations'), [
      [t('Contents'), t('the previous configuration of the streams and consumers that were changed')],
      [t('Context'), nameOfConfigurationFolder(this.path)],
      [t('Folder'), this.path],
    ]);
  }

  protected override async load(): Promise<Row[]> {
    const saved = await inParallel(this.folder.saved, 16, async (name) => {
      const path = joinPath(this.path, name);
      return { path, record: await readUndoRecord(path).catch(() => undefined) };
    });
    const { copies = [], changes = [] } = Object.groupBy(saved, ({ record }) =>
      record?.operation === 'export' ? 'copies' : 'changes',
    );
    return [
      ...changes.map((each) => new SavedConfigurationRow(this, each)),
      ...(copies.length > 0 ? [new OverwrittenFilesRow(this, copies)] : []),
    ];
  }
}

/** One subfolder of an undo folder. It has no record if an earlier version or a restore has written it. */
interface SavedFolder {
  path: string;
  record: UndoRecord | undefined;
}

/** The copies of the files that exports have overwritten or removed, with one child for each export. */
class OverwrittenFilesRow extends Row {
  override readonly path: string;

  constructor(
    undo: UndoFolderRow,
    private readonly copies: readonly SavedFolder[],
  ) {
    super(undo);
    this.path = undo.path;
  }

  override item(): TreeItem {
    const item = {
      id: `overwrittenFiles:${this.path}`,
      label: t('Files that an export overwrote'),
      description: String(this.copies.length),
      icon: icons.saved,
      contextValue: 'overwrittenFiles',
      open: 'collapsed' as const,
    };
    return createTreeItem(this, item);
  }

  protected override load(): Promise<Row[]> {
    return Promise.resolve(this.copies.map((each) => new SavedConfigurationRow(this, each)));
  }
}

/** The configuration that was saved before one change. Restoring it undoes the change. */
class SavedConfigurationRow extends Row {
  override readonly source: string;
  override readonly path: string;

  private readonly updates: UndoRecord['updates'];

  constructor(parent: Row, { path, record }: SavedFolder) {
    super(parent);
    this.source = this.path = path;
    this.updates = (record?.updates ?? []).filter(({ changes }) => changes.length > 0);
  }

  override item(): TreeItem {
    const item = {
      id: `saved:${this.path}`,
      label: this.label,
      description: this.summary,
      icon: icons.configurationFiles,
      contextValue: 'configuration saved',
      open: 'collapsed' as const,
    };
    return createTreeItem(this, item);
  }

  override tooltip(): MarkdownString {
    const changes = this.updates.flatMap((update) =>
      update.changes.map((change): [string, string] => [
        formatItemName(update),
        `${change.field}: ${formatChangedValues(update.consumer === undefined ? 'stream' : 'consumer', change)}`,
      ]),
    );
    return buildTooltip(this.label, [
      ...changes.slice(0, maxListedChanges),
      [t('Further changes'), changes.length > maxListedChanges ? String(changes.length - maxListedChanges) : ''],
      [t('To undo the change'), t('Run Apply Configuration with updates enabled')],
      [t('Folder'), this.path],
    ]);
  }

  protected override load(): Promise<Row[]> {
    return loadFileRows(this, this.path);
  }

  protected override createFailureRow(error: BackupError): Row {
    return new ErrorRow(this, error);
  }

  /** The changed items and fields, such as `ORDERS: max_msgs, subjects`. */
  private get summary(): string {
    const fields = new Set(this.updates.flatMap(({ changes }) => changes.map(({ field }) => field)));
    const names = this.updates.map(formatItemName);
    return names.length === 0 ? '' : `${formatFirstNames(names, 2)}: ${formatFirstNames([...fields], 3)}`;
  }

  private get label(): string {
    return t('Before {0}', describeTime(parseFolderTimestamp(this.path) ?? NaN));
  }
}

async function loadFileRows(parent: Row, folder: string, others: readonly SourceConfiguration[] = []): Promise<Row[]> {
  const otherFiles = await inParallel([...Map.groupBy(others, ({ file }) => file)], 16, async ([path, defined]) => {
    const kind = defined.some((each) => each.kind === 'stream') ? 'streamConfiguration' : 'consumerConfiguration';
    const bytes = (await stat(path).catch(() => undefined))?.size;
    return { path, kind, ...(bytes !== undefined && { bytes }) } satisfies StreamFile;
  });
  const files = [...(await listConfigurationFiles(folder)), ...otherFiles];
  if (files.length === 0) return [new InfoRow(parent, t('No configuration files'))];
  return files.map((file) => new ConfigurationFileRow(parent, file));
}

class ConfigurationFileRow extends FileRow {
  override readonly source: string;

  constructor(parent: Row, file: StreamFile) {
    super(parent, file);
    this.source = file.path;
  }

  override item(): TreeItem {
    const item = super.item();
    item.contextValue = item.contextValue?.replace(/^file/, 'configurationFile') ?? 'configurationFile';
    return item;
  }
}
