import type { ErrorCode } from '../../errors';
import type { ArchiveFormat, ConsumerSnapshot, JsonObject } from '../../model';
import type { SafetyReason } from '../../recoveryResults';
import type { ComparedArchive } from '../../results';

/** Tells our manifest from any other `manifest.json`. */
export const manifestKind = 'jetstream-backup-set';

/** Raised when an older reader would misread what a newer writer wrote. */
export const manifestVersion = 1;

export type StreamOutcome = 'backedUp' | 'configurationOnly' | 'failed' | 'cancelled';

/** A stream that the backup was asked for. Sequences are decimal strings, because they pass 2^53. */
export interface ManifestStream extends Partial<ComparedArchive> {
  name: string;
  outcome: StreamOutcome;
  /** Why it failed, or what it lacks if it was saved only in part. */
  error?: { code: ErrorCode; message: string; serverCode?: number };
  /** Its folder in `data/`; only if it was backed up. */
  folder?: string;
  /** Files in `config/`: its own and its consumers'. Absent in older sets. */
  configurations?: number;
  format?: ArchiveFormat;
  messages: number;
  bytes: number;
  firstSeq: string;
  lastSeq: string;
  /** Consumers in the archive. */
  consumers: number;
  archiveBytes: number;
  uncompressedBytes: number;
  chunks: number;
  /** Whether the archive was proved whole while it was written. */
  verified: boolean;
  /** When its snapshot began (RFC 3339, UTC); absent in older sets. */
  takenAt?: string;
  /** The fields of `backup.json` that the catalog needs, so that it reads one file per set. Undefined in older sets. */
  sample?: JsonObject;
  /** Reason why no server restores the archive unchanged, although it is intact. */
  notRestorable?: string;
  /** Consumers that the server left out of the snapshot (nats-server#7829). */
  missingConsumers: ConsumerSnapshot[];
}

export interface ManifestFile {
  /** Relative to the set's folder, with forward slashes. */
  path: string;
  size: number;
  /** Lowercase hex. */
  sha256: string;
}

/** What was backed up, from where, when, and how it went. Never holds a credential. */
export interface Manifest {
  tool: { name: string; version: string };
  context: string;
  server: { name: string; version: string; cluster?: string };
  /** RFC 3339, UTC. */
  started: string;
  finished: string;
  /** What the run was asked to do. */
  options: JsonObject;
  /** Every stream that was asked for. */
  streams: ManifestStream[];
  /** Why the account may have had a stream that is not among them; absent where its listing was sure. */
  mayLackStreams?: string;
  /** The operation before which the set was taken automatically. Undefined for an ordinary backup. */
  safety?: SafetyReason;
  /** Every file of the set but the manifest and `.gitignore`. */
  files: ManifestFile[];
}
