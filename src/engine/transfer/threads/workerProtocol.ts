import type { PlainError } from '../../errors';
import type { ConnectionSettings } from '../../model';
import type { TransferProgress } from '../../progress';
import type { TransferResult, TransferTask } from './transferTasks';

/** Milliseconds between two progress events of one transfer. */
export const progressIntervalMs = 100;

/**
 * What crosses the thread: tasks and aborts one way, progress at a bounded rate and results the other. A restore asks for
 * its turn at the server when it is ready, and has it when it is answered. Before its first task a worker may hear what
 * to prepare for, and where to connect.
 */
export type ToWorker =
  | { type: 'prepare'; kind: TransferTask['kind'] }
  | { type: 'connect'; settings: ConnectionSettings }
  | { type: 'run'; id: number; task: TransferTask }
  | { type: 'abort'; id: number }
  | { type: 'turn'; id: number };

export type FromWorker =
  | { type: 'progress'; id: number; progress: TransferProgress }
  | { type: 'turn'; id: number }
  | { type: 'done'; id: number; result: TransferResult<TransferTask> }
  | { type: 'failed'; id: number; error: PlainError };
