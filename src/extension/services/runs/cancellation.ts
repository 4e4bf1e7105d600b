import { CancellationTokenSource, type CancellationToken } from 'vscode';
import { BackupError, isCancelled, toBackupError } from '../../../engine';

/**
 * Converts a VS Code cancellation token to an `AbortSignal` for the engine. The listener is disposed with the token's
 * source.
 */
export function signalOf(token: CancellationToken | undefined): AbortSignal {
  const controller = new AbortController();
  if (token?.isCancellationRequested) controller.abort();
  else token?.onCancellationRequested(() => controller.abort());
  return controller.signal;
}

/**
 * A cancellation token shared by several runs. Canceling one run cancels all of them, including those that have not
 * started.
 */
export class SharedCancellationToken implements CancellationToken {
  private readonly source = new CancellationTokenSource();
  /**
   * The cancellation event. It is looked up on each access, because a canceled source returns a different event that
   * calls its listener immediately.
   */
  get onCancellationRequested(): CancellationToken['onCancellationRequested'] {
    return this.source.token.onCancellationRequested;
  }

  get isCancellationRequested(): boolean {
    return this.source.token.isCancellationRequested;
  }

  cancel(): void {
    this.source.cancel();
  }
}

/**
 * Calls `run` for each item sequentially, with a shared token that `run` must pass to the operations it starts. No
 * further item starts after a cancellation, but a failure does not stop the remaining items.
 *
 * @throws BackupError with the failures, after all items have been processed.
 */
export async function runSequentially<T>(
  items: Iterable<T>,
  run: (item: T, token: CancellationToken) => Promise<void>,
): Promise<void> {
  const sharedToken = new SharedCancellationToken();
  const failures: BackupError[] = [];
  for (const item of items) {
    if (sharedToken.isCancellationRequested) break;
    try {
      await run(item, sharedToken);
    } catch (error) {
      if (isCancelled(error)) throw error;
      failures.push(toBackupError(error));
    }
  }
  const [first, ...others] = failures;
  if (first === undefined) return;
  if (others.length === 0) throw first;
  throw new BackupError(first.code, failures.map(({ message }) => message).join(' '), { cause: first });
}
