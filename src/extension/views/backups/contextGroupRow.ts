import { basename, dirname } from 'node:path';
import type { MarkdownString, TreeItem } from 'vscode';
import { groupDigits } from '../../../engine/helpers';
import type { BackupSets } from '../../services/backups/backupSets';
import { isSafetyBackup, type ListedBackup } from '../../services/backups/listedBackup';
import { countOf, describeAge, describeTime } from '../../ui/format';
import { t } from '../../ui/l10n';
import { nameOfContextFolder } from '../../ui/texts/describeAccount';
import { buildTooltip } from '../buildTooltip';
import { Row } from '../row';
import { buildBackupRows } from './backupRows';
import { createTreeItem, icons } from './createTreeItem';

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
    const setCount = this.group.backups.filter(
      (backup) => (backup.kind === 'set' || backup.kind === 'damaged') && !isSafetyBackup(backup),
    ).length;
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

  protected override async load(): Promise<Row[]> {
    const { sets } = this.inputs;
    const { backups } = this.group;
    const safety = backups.filter(isSafetyBackup);
    const others = backups.filter((backup) => !isSafetyBackup(backup));
    const rows = await buildBackupRows(sets, others, this);
    return safety.length === 0 ? rows : [...rows, new SafetyBackupsRow(this, sets, safety)];
  }
}

/** The safety backups of a context. Each has a single stream, so they must not be mistaken for the latest backup. */
export class SafetyBackupsRow extends Row {
  override readonly isGroup = true;
  override readonly path: string;

  constructor(
    override readonly parent: ContextGroupRow,
    private readonly sets: BackupSets,
    readonly backups: readonly ListedBackup[],
  ) {
    super(parent);
    this.path = parent.path;
  }

  get otherSources(): string[] {
    return this.backups.map(({ path }) => path);
  }

  override item(): TreeItem {
    const damagedCount = this.backups.filter(({ condition }) => condition.state === 'damaged').length;
    return createTreeItem(this, {
      id: `safety:${this.parent.context}`,
      label: t('Safety backups'),
      description:
        damagedCount === 0
          ? groupDigits(groupByRepair(this.backups).length)
          : t('{0} damaged', groupDigits(damagedCount)),
      icon: damagedCount === 0 ? icons.safety : icons.damaged,
      contextValue: 'safetyBackups',
      open: 'collapsed',
    });
  }

  override tooltip(): MarkdownString {
    const text = t('Each was taken automatically before a stream was replaced, purged, deleted or copied.');
    return buildTooltip(t('Safety backups'), [], { text, icon: 'info' });
  }

  protected override async load(): Promise<Row[]> {
    const groups = groupByRepair(this.backups);
    const single = await buildBackupRows(this.sets, groups.filter(({ length }) => length === 1).flat(), this);
    return groups.flatMap((group) =>
      group.length > 1 ? new RepairBackupsRow(this, this.sets, group) : (single.shift() ?? []),
    );
  }
}

/** The safety backups that one repair took. */
export class RepairBackupsRow extends Row {
  override readonly isGroup = true;
  override readonly path: string;
  private readonly label: string;
  private readonly time: number;

  constructor(
    parent: SafetyBackupsRow,
    private readonly sets: BackupSets,
    readonly backups: readonly ListedBackup[],
  ) {
    super(parent);
    this.path = parent.path;
    this.label = countOf(
      new Set(backups.map((each) => each.kind === 'set' && each.summary.safetyStream)).size,
      'stream',
    );
    this.time = Math.min(...backups.map(({ time }) => time));
  }

  get otherSources(): string[] {
    return this.backups.map(({ path }) => path);
  }

  override item(): TreeItem {
    return createTreeItem(this, {
      id: `repair:${this.time}`,
      label: this.label,
      description: describeAge(this.time, Date.now()),
      icon: icons.safety,
      contextValue: 'safetyBackups',
      open: 'collapsed',
    });
  }

  override tooltip(): MarkdownString {
    return buildTooltip(t('Safety backups'), [
      [t('Taken'), describeTime(this.time)],
      [t('Contents'), this.label],
    ]);
  }

  protected override load(): Promise<Row[]> {
    return buildBackupRows(this.sets, this.backups, this);
  }
}

/** Groups the safety backups of each repair, in order. Any other backup, and a damaged one, is a group of its own. */
function groupByRepair(backups: readonly ListedBackup[]): ListedBackup[][] {
  const keyOf = (backup: ListedBackup) =>
    (backup.kind === 'set' && backup.condition.state !== 'damaged' && backup.summary.repairStarted) || backup.path;
  return [...Map.groupBy(backups, keyOf).values()];
}

/** The entries of one location that belong to one context. */
interface ContextGroup {
  context: string;
  /** The folder that contains all entries: usually the context's folder, and otherwise the location. */
  folder: string;
  backups: ListedBackup[];
}

/**
 * Groups the entries of a location by context, sorted by name. Entries keep their order.
 *
 * @returns The groups, and the entries that have no known context, such as backups from the NATS CLI.
 */
function groupByContext(
  location: string,
  listed: readonly ListedBackup[],
): { groups: ContextGroup[]; ungrouped: ListedBackup[] } {
  const contextsWithSets = new Set(listed.flatMap((each) => (each.kind === 'set' ? each.summary.context : [])));
  const contextOf = (backup: ListedBackup, folder: string) => {
    if (backup.path === location) return undefined;
    if (backup.kind === 'set') return backup.summary.context;
    if (!canBeInContextFolder(backup)) return undefined;
    const name = nameOfContextFolder(folder);
    return dirname(folder) === location || contextsWithSets.has(name) ? name : undefined;
  };
  const groups = new Map<string, ContextGroup>();
  const ungrouped: ListedBackup[] = [];
  for (const backup of listed) {
    const folder = dirname(backup.isOverwrittenValues ? dirname(backup.path) : backup.path);
    const context = contextOf(backup, folder);
    if (context === undefined) {
      ungrouped.push(backup);
      continue;
    }
    const group = groups.get(context) ?? { context, folder, backups: [] };
    if (group.folder !== folder) group.folder = location;
    group.backups.push(backup);
    groups.set(context, group);
  }
  return { groups: [...groups.values()].sort((a, b) => a.context.localeCompare(b.context)), ungrouped };
}

/** Returns whether an entry without a readable manifest is of a kind that this product writes for a context. */
function canBeInContextFolder({ kind, path, isOverwrittenValues }: ListedBackup): boolean {
  if (kind === 'configurationFolder') return basename(path) === 'config';
  return kind === 'partial' || kind === 'undoFolder' || kind === 'damaged' || isOverwrittenValues === true;
}
