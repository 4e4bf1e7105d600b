import type { MarkdownString, TreeItem } from 'vscode';
import type { BackupSets } from '../../services/backups/backupSets';
import type { ListedBackup } from '../../services/backups/listedBackup';
import { countOf } from '../../ui/format';
import { t } from '../../ui/l10n';
import { buildTooltip } from '../buildTooltip';
import { Row } from '../row';
import { buildBackupRows } from './backupRows';
import { createTreeItem, icons } from './createTreeItem';
import { groupByContext, type ContextGroup } from './groupByContext';

/** The inputs of the rows that list a folder or remote location. */
export interface LocationInputs {
  sets: BackupSets;
  /** Names of the contexts that a group row may back up and restore into. */
  configuredContexts: ReadonlySet<string>;
}

/**
 * Returns a row for each context in a location, followed by the rows of its other backups. A location that is itself a
 * backup yields a single row.
 */
export async function buildLocationRows(
  inputs: LocationInputs,
  { path, opened = false }: { path: string; opened?: boolean },
  listed: readonly ListedBackup[],
  parent?: Row,
): Promise<Row[]> {
  const { groups, ungrouped } = groupByContext(path, listed);
  return [
    ...groups.map((group) => new ContextGroupRow(parent, inputs, group)),
    ...(await buildBackupRows(inputs.sets, ungrouped, parent, opened ? path : undefined)),
  ];
}

/** The backups of one context in one location. Commands receive it as a selection of that context. */
export class ContextGroupRow extends Row {
  override readonly isGroup = true;
  override readonly context: string;
  override readonly path: string;

  constructor(
    parent: Row | undefined,
    private readonly inputs: LocationInputs,
    private readonly group: ContextGroup,
  ) {
    super(parent);
    this.context = group.context;
    this.path = group.folder;
  }

  override item(): TreeItem {
    const setCount = this.group.backups.filter(({ kind }) => kind === 'set' || kind === 'damaged').length;
    return createTreeItem(this, {
      id: `context:${this.context}`,
      label: this.context,
      description: setCount === 0 ? '' : countOf(setCount, 'backup'),
      icon: icons.context,
      contextValue: this.inputs.configuredContexts.has(this.context) ? 'contextGroup configured' : 'contextGroup',
      open: 'expanded',
    });
  }

  override tooltip(): MarkdownString {
    return buildTooltip(t('Backups of {0}', this.context), [[t('Folder'), this.path]]);
  }

  protected override load(): Promise<Row[]> {
    return buildBackupRows(this.inputs.sets, this.group.backups, this);
  }
}
