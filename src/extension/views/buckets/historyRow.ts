import { ThemeIcon, TreeItem, TreeItemCollapsibleState, type MarkdownString } from 'vscode';
import { BackupError, type KnownRevision } from '../../../engine';
import { streamNameOf } from '../../../engine/helpers';
import type { BucketTarget, EntryListTarget } from '../../ids';
import type { BucketViewState, ShownHistory } from '../../services/buckets/bucketViewState';
import { describeEntryContent } from '../../ui/texts/describeEntry';
import { describeAge, countOf, formatFirstNames, joinWithDots } from '../../ui/format';
import { t } from '../../ui/l10n';
import { hasContent, targetOfRevision } from '../../services/buckets/revisionTargets';
import { buildTooltip, Row } from '../row';
import { ErrorRow, InfoRow } from '../noteRows';
import { buildRevisionLines, EntryRow, type EntryAction } from './entryRow';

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
