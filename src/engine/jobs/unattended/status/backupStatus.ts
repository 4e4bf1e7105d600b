import type { JobRecord } from '../../../catalog/jobs/jobLog';
import type { QuietLossNote } from '../../../catalog/queries/describeQuietLosses';
import type { UnreadableSet } from '../../../catalog/readLocation';
import type { DrillRecord } from '../../../results/drillResults';
import type { LossFigures, FollowerRepair, StreamMismatch } from '../../../results/recoveryResults';

/** State of a stream's backups. If several apply, the first in this order is reported. */
export type StreamBackupState = 'damaged' | 'reset' | 'overdue' | 'failed' | 'archived' | 'missing' | 'ok';

export interface StreamStatus {
  name: string;
  state: StreamBackupState;
  /** Absolute path of the set with the latest good restore point. Absent if there is none. */
  directory?: string;
  /** Time of that restore point (RFC 3339, UTC). */
  takenAt?: string;
  /** Number of messages in that restore point. Absent if it has only the configuration. */
  messages?: number;
  /** Size of the stream's archives in all sets of the location. */
  storedBytes: number;
  hasOpenReset: boolean;
  /** Present if the open loss looks like a backup of another server or stream. */
  mismatch?: StreamMismatch;
  /** Present if the stream has a recent loss that raises no alarm. */
  hasPartialLoss?: true;
  /** Present if that loss consists of the values that a merge has left out in favor of newer ones. */
  isMerged?: true;
  /** One or more sentences for each problem. */
  problems: string[];
}

export type ProblemKind = 'damaged' | 'reset' | 'salvaged' | 'lostSet' | 'noBackup' | 'tooOld' | 'failed' | 'archived';

/** A problem or a quiet loss of one stream. */
export interface StreamNote {
  /** `interrupted` is an abandoned operation that a repair finishes. */
  kind: ProblemKind | 'interrupted' | QuietLossNote['kind'];
  stream: string;
  /** Sentences that name the stream. */
  text: string;
  /** Time of the backup that is too old (RFC 3339, UTC). */
  takenAt?: string;
}

/** The facts about streams as data that a front end can group. A {@link BackupStatus} has them as sentences. */
export interface StreamFindings {
  streamNotes: StreamNote[];
  /** The open losses, with a caution if they were found on another server or in another account. */
  losses: (LossFigures & { serverChange: string | undefined })[];
}

/** A backup run that did not succeed, and whose streams no later run has backed up. */
export interface OpenFailure {
  /** Flags that select the job's streams and content. Empty for a full account backup. */
  selection: string;
  /** End of the run (RFC 3339, UTC). */
  ended: string;
  problem: string;
  /** Absolute paths of the job's records. Absent for a backup that a schedule in VS Code started. */
  paths?: string[];
}

/** A set that prune keeps regardless of its rule. */
export interface HeldSet {
  /** Absolute path of the set. */
  directory: string;
  /** Total size of the set's files. */
  bytes: number;
  /** Sentence that explains why the set is kept. */
  why: string;
  /** Sentence that names the action that releases the set. */
  release: string;
}

/** The state of one context's backups in one location. */
export interface BackupStatus {
  context: string;
  /** Absolute path of the context's folder. */
  directory: string;
  /** The selected streams, sorted by name. */
  streams: StreamStatus[];
  failedRuns: OpenFailure[];
  /** Present if the location's disk has no free block or inode, so that a failed run may have left no record. */
  isDiskFull?: true;
  /** The streams that an abandoned operation may have left missing or closed to publishers. Absent if there are none. */
  closedStreams?: string[];
  /** Unreadable sets that may hold a stream's newest backup. */
  unreadableSets: UnreadableSet[];
  /** The sets that must be thawed before the latest backups can be restored. Absent if there are none. */
  archivedSets?: string[];
  /** The last run of each job of the command-line tool, unless later backups cover its selected streams. */
  jobs: JobRecord[];
  /** The last drill that was not canceled. Absent if there was none. */
  lastDrill?: DrillRecord;
  /** The last drill in which every stream passed. Absent if there was none. */
  lastPassedDrill?: DrillRecord;
  /** Time before which the backups predate the latest loss (RFC 3339, UTC). Present if a reset is open. */
  lossTime?: string;
  /** The streams of that loss that have held messages since, so that `replace-empty` does not replace them. */
  usedSinceLoss?: string[];
  /** The lost mirrors and sourcing streams that a repair leaves out, because they are in use again. Absent if there are none. */
  usedFollowers?: FollowerRepair[];
  /** The sets that prune keeps regardless of its rule, oldest first. Absent if there are none. */
  heldSets?: HeldSet[];
  /** Facts that do not affect the exit code. */
  notes: string[];
  /** Probable mistakes in the request. They do not affect the exit code. */
  warnings: string[];
}

/** An account that has streams, but no recent backup in a location. */
export interface UnprotectedAccount {
  id: string;
  name: string;
  /** Absent if its servers have no JetStream domain. */
  domain?: string;
  /** Number of its selected streams. */
  streams: number;
  /** The name and the end (RFC 3339, UTC) of its latest backup, which is too old. Absent if it has none. */
  lastBackup?: { context: string; finished: string };
}

/** The result of comparing a cluster's accounts with the backups in a location. */
export interface Coverage {
  unprotected: UnprotectedAccount[];
  /** The reason why accounts may be missing from `unprotected`. Absent if the cluster has reported all of them. */
  problem?: string;
}
