import type { Disposable } from 'vscode';
import { streamNameOf } from '../../../engine/helpers';
import type { BucketTarget } from '../../ids';
import type { RefreshRequests } from '../refreshRequests';
import type { Buckets } from './buckets';
import { EntryList } from './entryList';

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
