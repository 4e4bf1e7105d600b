/** Options and results of the commands for keys and objects. */
import type { EntryRestoreResult, PlannedEntry, ReadEntry } from '../../engine';
import type { Cancellable, SavingMessages, Writing } from './sharedOptions';

/** A result whose revisions are decimal strings, because they can exceed 2^53. */
export type WithStringRevisions<T> = T extends bigint
  ? string
  : T extends object
    ? { [Key in keyof T]: WithStringRevisions<T[Key]> }
    : T;

/** Options shared by the commands for entries, which are the keys of a KV bucket or the objects of an object store. */
export interface BucketOptions extends Cancellable {
  /** Name of the bucket's stream, such as `KV_config` or `OBJ_files`. */
  stream: string;
  /** Name of the context that has the bucket. */
  context?: string;
  /** Path of a backup that contains the bucket, absolute or relative to the first workspace folder. */
  source?: string;
  /** Whether to read from the server even if a large reply could close a leaf node connection. Default: false. */
  force?: boolean;
}

/** Options of `jetstream.listEntries`, which lists keys or objects by name. Specify either `context` or `source`. */
export interface ListEntriesOptions extends BucketOptions {
  /**
   * Text that a name must contain, ignoring case. For keys, a filter with the wildcard token `*` or `>` is a subject
   * filter instead. Default: all entries.
   */
  filter?: string;
  /** The `next` value of the previous page. Default: the first page. */
  after?: string;
  /** Maximum number of entries, from 1 to 10,000. Default: 100. */
  limit?: number;
}

/** Options of `jetstream.getEntry`, which reads a value or object. Specify either `context` or `source`. */
export interface GetEntryOptions extends BucketOptions {
  /** The key, or the object's name. */
  name: string;
  /** Default: the latest revision. */
  revision?: string;
  /** File to save the content in, instead of returning it. Required for more than 16 MiB. */
  target?: string;
  /** Whether to replace `target` if it exists. Default: false. */
  overwrite?: boolean;
}

export interface GetEntryResult extends WithStringRevisions<ReadEntry> {
  /** The content in Base64. Absent if it was saved to a file. */
  base64?: string;
  /** The content as text. Absent if it is binary or was saved to a file. */
  text?: string;
}

/**
 * Options of `jetstream.getEntryHistory`, which lists the backed-up revisions of a key or object. It reads all backups
 * of `context`, the backup at `source`, or both, and does not use the server.
 */
export interface GetEntryHistoryOptions extends Omit<BucketOptions, 'force'> {
  /** The key, or the object's name. */
  name: string;
}

/** Options of `jetstream.compareBucket`, which compares the keys or objects in a backup with those on the server. */
export interface CompareBucketOptions extends BucketOptions {
  context: string;
  source: string;
  /** Restricts the comparison to matching names, as in {@link ListEntriesOptions}. */
  filter?: string;
  /** Maximum number of differences to list, from 1 to 10,000. Default: 10,000. */
  limit?: number;
}

/** A key or object to restore. */
export interface EntryToRestoreOptions {
  name: string;
  /** Revision in the backup. Default: the latest. */
  revision?: string;
  /** Revision that the server must have, or `"0"` for none. Default: the revision that it has when the call starts. */
  expectedRevision?: string;
}

/** Options of `jetstream.restoreEntries`, which writes keys or objects from a backup to the server as new revisions. */
export interface RestoreEntriesOptions extends BucketOptions, SavingMessages, Writing {
  context: string;
  source: string;
  /** The keys or objects to restore. A string is short for `{ name }`. */
  entries: string | (string | EntryToRestoreOptions)[];
  /** Whether to return the plan without writing. Default: false. */
  dryRun?: boolean;
}

/** The plan and its outcome. After a dry run, `entries` is empty. */
export interface RestoreEntriesResult extends WithStringRevisions<EntryRestoreResult> {
  plan: WithStringRevisions<PlannedEntry>[];
  warnings: string[];
}
