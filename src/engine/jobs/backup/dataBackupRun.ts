import type { BackupSetWriter } from '../../backupSet/write/writeSet';
import type { JetStreamApi } from '../../nats/api/jetstreamApi';
import { type Emit } from '../../progress';
import type { WorkerPool } from '../../transfer/threads/workerPool';
import type { RunMeter } from '../run/runMeter';
import type { ServerWatch } from '../server/serverWatch';
import type { StartedBackupRequest } from './backupRequest';

/** The values that all data transfers of a backup share. */
export interface DataBackupRun {
  set: BackupSetWriter;
  server: ServerWatch;
  api: JetStreamApi;
  /** Whether the JetStream API is imported from another account. */
  isApiImported: boolean;
  request: StartedBackupRequest;
  pool: WorkerPool;
  meter: RunMeter;
  emit: Emit;
  signal: AbortSignal;
}
