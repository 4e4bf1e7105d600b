import { BackupError } from '../../errors';
import type { RunEvent } from '../../progress';

/** An event that a run emits before it finishes. */
export type InterimRunEvent = Exclude<RunEvent<never>, { kind: 'finished' }>;

/**
 * Forwards the events of a nested run and resolves with its result.
 *
 * @throws BackupError if the nested run throws
 */
export async function forwardRunEvents<Result>(
  run: AsyncIterable<RunEvent<Result>>,
  emit: (event: InterimRunEvent) => void,
): Promise<Result> {
  for await (const event of run) {
    if (event.kind === 'finished') return event.result;
    emit(event);
  }
  throw new BackupError('internal', 'A run ended without a result.');
}
