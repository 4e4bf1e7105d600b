import { contextFolderIn } from '../../backupSet/layout/names';
import type { BackupSetWriter } from '../../backupSet/write/writeSet';
import type { CatalogReader } from '../../catalog/catalogReader';
import type { Encryption } from '../../encryption/fileKeys';
import type { ConnectionSettings, StreamConfig } from '../../model';
import type { JetStreamApi } from '../../nats/api/jetstreamApi';
import type { Emit } from '../../progress';
import type { SafetyReason } from '../../results/recoveryResults';
import { resolvePath } from '../../storage/address';
import type { WorkerPool } from '../../transfer/threads/workerPool';
import type { RunMeter } from '../run/runMeter';
import type { Reconnection } from '../server/reconnection';
import type { ServerWatch } from '../server/serverWatch';

export interface BackupRequest {
  settings: ConnectionSettings;
  /** Streams to back up. Default: all streams of the account. */
  streams?: string[];
  /** Names and patterns that are resolved against the account's streams. If present, `streams` is ignored. */
  selection?: { streams?: string[]; exclude?: string[] };
  /** Absolute path or `s3://` address of the backup location. The set is created in `<backupFolder>/<context>/<UTC time>`. */
  backupFolder: string;
  /** Whether to back up messages in addition to the configuration. */
  data: boolean;
  consumers: boolean;
  /** Whether file streams get a full backup, whose verification covers every stored record. */
  checkMessages: boolean;
  /** Whether to save only the changes since a stream's last backup with this option, if possible. Default: false. */
  incremental?: boolean;
  /**
   * Whether to read memory streams through a temporary consumer if the server cannot snapshot them. Default: true, unless
   * that could close a leaf node connection.
   */
  memoryStreams?: boolean | undefined;
  /** Names and patterns of the streams that applications routinely purge or recreate. Their new resets are accepted. */
  expectResets?: readonly string[] | undefined;
  /** Whether to write an increment even if a full backup would not be much larger. Intended for tests. */
  ignoresIncrementSize?: boolean;
  /** Whether increments scan the live sequences even if the server can list the gaps. For tests. */
  alwaysScansSequences?: boolean;
  /** Chunk size in bytes. */
  chunkSize?: number;
  /** Window size in bytes. Requires server 2.12.5 or later. */
  windowSize?: number;
  /** Whether to keep the completed streams after cancellation. */
  keepPartial: boolean;
  /** Maximum number of concurrent streams, at least 1. Small streams do not count toward this limit. */
  parallel: number;
  /** Idle timeout during a snapshot, in milliseconds. Default: 30,000. Intended for tests. */
  idleTimeoutMs?: number;
  /**
   * Time without a response after which the server is considered unreachable, in milliseconds. Default: 20,000.
   * Intended for tests.
   */
  serverAwayMs?: number;
  toolVersion: string;
  /** The operation that this backup protects against. If present, the set is labeled as a safety backup. */
  safety?: SafetyReason;
  /** Whether the safety backup belongs to the rollback of a swap, which a short leader must not stop. Default: false. */
  isForRollback?: boolean | undefined;
  /** Whether only a plan reads the set, so that the consumers need no files besides the archive. Default: false. */
  isForPlanning?: boolean;
  /** Whether `backupFolder` is no backup location, and is removed after use. Default: the value of `isForPlanning`. */
  isInTemporaryFolder?: boolean;
  /** See `Manifest.repairStarted`. */
  repairStarted?: string | undefined;
  /**
   * The real configuration of the only stream, if the caller has paused its intake. The backup saves it instead of the
   * server's, and does not wait for another client's snapshot.
   */
  configBeforePause?: StreamConfig | undefined;
}

/** A request with the encryption that was configured when its run started, so that a set never mixes recipients. */
export interface StartedBackupRequest extends BackupRequest {
  /** Undefined if the run writes no encrypted archives. */
  encryption: Encryption | undefined;
  /** The reader for the earlier backups, so that the run reads each manifest once. */
  catalogReader: CatalogReader;
}

/** Returns the folder in which a backup creates its set. */
export function contextFolderOf({ backupFolder, settings }: BackupRequest): string {
  return resolvePath(contextFolderIn(backupFolder, settings.context));
}

/** The values that all data transfers of a backup share. */
export interface DataBackupRun {
  set: BackupSetWriter;
  server: ServerWatch;
  reconnection: Reconnection;
  api: JetStreamApi;
  /** Whether the JetStream API is imported from another account. */
  isApiImported: boolean;
  request: StartedBackupRequest;
  pool: WorkerPool;
  meter: RunMeter;
  emit: Emit;
  signal: AbortSignal;
}

/** Options for a backup through which streams are copied, or from which an operation is planned. */
export const temporaryBackupOptions = {
  data: true,
  consumers: true,
  checkMessages: false,
  keepPartial: false,
  safety: 'copy',
} as const;
