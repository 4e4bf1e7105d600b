import { commands, workspace, type Disposable } from 'vscode';
import { identifySource } from '../../../engine';
import { streamNameOf } from '../../../engine/helpers';
import { contextKeys, viewIds } from '../../ids';
import type { BucketViewState, ShownBucket } from '../../services/buckets/bucketViewState';
import { Disposables } from '../../services/disposables';
import { describeTimestamp } from '../../ui/format';
import { t } from '../../ui/l10n';
import { ErrorRow } from '../noteRows';
import type { Row } from '../row';
import { createRowView, RowTree } from '../rowTree';
import { ComparisonRow, HistoryRow } from './bucketViewRows';
import { EntriesRow } from './entriesRow';

const titles: Readonly<Record<ShownBucket['kind'], string>> = {
  comparison: t('Bucket Comparison'),
  history: t('Revision History'),
  list: t('Bucket'),
};

/** Creates the tree of the Bucket view. */
export function createBucketTree(state: BucketViewState): RowTree {
  return new RowTree(async () => {
    const { shown, refreshError } = state;
    if (shown === undefined) return [];
    const root = await createRootRow(state, shown);
    return refreshError === undefined ? [root] : [new ErrorRow(undefined, refreshError), root];
  });
}

/** Creates the Bucket view, which exists only while it has a comparison, a history or a list to show. */
export function createBucketView(state: BucketViewState): Disposable {
  const owned = new Disposables();
  const tree = owned.add(createBucketTree(state));
  const view = owned.add(createRowView(viewIds.bucket, tree));
  const render = async ({ shouldReveal }: { shouldReveal: boolean }) => {
    const { shown } = state;
    if (shown !== undefined) view.title = titles[shown.kind];
    tree.redraw();
    await commands.executeCommand('setContext', contextKeys.bucketShown, shown !== undefined);
    if (shouldReveal) await commands.executeCommand(`${viewIds.bucket}.focus`);
  };
  owned.add(state.onDidChange((change) => void render(change)));
  return owned;
}

async function createRootRow(state: BucketViewState, shown: ShownBucket): Promise<Row> {
  const { bucket, source, context } = shown.origin;
  const id = [shown.kind, source, context, streamNameOf(bucket)].join('\0');
  if (shown.kind === 'history') return new HistoryRow(state, shown, `${id}\0${shown.origin.name}`);
  const place = source === undefined ? context : await readBackupName(source);
  return shown.kind === 'list'
    ? new EntriesRow(undefined, id, shown.list, place)
    : new ComparisonRow(state, shown, id, place);
}

async function readBackupName(source: string): Promise<string> {
  const { set } = await identifySource(source);
  return set === undefined ? workspace.asRelativePath(source) : t('backup {0}', describeTimestamp(set.started));
}
