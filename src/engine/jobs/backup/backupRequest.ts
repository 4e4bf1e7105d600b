import type { ConnectionSettings } from '../../model';
import type { SafetyReason } from '../../recoveryResults';

export interface BackupRequest {
  settings: ConnectionSettings;
  /** All streams of the account when absent. */
  streams?: string[];
  /** Absolute; the set becomes `<backupFolder>/<context>/<UTC time>`. */
  backupFolder: string;
  /** With every stream's messages, not only the configuration. */
  data: boolean;
  consumers: boolean;
  /** The server proves every record before it sends the first. */
  checkMessages: boolean;
  /** Bytes. */
  chunkSize?: number;
  /** Bytes; only for servers from 2.12.5 on. */
  windowSize?: number;
  /** After a cancel: keep the streams that are whole. */
  keepPartial: boolean;
  /** Streams under way at once, from 1; small ones go beside them. */
  parallel: number;
  workerFile: string;
  /** How long a server may be silent in the middle of a snapshot, in ms; 30 s. Only tests have a reason to set it. */
  idleTimeoutMs?: number;
  /** How long the server may give no sign before the run gives it up, in ms; 20 s. Only tests have a reason to set it. */
  serverAwayMs?: number;
  toolVersion: string;
  /** Labels the set as a safety backup that was taken for this operation. */
  safety?: SafetyReason;
}
