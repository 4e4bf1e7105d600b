import type { CancellationToken, Disposable } from 'vscode';
import { runOperation, type Emit, type OperationContext, type PlaintextPolicy, type Runtime } from '../../../engine';
import { onAbort } from '../../../engine/helpers';
import type { Log } from '../../ui/log';
import { setRunningContextKey, withRunProgress } from '../../ui/progress';
import { endBackNavigation } from '../../ui/questions/backNavigation';
import type { Settings } from '../settings';
import { currentRun } from '../storage/currentRun';
import { SharedCancellationToken, signalOf } from './cancellation';

/** An engine operation in progress, such as a backup or restore. */
interface Run {
  title: string;
  cancel: () => void;
}

/**
 * Runs long engine operations with progress and logging. A run can be canceled individually, by {@link cancelAll} or by
 * its token.
 */
export class Runner implements Disposable {
  /** Active runs, each with the promise of its result. */
  private readonly running = new Map<Run, Promise<unknown>>();

  constructor(
    private readonly settings: Settings,
    private readonly log: Log,
    readonly runtime: Runtime,
    private readonly createPlaintextPolicy?: () => PlaintextPolicy,
  ) {}

  /**
   * Runs an operation to completion.
   *
   * @param title Progress title, such as `Backing up 3 streams of prod`.
   * @throws BackupError if the operation throws one.
   */
  async run<Result>(
    title: string,
    start: (ctx: OperationContext) => Promise<Result>,
    token?: CancellationToken,
  ): Promise<Result> {
    endBackNavigation();
    const controller = new AbortController();
    const stopListening = onAbort(signalOf(token), () => controller.abort());
    const run: Run = {
      title,
      cancel: () => {
        if (token instanceof SharedCancellationToken) token.cancel();
        controller.abort();
      },
    };
    // Work that the run has only triggered, such as the refresh of a view, can outlast it.
    const end = new AbortController();
    onAbort(controller.signal, () => end.abort());
    const plaintextPolicy = this.createPlaintextPolicy?.();
    const ui = { log: this.log, cancel: run.cancel };
    const result = withRunProgress(this.settings.progress(), title, ui, async (report) => {
      const emit: Emit = (event) => {
        if (event.kind === 'progress') report(event.progress);
        else this.log[event.level === 'info' ? 'info' : 'warn'](event.text);
      };
      const ctx = { ...this.runtime, signal: controller.signal, emit, plaintextPolicy };
      return await currentRun.run(end.signal, () => runOperation(ctx, start));
    });
    this.running.set(run, result);
    void setRunningContextKey(true);
    try {
      return await result;
    } finally {
      stopListening();
      end.abort();
      this.running.delete(run);
      void setRunningContextKey(this.running.size > 0);
    }
  }

  /** Runs an operation in the background, without progress or log messages. */
  runSilently<Result>(start: (ctx: OperationContext) => Promise<Result>, token?: CancellationToken): Promise<Result> {
    return runOperation({ ...this.runtime, signal: signalOf(token), emit: () => undefined }, start);
  }

  /** Runs in progress, oldest first. */
  get runs(): Run[] {
    return [...this.running.keys()];
  }

  cancelAll(): void {
    for (const { cancel } of this.runs) cancel();
  }

  /** Cancels all runs and waits until each has kept its complete output and removed the rest. */
  async cancelAllAndWait(): Promise<void> {
    const results = [...this.running.values()];
    this.cancelAll();
    await Promise.allSettled(results);
  }

  dispose(): void {
    this.cancelAll();
  }
}

/**
 * An engine request in the form that commands use, with a context name. The services add that context's connection
 * settings, and values from the user's settings and the installed extension.
 */
export type ContextRequest<Request> = Omit<
  Request,
  'settings' | 'parallel' | 'toolVersion' | 'undoFolder' | 'askServer'
> & { context: string };
