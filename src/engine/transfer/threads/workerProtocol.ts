import type { KeyKind, Keys } from '../../encryption/keyRequests';
import type { PlainError } from '../../errors';
import type { ConnectionSettings } from '../../model';
import type { TransferProgress } from '../../progress';
import type { TransferResult, TransferTask } from './transferTasks';

/** Milliseconds between two progress events of one transfer. */
export const progressIntervalMs = 100;

/**
 * Messages between the main thread and a worker. Tasks and aborts go to the worker; rate-limited progress and results
 * come back. A restore sends `turn` to request the server lock when it is ready, and holds the lock once it receives
 * `turn`. A task that streams its result sends `output`, and continues once it receives `written`.
 * A worker requests `keys` when it needs them; these messages have their own IDs.
 * Before its first task, a worker may be sent `prepare` and `connect`.
 * A message with connection settings has the run's `lastAddress`, because the worker receives only a copy of them.
 */
export type ToWorkerMessage =
  | { type: 'prepare'; kind: TransferTask['kind'] }
  | { type: 'connect'; settings: ConnectionSettings; lastAddress?: number }
  | { type: 'run'; id: number; task: TransferTask; lastAddress?: number }
  | { type: 'abort'; id: number }
  | { type: 'turn'; id: number }
  | { type: 'written'; id: number }
  | KeysReply;

export type KeysReply = { type: 'keys'; id: number } & ({ keys: Keys } | { error: PlainError });

export type FromWorkerMessage =
  | { type: 'progress'; id: number; progress: TransferProgress }
  | { type: 'turn'; id: number }
  | { type: 'keys'; id: number; kind: KeyKind }
  | { type: 'output'; id: number; bytes: Uint8Array }
  | { type: 'done'; id: number; result: TransferResult<TransferTask> }
  | { type: 'failed'; id: number; error: PlainError };

/** Returns the settings of a task that connects to a server. */
export function settingsOf(task: TransferTask): ConnectionSettings | undefined {
  if ('settings' in task) return task.settings;
  if ('server' in task) return task.server.settings;
  return 'bucket' in task && 'from' in task && 'settings' in task.from ? task.from.settings : undefined;
}

/** Returns the settings with which a message makes the worker connect. */
export function settingsOfMessage(message: ToWorkerMessage): ConnectionSettings | undefined {
  return message.type === 'connect' ? message.settings : message.type === 'run' ? settingsOf(message.task) : undefined;
}
