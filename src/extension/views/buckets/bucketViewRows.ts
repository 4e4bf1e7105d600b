import { ThemeColor, ThemeIcon, TreeItem, TreeItemCollapsibleState, type MarkdownString } from 'vscode';
import { BackupError, type EntryDifference, type KnownRevision } from '../../../engine';
import { groupDigits, streamNameOf } from '../../../engine/helpers';
import type { BucketTarget, EntryListTarget, EntryTarget } from '../../ids';
import type { BucketPair } from '../../services/buckets/buckets';
import {
  differencePageSize,
  type BucketViewState,
  type ShownComparison,
  type ShownHistory,
} from '../../services/buckets/bucketViewState';
import { hasContent, targetOfRevision } from '../../services/buckets/revisionTargets';
import { describeAge, countOf, formatFirstNames, joinWithDots } from '../../ui/format';
import { t } from '../../ui/l10n';
import { countEntries, describeEntryContent, describeRevision } from '../../ui/texts/describeEntry';
import { buildTooltip } from '../buildTooltip';
import { ErrorRow, InfoRow } from '../noteRows';
import { Row } from '../row';
import { buildRevisionLines, EntryRow, type EntryAction } from './entryRow';
import { ShowMoreRow } from './showMoreRow';

type Change = EntryDifference['change'];

const changes: Readonly<Record<Change, { label: string; icon: ThemeIcon }>> = {
  deleted: { label: t('Deleted since backup'), icon: new ThemeIcon('diff-removed', new ThemeColor('charts.red')) },
  changed: {
    label: t('Changed since backup'),
    icon: new ThemeIcon('diff-modified', new ThemeColor('charts.blue')),
  },
  added: { label: t('Added since backup'), icon: new ThemeIcon('diff-added', new ThemeColor('charts.green')) },
};

/** The differences between a bucket's backup and the server, grouped by the kind of change. */
export class ComparisonRow extends Row implements EntryListTarget {
  override readonly entryList: EntryListTarget = this;
  readonly origin: BucketPair;
  readonly filter: string;

  /** @param backupName Display name of the backup. */
  constructor(
    private readonly state: BucketViewState,
    readonly shown: ShownComparison,
    readonly id: string,
    private readonly backupName: string,
  ) {
    super(undefined);
    this.origin = shown.origin;
    this.filter = shown.filter;
  }

  override item(): TreeItem {
    const { origin, filter } = this;
    const item = new TreeItem(streamNameOf(origin.bucket), TreeItemCollapsibleState.Expanded);
    item.id = this.id;
    item.description = filter === '' ? origin.context : t('filter: "{0}"', filter);
    item.iconPath = new ThemeIcon(filter === '' ? 'diff' : 'filter-filled');
    item.contextValue = 'bucketList filter refresh close';
    return item;
  }

  override tooltip(): MarkdownString {
    const { bucket, context } = this.origin;
    return buildTooltip(streamNameOf(bucket), [
      [t('Context'), context],
      [t('Compared with'), this.backupName],
      [t('Filter'), this.filter],
    ]);
  }

  async setFilter(filter: string): Promise<void> {
    await this.state.show({ ...this.shown, filter, limit: differencePageSize });
  }

  async showMore(): Promise<void> {
    await this.state.show({ ...this.shown, limit: this.shown.limit + differencePageSize });
  }

  async refresh(): Promise<void> {
    await this.state.show(this.shown);
  }

  protected override load(): Promise<Row[]> {
    const { comparison } = this.shown;
    const { bucket, added, changed, deleted, unchanged, differences, isTruncated } = comparison;
    const groups = (Object.keys(changes) as Change[])
      .filter((change) => comparison[change] > 0)
      .map((change) => new ChangeGroupRow(this, change));
    const more = isTruncated ? [new ShowMoreRow(this, this, differences.length, added + changed + deleted)] : [];
    const equal = t('{0} unchanged', countEntries(bucket, unchanged));
    return Promise.resolve([
      ...groups,
      ...more,
      new InfoRow(this, groups.length === 0 ? t('No differences') : equal, 'check', equal),
    ]);
  }
}

/** The entries with one kind of change. Restoring the row restores all of them, so that requires a complete list. */
class ChangeGroupRow extends Row {
  override readonly entries: readonly EntryTarget[];
  private readonly differences: readonly EntryDifference[];

  constructor(
    override readonly parent: ComparisonRow,
    private readonly change: Change,
  ) {
    super(parent);
    const { comparison } = parent.shown;
    this.differences = comparison.differences.filter((each) => each.change === change);
    const canRestoreAll = change !== 'added' && this.differences.length === comparison[change];
    this.entries = canRestoreAll ? this.differences.map((each) => this.targetOf(each)) : [];
  }

  override item(): TreeItem {
    const { comparison } = this.parent.shown;
    const item = new TreeItem(changes[this.change].label, TreeItemCollapsibleState.Expanded);
    item.id = `${this.parent.id}\0${this.change}`;
    item.description = groupDigits(comparison[this.change]);
    item.iconPath = new ThemeIcon('list-unordered');
    item.contextValue = this.entries.length > 0 ? 'entryGroup restore' : 'entryGroup';
    return item;
  }

  protected override load(): Promise<Row[]> {
    return Promise.resolve(this.differences.flatMap((difference) => this.createRow(difference) ?? []));
  }

  private createRow(difference: EntryDifference): Row | undefined {
    const { name, change, backup, server } = difference;
    const entry = change === 'added' ? server : backup;
    if (entry === undefined) return undefined;
    const backupActions: EntryAction[] = hasContent(backup) ? ['compare', 'open', 'restore'] : [];
    const actions: EntryAction[] = change === 'added' ? ['open'] : backupActions;
    return new EntryRow(this, this.targetOf(difference), entry, {
      id: `${this.parent.id}\0${change}\0${name}`,
      actions: [...actions, 'history'],
      description: server === undefined ? '' : describeEntryContent(server),
      icon: changes[change].icon,
      tooltipLines: [
        [t('In the backup'), backup === undefined ? t('does not exist') : describeRevision(backup)],
        [t('On the server'), server === undefined ? t('does not exist') : describeRevision(server)],
      ],
    });
  }

  private targetOf({ name, change, backup, server }: EntryDifference): EntryTarget {
    const { source, ...live } = this.parent.origin;
    if (change === 'added' || backup === undefined) return { ...live, name };
    return { ...live, source, name, revision: backup.revision, expectedRevision: server?.revision ?? 0n };
  }
}

/** Maximum number of backups that a tooltip names. */
const maxNamedBackups = 3;

/** The revisions of a key or object on the server and in the backups, newest first. */
export class HistoryRow extends Row implements EntryListTarget {
  override readonly entryList: EntryListTarget = this;
  readonly origin: BucketTarget;

  constructor(
    private readonly state: BucketViewState,
    private readonly shown: ShownHistory,
    private readonly id: string,
  ) {
    super(undefined);
    this.origin = shown.origin;
  }

  override item(): TreeItem {
    const { origin } = this.shown;
    const item = new TreeItem(origin.name, TreeItemCollapsibleState.Expanded);
    item.id = this.id;
    item.description = streamNameOf(origin.bucket);
    item.iconPath = new ThemeIcon('history');
    item.contextValue = 'bucketList refresh close';
    return item;
  }

  override tooltip(): MarkdownString {
    const { origin, history } = this.shown;
    return buildTooltip(origin.name, [
      [t('Context'), origin.context],
      [t('Searched'), countOf(history.backups, 'backup')],
    ]);
  }

  async refresh(): Promise<void> {
    await this.state.show(this.shown);
  }

  protected override load(): Promise<Row[]> {
    const { revisions, unreadable, backups, serverError } = this.shown.history;
    const problems = unreadable.map(({ source, error }) => {
      return new ErrorRow(this, new BackupError(error.code, t('Could not search {0}: {1}', source, error.message)));
    });
    if (serverError !== undefined) {
      const text = t('The revisions on the server are not listed. {0}', serverError.message);
      problems.unshift(new ErrorRow(this, new BackupError(serverError.code, text)));
    }
    const rows = revisions.map((revision, index) => this.createRevisionRow(revision, index));
    const emptyText = backups + unreadable.length === 0 ? t('This bucket has no backup') : t('No backup has a value');
    const notes = revisions.some((each) => each.sources.length > 0 && hasContent(each))
      ? []
      : [new InfoRow(this, emptyText)];
    return Promise.resolve([...problems, ...rows, ...notes]);
  }

  private createRevisionRow(entry: KnownRevision, index: number): Row {
    const { origin, isContextChosen } = this.shown;
    const { sources, onServer } = entry;
    const actions: EntryAction[] = ['open'];
    if (sources.length > 0) actions.push('compare');
    if (onServer !== 'current') actions.push('restore');
    const place = onServer === undefined ? t('in backup') : onServer === 'current' ? t('current') : t('on server');
    const age = describeAge(Date.parse(entry.time), Date.now());
    return new EntryRow(this, targetOfRevision(origin, entry, isContextChosen), entry, {
      id: [this.id, entry.revision, entry.time, index].join('\0'),
      actions: hasContent(entry) ? actions : [],
      label: t('Revision {0}', entry.revision),
      description: joinWithDots(hasContent(entry) ? place : describeEntryContent(entry), age),
      tooltipLines: [
        ...buildRevisionLines(entry),
        [t('On the server'), onServer && (onServer === 'current' ? t('current revision') : t('earlier revision'))],
        [t('Backups'), sources.length === 0 ? undefined : formatFirstNames(sources, maxNamedBackups)],
      ],
    });
  }
}
