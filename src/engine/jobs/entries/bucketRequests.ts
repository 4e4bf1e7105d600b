import type { ContextBackups } from '../../catalog/readLocation';
import type { Bucket, ConnectionSettings } from '../../model';
import type {
  BucketEntry,
  EntryRestoreResult,
  EntrySelector,
  PlannedEntry,
  RestoredEntry,
} from '../../results/bucketResults';
import type { LazyList } from '../../util/lazyList';
import type { KnownServer } from '../server/knownServer';

/** A bucket on a server. */
export interface LiveBucket {
  settings: ConnectionSettings;
  bucket: Bucket;
  /** Whether to read even if a large reply could close a leaf node connection. Default: false. */
  force?: boolean;
}

/** A bucket in a backup. */
export interface BackedUpBucket {
  /** Absolute path of any source that a restore accepts. */
  source: string;
  bucket: Bucket;
}

export type BucketPlace = LiveBucket | BackedUpBucket;

/** A request for the revisions of a key or object. Specify `source`, `catalog` or both, or else `backups`. */
export interface EntryHistoryRequest {
  bucket: Bucket;
  name: string;
  /** Absolute path of one backup to read. */
  source?: string;
  /** A context whose backups are all read, and the absolute paths of the backup locations that contain them. */
  catalog?: { locations: readonly string[]; context: string };
  /** The backups of a context, of which only those that can add a revision are read. */
  backups?: ContextBackups;
  /** Time before which `backups` must have been taken, in milliseconds since 1970. Default: any time. */
  before?: number | undefined;
}

export interface CompareBucketRequest extends LiveBucket, BackedUpBucket {
  /** Restricts the comparison to matching names. See `EntryQuery.filter`. */
  filter?: string;
  /** Maximum number of differences to list. Default: 10,000. */
  limit?: number;
}

/** The keys or objects that names and patterns select in a backup. */
export interface MatchingEntries {
  /** The names and patterns. */
  selection: readonly string[];
  names: string[];
  /** The matching entries that are omitted from `names`, because the backup has only their deletion. */
  deleted: BucketEntry[];
  /** Sentences about the omitted entries. */
  notes: string[];
}

/** A key or object to restore. */
export interface EntryToRestore extends EntrySelector {
  /**
   * The revision on the server that the user has seen, or 0 for none. The entry is rejected if the server has another
   * one. Default: the revision that the plan finds.
   */
  expectedRevision?: bigint;
}

/** A request to restore keys or objects into a bucket on a server. */
export interface EntryRestoreRequest extends LiveBucket {
  /** Absolute path of a backup with a bucket of the same name. Default: the earlier revisions that the server still has. */
  source?: string | undefined;
  entries: LazyList<EntryToRestore>;
}

/** A plan whose entries are created each time they are read, because a million of them would take 400 MB. */
export interface LazyEntryRestorePlan {
  request: EntryRestoreRequest;
  /** The server that the plan applies to. */
  server: KnownServer;
  /** One item for each requested entry, in the request's order. */
  entries: LazyList<PlannedEntry>;
  /** Consequences to show before the user confirms. */
  warnings: string[];
}

export interface EntryRestorePlan extends LazyEntryRestorePlan {
  entries: PlannedEntry[];
}

/** A result whose entries are created each time they are read. */
export interface LazyEntryRestoreResult extends Omit<EntryRestoreResult, 'entries'> {
  entries: LazyList<RestoredEntry>;
}

export interface EntryRestoreOptions {
  /** Absolute path of the backup location in which overwritten values are saved. */
  safetyFolder: string;
}
