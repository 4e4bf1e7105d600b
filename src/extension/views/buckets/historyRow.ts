import { ThemeIcon, TreeItem, TreeItemCollapsibleState } from 'vscode';
import { BackupError, type BackedUpRevision } from '../../../engine';
import { streamNameOf } from '../../../engine/helpers';
import type { BucketTarget, EntryListTarget } from '../../ids';
import type { BucketViewState, ShownHistory } from '../../services/buckets/bucketViewState';
import { describeEntry } from '../../ui/texts/describeEntry';
import { countOf, formatFirstNames, joinWithDots } from '../../ui/format';
import { t } from '../../ui/l10n';
import { ErrorRow, InfoRow } from '../noteRows';
import { Row } from '../row';
import { buildRevisionLines, EntryRow, hasContent } from './entryRow';

/** Maximum number of backups that a tooltip names. */
const maxNamedBackups = 3;

/** The revisions of a key or object in the backups, newest first. */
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
    const { origin, history } = this.shown;
    const item = new TreeItem(origin.name, TreeItemCollapsibleState.Expanded);
    item.id = this.id;
    const searched = t('{0} searched', countOf(history.backups, 'backup'));
    item.description = joinWithDots(streamNameOf(origin.bucket), origin.context, searched);
    item.iconPath = new ThemeIcon('history');
    item.contextValue = 'bucketList refresh close';
    return item;
  }

  async refresh(): Promise<void> {
    await this.state.show(this.shown);
  }

  protected override load(): Promise<Row[]> {
    const { revisions, unreadable, backups } = this.shown.history;
    const problems = unreadable.map(({ source, error }) => {
      return new ErrorRow(this, new BackupError(error.code, t('Could not search {0}: {1}', source, error.message)));
    });
    const rows = revisions.map((revision, index) => this.createRevisionRow(revision, index));
    const emptyText =
      backups + unreadable.length === 0 ? t('This bucket has no backup') : t('No value was found in the backups');
    const notes = revisions.some(hasContent) ? [] : [new InfoRow(this, emptyText)];
    return Promise.resolve([...problems, ...rows, ...notes]);
  }

  private createRevisionRow(entry: BackedUpRevision, index: number): Row {
    const { origin, isContextChosen } = this.shown;
    const { bucket, name, context } = origin;
    const { revision, sources, time } = entry;
    const [source = ''] = sources;
    const target = { bucket, name, revision, source, ...(isContextChosen && context !== undefined && { context }) };
    return new EntryRow(this, target, entry, {
      id: [this.id, revision, time, index].join('\0'),
      actions: hasContent(entry) ? ['open', 'compare', 'restore'] : [],
      label: t('Revision {0}', revision),
      description: joinWithDots(describeEntry(entry), t('in {0}', countOf(sources.length, 'backup'))),
      tooltipLines: [...buildRevisionLines(entry), [t('Backups'), formatFirstNames(sources, maxNamedBackups)]],
    });
  }
}
