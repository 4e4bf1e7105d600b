/** The history of a context's backups, as plain data. Times are in milliseconds since 1970. */
import type { RestoreRecord } from '../../../catalog/logs/restoreLog';
import type { SafetyReason } from '../../../results/recoveryResults';
import type { RunStatus } from '../../run/exitCodes';
import type { StreamBackupState } from '../status/backupStatus';
import type { BackupCondition } from '../../../results/runResults';

export interface BackupHistory {
  context: string;
  /** The worst result of `status` for any readable location, and for all of them together. */
  status: RunStatus;
  /** Descriptions of the failed runs and unreadable sets that affect the status. Each stream lists its own problems. */
  problems: string[];
  /** Facts that do not affect the status. */
  notes: string[];
  /** The locations that could not be read. Their backups are missing from this history. */
  unreadLocations: { path: string; problem: string }[];
  /** Events, oldest first. */
  events: HistoryEvent[];
  /** Streams, sorted by name. */
  streams: StreamTimeline[];
  /** The regular backup or failed run that ended last. Undefined if there is none. */
  lastRun: HistoryRun | undefined;
  /** The newest good regular backup, preferably one with messages. Undefined if there is none. */
  lastGoodBackup: SetEvent | undefined;
  /** The backup from before a recent data loss, if no backup has been taken since its repair. */
  lastBackupBeforeLoss: SetEvent | undefined;
  /** The last drill that tested more than safety backups. */
  lastDrill: DrillEvent | undefined;
}

export type HistoryEvent = HistoryRun | ResetEvent | RestoreEvent | DrillEvent;
export type HistoryRun = SetEvent | FailureEvent;

interface EventBase {
  /** Identifier that is the same in every reading of the history. */
  id: string;
  time: number;
}

/** A run that left a backup set. */
export interface SetEvent extends EventBase {
  kind: 'set';
  /** Absolute path or address of the set. */
  directory: string;
  /** `failed` means that the set has none of the requested streams. */
  condition: BackupCondition | 'failed';
  /** Undefined if the manifest cannot be read. `bytes` is the size of the messages, not of the files. */
  contents?: { streams: number; messages: number; bytes: number; hasMessages: boolean; isEncrypted: boolean };
  /** Whether the run was limited to selected streams. Undefined if the manifest cannot be read. */
  hasSelection?: boolean;
  safety?: SafetyReason;
  /** Present if the backup was taken after a data loss, so that it lacks the lost messages. */
  isAfterLoss?: true;
  /** Present instead of `isAfterLoss` if the backup seems to be from another server. */
  isStray?: true;
  /** Problems that belong to no single stream. */
  problems: string[];
  /** Number of streams that have a problem in this set, and the first few of them. */
  affected: { count: number; examples: { stream: string; problem: string }[] };
}

/** A run that failed and has no set. */
export interface FailureEvent extends EventBase {
  kind: 'failure';
  /** Absolute path or address of the context's folder. */
  directory: string;
  problem: string;
}

/** The resets that were detected together. */
export interface ResetEvent extends EventBase {
  kind: 'reset';
  state: 'open' | 'accepted' | 'repaired';
  /** Present if a backup seems to have read other streams of the same names, or another server. */
  isMismatch?: true;
  streams: string[];
  /** The set with the last good backup from before the reset, if it is the same for all of the streams. */
  before: string | undefined;
}

export interface RestoreEvent extends EventBase, RestoreRecord {
  kind: 'restore';
  /** Whether no backup has read the target, as in a rehearsal. Such a restore is on no stream's timeline. */
  isElsewhere: boolean;
}

export interface DrillEvent extends EventBase {
  kind: 'drill';
  /** `inconclusive` means that the drill neither passed completely nor found the backup at fault. */
  outcome: 'passed' | 'failed' | 'inconclusive';
  summary: string;
  /** Absolute paths or addresses of the sets, which may have been deleted since. */
  sets: string[];
}

export interface StreamTimeline {
  name: string;
  /** Undefined if the stream has only safety backups. */
  state: StreamBackupState | undefined;
  /** Present if its open reset is a mismatch. */
  hasMismatch?: true;
  problems: string[];
  /** Number of messages in the latest good backup. Undefined if there is none. */
  messages: number | undefined;
  /** The stream's part in each event that concerns it, in no particular order. */
  points: StreamPoint[];
}

export interface StreamPoint {
  /** ID of the event. */
  event: string;
  condition: BackupCondition | 'failed' | 'reset';
  /** The set that holds the stream. For a reset, the last good backup from before it. Undefined if there is none. */
  directory: string | undefined;
  /** The messages in that set. Undefined if it has only the configuration. */
  contents: { messages: number; bytes: number; firstSeq: string; lastSeq: string } | undefined;
  /** Sentences that explain a condition other than `good`. */
  problem: string | undefined;
}
