/**
 * Types for the entries of buckets. An entry is a key of a KV bucket or an object of an object store. Every value here
 * can be passed between threads.
 */
import type { PlainError } from '../errors';
import type { Bucket } from '../model';

/** The state of an entry at one revision. Only a `present` entry has a value. */
export type EntryState =
  | 'present'
  /** The key or object was deleted. A key keeps its earlier revisions. */
  | 'deleted'
  /** The key was deleted together with its earlier revisions. */
  | 'purged'
  /** The server removed the key's value because of its age (2.11+). */
  | 'expired';

/** The target of an object link: an object, or a whole object store if `name` is absent. */
export interface ObjectLink {
  bucket: string;
  name?: string;
}

/** One revision of a key or object. */
export interface BucketEntry {
  /** The key, or the object's name. An object's name can contain any character. */
  name: string;
  /** Stream sequence of the value, or of the object's metadata. */
  revision: bigint;
  /** Time at which the server stored the revision (RFC 3339). */
  time: string;
  state: EntryState;
  /** Size of the value or object in bytes. 0 for a link and for an entry that is not present. */
  size: number;
  /** An object's digest as its metadata records it, such as `SHA-256=…`. */
  digest?: string;
  /** Present if the object is a link. */
  link?: ObjectLink;
  /** Reason why an object is damaged, such as invalid metadata. It completes "The object is damaged: …". */
  problem?: string;
}

/** A query for a page of entries, which are sorted by name. */
export interface EntryQuery {
  /**
   * Text that a name must contain, ignoring case. For keys, a filter with the wildcard token `*` or `>` is a subject
   * filter instead, such as `users.*.email`. Default: all entries.
   */
  filter?: string;
  /** The `next` value of the previous page. Default: the first page. */
  after?: string;
  /** Maximum number of entries, at least 1. */
  limit: number;
}

/** A page of entries, each at its latest revision. It includes deleted entries whose marker the bucket still has. */
export interface EntryPage {
  entries: BucketEntry[];
  /** The `after` value for the next page. Absent on the last page. */
  next?: string;
  /** Number of matching entries on all pages. Absent if a large live bucket was not read to its end. */
  total?: number;
  /** True if the page may include entries that limits had removed, because the archive does not record every removal. */
  mayHaveRemoved?: true;
  /**
   * Name of another bucket whose subjects the entries have. Present for a mirror, and for a bucket that was restored
   * under a new name without rewriting its subjects. Clients do not find the entries of such a restored bucket.
   */
  subjectsOf?: string;
}

/** A key or object to read. */
export interface EntrySelector {
  name: string;
  /** Default: the latest revision. */
  revision?: bigint;
}

/** A value or object that was read completely. An object was checked against its size, chunk count and digest. */
export interface ReadEntry {
  entry: BucketEntry;
  /** The object whose content was read, if `entry` is a link. */
  target?: BucketEntry;
}

/** A value or object that was read into memory. */
export interface EntryValue extends ReadEntry {
  value: Uint8Array;
}

/** Maximum size in bytes of a value or object that is read into memory. Larger ones can only be streamed. */
export const maxEntryBytesInMemory = 16 * 1024 * 1024;

/** A revision of a key or object, and the backups that contain it. */
export interface BackedUpRevision extends BucketEntry {
  /** Absolute paths of the backups, newest first. Never empty. */
  sources: string[];
}

/** The revisions of a key or object in one or more backups. */
export interface EntryHistory {
  /** Each revision once, newest first. A recreated bucket can have several revisions with the same number. */
  revisions: BackedUpRevision[];
  /** Number of backups that were read. */
  backups: number;
  /** The backups that could not be read. Their revisions may be missing. */
  unreadable: { source: string; error: PlainError }[];
}

/** An entry that differs between a backup and the server. */
export interface EntryDifference {
  name: string;
  /** The change on the server since the backup. */
  change: 'added' | 'changed' | 'deleted';
  /** The latest revision in the backup, which may be a deletion. Absent if there is none. */
  backup?: BucketEntry;
  /** The latest revision on the server, which may be a deletion. Absent if there is none. */
  server?: BucketEntry;
}

/**
 * The differences between a bucket's backup and the server. Keys are compared by value. Objects are compared by digest,
 * size, link, description, headers and metadata. Revision numbers and times do not count.
 */
export interface BucketComparison {
  bucket: Bucket;
  added: number;
  changed: number;
  deleted: number;
  /** Number of entries that are present and equal on both sides. */
  unchanged: number;
  /** The differences, sorted by name. */
  differences: EntryDifference[];
  /** True if `differences` has only some of the differences, because of the limit. The counts are always complete. */
  isTruncated: boolean;
}

/** The planned restore of one key or object. */
export interface PlannedEntry {
  name: string;
  action:
    /** The entry is missing or deleted on the server. */
    | 'create'
    /** The server has a different value, which is saved first. */
    | 'overwrite'
    /** The server already has this value, so nothing is written. */
    | 'none'
    /** The entry cannot be restored. See `error`. */
    | 'reject';
  /** The revision that would be written. Absent if the backup does not have it. */
  backup?: BucketEntry;
  /** The latest revision on the server, which may be a deletion. Absent if there is none. */
  server?: BucketEntry;
  error?: PlainError;
}

/** The result of restoring one key or object. */
export interface RestoredEntry {
  name: string;
  outcome:
    /** A new revision was written and read back. */
    | 'restored'
    /** The server already had this value, so nothing was written. */
    | 'unchanged'
    /** The entry was not restored. See `error`, whose code is `changedMeanwhile` if the entry changed after the plan. */
    | 'failed'
    | 'cancelled'
    /** The write was sent, but its result could not be confirmed. */
    | 'unknown';
  /** The new revision on the server. */
  revision?: bigint;
  /** The revision that was overwritten. It is in {@link EntryRestoreResult.savedIn}. */
  overwritten?: bigint;
  error?: PlainError;
  /** Problems that do not affect the outcome, such as chunks that could not be purged. */
  warnings?: string[];
}

export interface EntryRestoreResult {
  bucket: Bucket;
  /** One result for each planned entry, in the plan's order. */
  entries: RestoredEntry[];
  /**
   * Absolute path of a verified backup that contains only the overwritten values. Use it as the source of another
   * restore to put them back. Absent if no value had to be saved.
   */
  savedIn?: string;
  seconds: number;
}
