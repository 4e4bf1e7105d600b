import { EventEmitter, type Disposable, type Event } from 'vscode';
import { toBackupError, type BackupError, type BucketComparison } from '../../../engine';
import type { BucketTarget, EntryTarget } from '../../ids';
import { Disposables } from '../disposables';
import type { RefreshRequests } from '../refreshRequests';
import { affectsBucket } from './affectsBucket';
import type { BucketPair, Buckets, FullEntryHistory, ReadOptions } from './buckets';
import { EntryList } from './entryList';

/** Number of differences that the view shows at first, and adds with each "Show More". */
export const differencePageSize = 500;

interface ComparisonQuery {
  kind: 'comparison';
  origin: BucketPair;
  filter: string;
  limit: number;
}

interface HistoryQuery {
  kind: 'history';
  origin: EntryTarget;
  /** Whether restores go to the context of `origin`. Otherwise, the context only selects where to search. */
  isContextChosen: boolean;
}

type BucketViewQuery = ComparisonQuery | HistoryQuery | { kind: 'list'; origin: BucketTarget };
export type ShownComparison = ComparisonQuery & { comparison: BucketComparison };
export type ShownHistory = HistoryQuery & { history: FullEntryHistory };
export type ShownBucket = ShownComparison | ShownHistory | { kind: 'list'; origin: BucketTarget; list: EntryList };

/** The content of the Bucket view: a comparison with the server, the history of an entry, or a list of entries. */
export class BucketViewState implements Disposable {
  private readonly owned = new Disposables();
  private readonly changes = this.owned.add(new EventEmitter<{ shouldReveal: boolean }>());
  readonly onDidChange: Event<{ shouldReveal: boolean }> = this.changes.event;
  shown: ShownBucket | undefined;
  /** Error of the last automatic refresh, which means that {@link shown} may be out of date. */
  refreshError: BackupError | undefined;
  private lastRequestId = 0;
  private pendingUserRequests = 0;

  constructor(
    private readonly buckets: Buckets,
    requests: RefreshRequests,
  ) {
    this.owned.add(
      requests.onDidRequest((request) => {
        const { shown } = this;
        if (shown && this.pendingUserRequests === 0 && affectsBucket(request, shown.origin)) void this.refresh(shown);
      }),
    );
  }

  /**
   * Runs a query, and then opens the view with its result.
   *
   * @throws BackupError if the query fails. The view is then unchanged.
   */
  async show(query: BucketViewQuery): Promise<void> {
    const requestId = ++this.lastRequestId;
    this.pendingUserRequests += 1;
    const shown = await this.read(query, {}).finally(() => (this.pendingUserRequests -= 1));
    if (requestId === this.lastRequestId) this.update(shown, true);
  }

  close(): void {
    this.lastRequestId += 1;
    this.update(undefined, false);
  }

  dispose(): void {
    this.owned.dispose();
  }

  private async refresh(before: ShownBucket): Promise<void> {
    const requestId = ++this.lastRequestId;
    if (before.kind === 'list') {
      before.list.reset();
      return this.update(before, false);
    }
    try {
      const shown = await this.read(withoutConsent(before), { isAutomatic: true });
      if (requestId === this.lastRequestId) this.update(shown, false);
    } catch (error) {
      if (requestId === this.lastRequestId) this.update(before, false, toBackupError(error));
    }
  }

  private async read(query: BucketViewQuery, options: ReadOptions): Promise<ShownBucket> {
    switch (query.kind) {
      case 'list': {
        const list = new EntryList(this.buckets, query.origin);
        await list.read();
        return { ...query, list };
      }
      case 'history': {
        // A protected context that the user did not choose is read only if it is already connected.
        const isAutomatic = options.isAutomatic === true || !query.isContextChosen;
        return { ...query, history: await this.buckets.readFullHistory(query.origin, { isAutomatic }) };
      }
      case 'comparison': {
        const { origin, filter, limit } = query;
        const comparison = await this.buckets.compare(origin, { limit, ...(filter !== '' && { filter }) }, options);
        return { ...query, comparison };
      }
    }
  }

  private update(shown: ShownBucket | undefined, shouldReveal: boolean, refreshError?: BackupError): void {
    this.shown = shown;
    this.refreshError = refreshError;
    this.changes.fire({ shouldReveal });
  }
}

/** Withdraws the consent to risk a leaf node connection, which applied only to the read that the user started. */
function withoutConsent<Query extends BucketViewQuery>(query: Query): Query {
  return { ...query, origin: { ...query.origin, force: false } };
}
