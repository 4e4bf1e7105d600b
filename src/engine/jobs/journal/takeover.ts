import { BackupError } from '../../errors';
import { poll } from '../../util/async/retry';
import type { OperationContext } from '../run/operationContext';

/** Number of readings, one second apart, for which a heartbeat must stay unchanged before an operation is taken over. */
const silentReadings = 60;

/** The heartbeat of each stream's operation that has already stayed unchanged for that long. */
const silentHeartbeats = new Map<string, string>();

/** Another process has taken the operation over, so this one must not change the stream any further. */
export class TakenOverError extends BackupError {
  constructor(stream: string) {
    super(
      'changedMeanwhile',
      `Another process has taken over the operation on stream ${stream}, or has opened the stream. If no other run has finished the operation, resolve it.`,
    );
  }
}

export function inProgressError(stream: string): BackupError {
  const text = `The operation on stream ${stream} is still in progress. Wait until it has ended.`;
  return new BackupError('changedMeanwhile', text);
}

/**
 * Returns once the heartbeat of an operation has stayed unchanged for a minute. Compares no clocks, because the operation
 * may run on another machine.
 *
 * @throws BackupError `changedMeanwhile` as soon as the heartbeat changes; `cancelled`
 */
export async function awaitSilence(
  stream: string,
  readHeartbeat: () => Promise<string>,
  { emit, signal }: OperationContext,
): Promise<void> {
  const first = await readHeartbeat();
  if (silentHeartbeats.get(stream) === first) return;
  const text = `Checking whether another process is still working on stream ${stream}. This takes up to a minute.`;
  emit({ kind: 'message', level: 'info', text, brief: text });
  let count = 0;
  const last = await poll(readHeartbeat, {
    delayMs: 1000,
    abort: { signal, what: `Checking the operation on stream ${stream}` },
    isDone: (heartbeat) => heartbeat !== first || ++count > silentReadings,
  });
  if (last !== first) throw inProgressError(stream);
  silentHeartbeats.set(stream, first);
}
