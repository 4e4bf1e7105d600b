import { toBackupError } from '../../errors';
import type { RunEvent } from '../../progress';
import { EventQueue } from '../../util/eventQueue';

/**
 * Exposes a run as an async iterable. Yields the events that `run` emits, then its result as a `finished` event.
 *
 * @throws BackupError if `run` rejects, after all emitted events have been yielded
 */
export async function* runEvents<Result>(
  run: (emit: (event: RunEvent<Result>) => void) => Promise<Result>,
): AsyncGenerator<RunEvent<Result>, void> {
  const queue = new EventQueue<RunEvent<Result>>();
  const running = run((event) => queue.push(event)).then(
    (result) => {
      queue.push({ kind: 'finished', result });
      queue.end();
    },
    (error: unknown) => queue.fail(toBackupError(error)),
  );
  yield* queue;
  await running;
}
