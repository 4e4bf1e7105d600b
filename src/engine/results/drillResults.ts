/** Results of restore drills. They are plain JSON. Sequences are decimal strings because they can exceed 2^53. */
import type { PlainError } from '../errors';
import type { Difference, Explained, StreamFigures } from './runResults';

/**
 * Outcome of a drill for one stream.
 *
 * - `passed`: it was restored and equals its backup.
 * - `failed`: the backup is damaged, or does not restore on the server version that wrote it.
 * - `incompatible`: it does not restore on another server version. The backup may be good.
 * - `inconclusive`: this machine, the storage or a missing key prevented the drill. The backup may be good.
 * - `skipped`: there is no backup of its messages.
 */
export type DrillOutcome = 'passed' | 'failed' | 'incompatible' | 'inconclusive' | 'skipped' | 'cancelled';

/** Whether a restored stream accepted a new message, or the reason why it cannot accept one. */
export type WriteProbe = 'accepted' | 'sealed' | 'mirror' | 'full' | 'noSubjects';

/** Numbers of messages that a real restore would drop or remove immediately. No message is counted twice. */
export interface ExpiredMessages {
  /** Messages older than the stream's `max_age`. */
  byMaxAge: number;
  /** Messages whose own TTL has passed. */
  byTtl: number;
}

export interface StreamDrillResult {
  name: string;
  outcome: DrillOutcome;
  /** Absolute path or address of the backup. Absent if the stream has none. */
  source?: string;
  /** Start of the stream's snapshot (RFC 3339, UTC). Absent if the backup does not record it. */
  takenAt?: string;
  /** Statistics of the backup. Absent if its archive could not be read. */
  expected?: StreamFigures;
  /** Statistics of the restored stream. Absent unless it was restored. */
  actual?: StreamFigures;
  /** Number of messages whose sequence, time, subject, headers and body were compared. */
  comparedMessages: number;
  /** Number of keys or objects that were read from the restored bucket. Absent for other streams. */
  readEntries?: number;
  /** Absent if the drill of the stream ended before the write. */
  write?: WriteProbe;
  /** The messages that would not survive a real restore at the time of the drill. Absent if there are none. */
  wouldExpire?: ExpiredMessages;
  /** The first differences from the backup that have no known cause. They never contain message content. */
  differences: Difference[];
  explained: Explained[];
  /** Facts that do not affect the outcome. */
  notes: string[];
  error?: PlainError;
}

/** The drill of one backup on its own server. */
export interface DrilledBackup {
  /** Absolute path or address of the backup. */
  source: string;
  /** Start of the backup (RFC 3339, UTC). Absent without a manifest. */
  started?: string;
  /** The name under which the backup is stored. Absent without a manifest. */
  context?: string;
  /** The name and the ID of its account. Absent if the backup does not record them. */
  account?: string;
  /** SHA-256 of its `manifest.json`, in lowercase hex. Absent without a manifest. */
  manifestSha256?: string;
  /** Version of the server that wrote the backup. Absent without a manifest. */
  backupVersion?: string;
  /** Version and absolute path of the nats-server that the drill used. */
  server: { version: string; path: string };
  /** Time to download, verify and restore the streams on this machine, without the comparison. It is no recovery time. */
  restoreSeconds: number;
}

export interface DrillResult {
  /** Start of the drill (RFC 3339, UTC). */
  started: string;
  seconds: number;
  /** Version of JetStream Backup that ran the drill. */
  toolVersion?: string;
  backups: DrilledBackup[];
  /** Sorted by name. */
  streams: StreamDrillResult[];
  /** Descriptions of the selected data that the drill could not test, because no backup has it. */
  gaps: string[];
  /** Facts that do not affect the outcome, such as the use of a substitute server version. */
  notes: string[];
}

/** The catalog's record of a drill. */
export interface DrillRecord {
  /** End of the drill (RFC 3339, UTC). */
  ended: string;
  /** Exit code of the `drill` command. 0 means that every stream passed. */
  exitCode: number;
  summary: string;
  /** Folder names of the sets. */
  sets: string[];
}
