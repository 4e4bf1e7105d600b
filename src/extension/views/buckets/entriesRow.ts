import { ThemeColor, ThemeIcon, TreeItem, TreeItemCollapsibleState, type MarkdownString } from 'vscode';
import type { BackupError, BucketEntry } from '../../../engine';
import { streamNameOf } from '../../../engine/helpers';
import { commandId, type BucketTarget, type EntryListTarget } from '../../ids';
import type { EntryList } from '../../services/buckets/entryList';
import { hasContent } from '../../services/buckets/revisionTargets';
import { joinWithDots } from '../../ui/format';
import { t } from '../../ui/l10n';
import { buildTooltip } from '../buildTooltip';
import { ErrorRow, InfoRow } from '../noteRows';
import { Row } from '../row';
import { EntryRow, type EntryAction } from './entryRow';
import { ShowMoreRow } from './showMoreRow';

/** The keys or objects of a bucket. A live bucket is listed again only on request, and is marked when it changes. */
export class EntriesRow extends Row implements EntryListTarget {
  override readonly entryList: EntryListTarget = this;
  override readonly isSlowToLoad = true;
  private readonly id: string;

  /**
   * @param parent The bucket's row. Undefined for the root of the Bucket view.
   * @param place The context or backup, for a row whose parent does not show it.
   */
  constructor(
    parent: Row | undefined,
    parentId: string,
    readonly list: EntryList,
    private readonly place?: string,
  ) {
    super(parent);
    this.id = `${parentId}\0entries`;
  }

  get origin(): BucketTarget {
    return this.list.origin;
  }

  get filter(): string {
    return this.list.filter;
  }

  override item(): TreeItem {
    const { filter, parent } = this;
    const { bucket } = this.origin;
    const label = parent === undefined ? streamNameOf(bucket) : bucket.kind === 'kv' ? t('Keys') : t('Objects');
    const item = new TreeItem(label, TreeItemCollapsibleState.Expanded);
    item.id = this.id;
    const origin = this.origin.source === undefined ? this.origin.context : t('backup');
    item.description =
      joinWithDots(this.list.isOutdated ? t('outdated') : '', filter === '' ? '' : t('filter: "{0}"', filter)) ||
      (parent === undefined && origin);
    item.iconPath = new ThemeIcon(filter === '' ? 'list-unordered' : 'filter-filled');
    const place = parent === undefined ? 'close' : 'find';
    item.contextValue = `bucketList filter compare refresh ${place}${this.origin.source === undefined ? ' restore' : ''}`;
    return item;
  }

  override tooltip(): MarkdownString {
    const note = this.list.isOutdated ? { text: t('The bucket has changed. Refresh to update the list.') } : undefined;
    return buildTooltip(
      streamNameOf(this.origin.bucket),
      [
        [t('Source'), this.place],
        [t('Filter'), this.filter],
      ],
      note,
    );
  }

  /** Records the current version of a live bucket's contents, without listing it. */
  applyVersion(version: string): void {
    if (this.applyAndCheckChanged(() => (this.list.version = version))) this.redraw?.();
  }

  async setFilter(filter: string): Promise<void> {
    this.list.setFilter(filter);
    await this.reloadChildren();
  }

  async showMore(): Promise<void> {
    await this.list.appendPage();
    await this.reloadChildren();
  }

  async refresh(force = false): Promise<void> {
    this.list.reset();
    if (force) this.list.origin = { ...this.origin, force };
    await this.reloadChildren();
    // Rethrow a failure, so that the command can prompt for `force`.
    await this.list.read();
  }

  protected override async load(): Promise<Row[]> {
    const { entries, next, total, mayHaveRemoved, subjectsOf } = await this.list.read();
    const rows: Row[] = entries.map((entry) => this.createEntryRow(entry));
    if (next !== undefined) rows.push(new ShowMoreRow(this, this, entries.length, total));
    if (rows.length === 0) return [new InfoRow(this, this.emptyText)];
    const notes = [
      ...(subjectsOf === undefined
        ? []
        : [
            new InfoRow(
              this,
              t('Under other subjects'),
              'info',
              t('Stored under the subjects of bucket {0}', subjectsOf),
            ),
          ]),
      ...(mayHaveRemoved
        ? [
            new InfoRow(
              this,
              t('May list removed entries'),
              'info',
              t('May include entries that limits had removed before the backup'),
            ),
          ]
        : []),
    ];
    return [...notes, ...rows];
  }

  protected override createFailureRow(error: BackupError): Row {
    if (error.option === 'force') return new ListAnywayRow(this, this);
    const { source, context, bucket } = this.origin;
    const canRetry = source === undefined && this.parent !== undefined;
    return new ErrorRow(this, error, canRetry ? { context, stream: streamNameOf(bucket) } : {});
  }

  private createEntryRow(entry: BucketEntry): Row {
    const { origin } = this;
    const { name, revision } = entry;
    const isLive = origin.source === undefined;
    const contentActions: EntryAction[] = isLive ? ['open'] : ['open', 'compare', 'restore'];
    const actions: EntryAction[] = [...(hasContent(entry) ? contentActions : []), 'history'];
    if (isLive) actions.push('restore');
    const target = { ...origin, name, ...(!isLive && { revision }) };
    return new EntryRow(this, target, entry, { id: `${this.id}\0${name}`, actions });
  }

  private get emptyText(): string {
    const hasKeys = this.origin.bucket.kind === 'kv';
    if (this.filter === '') return hasKeys ? t('No keys') : t('No objects');
    return hasKeys ? t('No keys match the filter') : t('No objects match the filter');
  }

  private async reloadChildren(): Promise<void> {
    this.clearChildren();
    await this.children();
    this.redraw?.();
  }
}

/** The only row of a list that was not read to protect a leaf node connection. Clicking it prompts for consent. */
class ListAnywayRow extends Row {
  constructor(
    parent: Row,
    override readonly entryList: EntryListTarget,
  ) {
    super(parent);
  }

  override item(): TreeItem {
    const item = new TreeItem(t('List Anyway…'));
    item.iconPath = new ThemeIcon('warning', new ThemeColor('list.warningForeground'));
    item.command = { command: commandId('refreshEntries'), title: t('List Anyway…'), arguments: [this] };
    return item;
  }

  override tooltip(): MarkdownString {
    return buildTooltip(t('List Anyway…'), [], { text: t('A large value could disconnect a leaf node.') });
  }
}
