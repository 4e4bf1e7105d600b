import type { Disposable } from 'vscode';
import type { EntryPage } from '../../../engine';
import { streamNameOf } from '../../../engine/helpers';
import type { BucketTarget } from '../../ids';
import type { RefreshRequests } from '../refreshRequests';
import type { Buckets } from './buckets';

/** Number of keys or objects that a view shows at first, and adds with each "Show More". */
export const entryPageSize = 100;

/**
 * The keys or objects of one bucket that a view shows. The list outlives its rows, so that rendering them again keeps
 * the filter and reads nothing.
 */
export class EntryList {
  filter = '';
  /** Latest known version of the bucket's contents. It is an opaque text. */
  version: string | undefined;
  private listedVersion: string | undefined;
  private limit = entryPageSize;
  private listed: Promise<EntryPage> | undefined;

  constructor(
    private readonly buckets: Pick<Buckets, 'list'>,
    public origin: BucketTarget,
  ) {}

  /** Whether the bucket has changed since it was listed. */
  get isOutdated(): boolean {
    return this.listed !== undefined && this.listedVersion !== this.version;
  }

  /** Returns the listed entries as one page. Lists them only once, even if that fails. */
  read(): Promise<EntryPage> {
    if (this.listed !== undefined) return this.listed;
    this.listedVersion = this.version;
    return (this.listed = this.readPage({ limit: this.limit }));
  }

  /** Appends the next page. If that fails, the list is unchanged. */
  async appendPage(): Promise<void> {
    const listed = this.read();
    const before = await listed;
    if (before.next === undefined) return;
    const page = await this.readPage({ limit: entryPageSize, after: before.next });
    if (this.listed !== listed) return;
    this.limit += entryPageSize;
    this.listed = Promise.resolve({ ...page, entries: [...before.entries, ...page.entries] });
  }

  setFilter(filter: string): void {
    this.filter = filter;
    this.limit = entryPageSize;
    this.reset();
  }

  /** Discards the listed entries. The next {@link read} lists the same number again, and needs a new consent to `force`. */
  reset(version = this.version): void {
    this.origin = { ...this.origin, force: false };
    this.version = version;
    this.listed = undefined;
  }

  private readPage(query: { limit: number; after?: string }): Promise<EntryPage> {
    const { filter } = this;
    return this.buckets.list(this.origin, { ...query, ...(filter !== '' && { filter }) }, { isAutomatic: true });
  }
}

/** The lists of the buckets that have been expanded in the Contexts and Backups views. */
export class EntryLists implements Disposable {
  private readonly lists = new Map<string, EntryList>();
  private readonly listener: Disposable;

  constructor(
    private readonly buckets: Pick<Buckets, 'list'>,
    requests: RefreshRequests,
  ) {
    this.listener = requests.onDidRequest(({ context }) => {
      if (context === undefined) for (const list of this.lists.values()) list.reset();
    });
  }

  of(origin: BucketTarget): EntryList {
    const key = JSON.stringify([origin.source, origin.context, streamNameOf(origin.bucket)]);
    const list = this.lists.get(key) ?? new EntryList(this.buckets, origin);
    this.lists.set(key, list);
    return list;
  }

  dispose(): void {
    this.listener.dispose();
  }
}
