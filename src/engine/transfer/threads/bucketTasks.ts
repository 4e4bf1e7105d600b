import type { Bucket, ConnectionSettings, MessageFilter, StreamConfig } from '../../model';
import type {
  BucketComparison,
  BucketEntry,
  EntryPage,
  EntryQuery,
  EntrySelector,
  PlannedEntry,
  RestoredEntry,
} from '../../results/bucketResults';
import type { MergeReport } from '../../results/runResults';

/** The server that has a live bucket. */
export interface BucketServer {
  settings: ConnectionSettings;
  /** Whether to read even if a large message could close a leaf node connection. */
  force: boolean;
}

/** The backup of a bucket. */
export interface BucketArchive<Verification> {
  /** Absolute path of the backup, for use in messages. */
  source: string;
  /** The verification to run before the archive is first read. */
  archive: Verification;
}

/**
 * The entries of a plan without their names, in the form that threads exchange and a worker keeps. A key takes 91 bytes,
 * while a structured clone of its `PlannedEntry` takes 600.
 */
export interface PackedPlan {
  records: Buffer;
  /** The entries that do not fit a record, such as objects and rejected keys, by index. */
  others: Map<number, PlannedEntry>;
}

export type RequestedEntry = EntrySelector & { expectedRevision?: bigint };

/** Requested entries. One that has only a name is that name, because a million objects would take 100 MB in each thread. */
export type PackedRequests = readonly (string | RequestedEntry)[];

export type WriteResult = Omit<RestoredEntry, 'name' | 'overwritten'>;

/** The results of a plan's entries, by index. */
export interface PackedResults {
  /** 1 for an entry that has a result. */
  finished: Uint8Array;
  /** The new revision of each restored entry. */
  revisions: BigUint64Array;
  /** The results that have an error or a warning. */
  problems: Map<number, WriteResult>;
  /** The result of the unfinished entries. */
  remainder: WriteResult;
}

/** The operations on a bucket, each with its inputs. */
type BucketAction<Verification> =
  | { kind: 'listEntries'; from: BucketServer | BucketArchive<Verification>; query: EntryQuery }
  /** Finds the entries whose names match a pattern, in which `*` matches any text. */
  | { kind: 'matchEntries'; from: BucketArchive<Verification>; pattern: string }
  /** Reads a value into the file at `path`, or else into the task's output. A link is returned without content. */
  | {
      kind: 'readEntry';
      from: BucketServer | BucketArchive<Verification>;
      entry: EntrySelector;
      path?: string;
      maxBytes?: number;
    }
  | { kind: 'listRevisions'; from: BucketServer | BucketArchive<Verification>; name: string }
  | {
      kind: 'compareBucket';
      from: BucketArchive<Verification>;
      to: BucketServer | BucketArchive<Verification>;
      filter?: string;
      limit: number;
    }
  | {
      kind: 'planBucketMerge';
      from: BucketArchive<Verification>;
      server: BucketServer;
      /** The bucket's configuration in the backup. */
      config: StreamConfig;
      filter: MessageFilter;
      /** Whether the bucket is the backed-up one after a rewind. */
      isRewound: boolean;
    }
  | {
      kind: 'planEntries';
      /** Default: the earlier revisions that the server still has. */
      from?: BucketArchive<Verification>;
      server: BucketServer;
      entries: PackedRequests;
    }
  | {
      kind: 'restoreEntries';
      /** Default: the earlier revisions that the server still has. */
      from?: BucketArchive<Verification>;
      server: BucketServer;
      /** Creation time of the stream that the plan was created for. */
      created: string;
      /** The names of the plan's entries. */
      names: readonly string[];
      plan: PackedPlan;
      /** Absolute path of the folder in which a subfolder is created for the overwritten values. */
      overwrittenFolder: string;
    };

/**
 * A task that reads or restores the keys or objects of a bucket.
 *
 * @typeParam Verification The task that verifies an archive.
 */
export type BucketTask<Verification> = { stream: string; bucket: Bucket } & BucketAction<Verification>;

export interface BucketResultsByKind {
  listEntries: EntryPage;
  /** The matches that have a value, and those of which the backup has only the deletion. Both are sorted by name. */
  matchEntries: { presentNames: string[]; deleted: BucketEntry[] };
  readEntry: BucketEntry;
  listRevisions: BucketEntry[];
  compareBucket: BucketComparison;
  planEntries: { plan: PackedPlan; warnings: string[] };
  planBucketMerge: { entries: PlannedEntry[]; warnings: string[]; report: MergeReport };
  restoreEntries: { results: PackedResults; savedIn?: string };
}
