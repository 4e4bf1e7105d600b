import type { Writable } from 'node:stream';
import { BackupError } from '../../errors';
import type { RunEvent } from '../../progress';
import type {
  BucketComparison,
  EntryHistory,
  EntryPage,
  EntryQuery,
  EntryRestoreResult,
  EntrySelector,
  EntryValue,
  ReadEntry,
} from '../../results/bucketResults';
import { runEvents } from '../run/runEvents';
import type {
  BucketLocation,
  CompareBucketRequest,
  EntryHistoryRequest,
  EntryRestoreOptions,
  EntryRestorePlan,
  EntryRestoreRequest,
} from './bucketRequests';

type Run<Result> = AsyncGenerator<RunEvent<Result>, void>;

/**
 * Lists, reads, compares and restores the keys and objects of buckets. It keeps one worker with the indexes of recently
 * used archives, so create one instance and dispose of it at the end.
 */
export class BucketClient {
  constructor(readonly workerFile: string) {}

  /** Lists one page of keys or objects. */
  list(location: BucketLocation, query: EntryQuery, signal: AbortSignal): Run<EntryPage> {
    return pending(location, query, signal);
  }

  /**
   * Reads a value or object into memory.
   *
   * @throws BackupError `entryNotFound` if it is missing or deleted; `limitExceeded` above `maxEntryBytesInMemory`
   */
  read(location: BucketLocation, entry: EntrySelector, signal: AbortSignal): Run<EntryValue> {
    return pending(location, entry, signal);
  }

  /** Writes a value or object to a file. An existing file is replaced only after the content has been checked. */
  save(location: BucketLocation, entry: EntrySelector, path: string, signal: AbortSignal): Run<ReadEntry> {
    return pending(location, entry, path, signal);
  }

  /** Writes a value or object to a stream, which is left open. */
  pipe(location: BucketLocation, entry: EntrySelector, output: Writable, signal: AbortSignal): Run<ReadEntry> {
    return pending(location, entry, output, signal);
  }

  /** Lists the revisions of a key or object in one backup, or in all backups of a context. */
  readHistory(request: EntryHistoryRequest, signal: AbortSignal): Run<EntryHistory> {
    return pending(request, signal);
  }

  /** Compares a bucket's backup with the server. */
  compare(request: CompareBucketRequest, signal: AbortSignal): Run<BucketComparison> {
    return pending(request, signal);
  }

  /** Plans the restore of keys or objects. Changes nothing. */
  planRestore(request: EntryRestoreRequest, signal: AbortSignal): Run<EntryRestorePlan> {
    return pending(request, signal);
  }

  /** Saves the values that a plan overwrites, then writes each entry that has not changed since the plan. */
  restore(plan: EntryRestorePlan, options: EntryRestoreOptions, signal: AbortSignal): Run<EntryRestoreResult> {
    return pending(plan, options, signal);
  }

  /** Stops the worker. The next operation starts a new one. */
  async dispose(): Promise<void> {}
}

function pending<Result>(...inputs: unknown[]): Run<Result> {
  return runEvents(() => Promise.reject(new BackupError('notSupported', `Not implemented yet (${inputs.length}).`)));
}
