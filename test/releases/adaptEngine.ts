import type * as Engine from '../../src/engine';
import {
  fromPlainError,
  type Keyring,
  type OperationContext,
  type PlainError,
  type RestoreRequest,
} from '../../src/engine';
import type { RunEvent } from '../../src/engine/progress';

const operationNames = [
  'applyConfiguration',
  'assessRecovery',
  'backup',
  'backupConfiguration',
  'copyStandaloneSet',
  'exportTgz',
  'planConfiguration',
  'planRestore',
  'pruneSets',
  'removeFromStreams',
  'repair',
  'restore',
  'runBackupJob',
  'salvageStore',
  'verifyBackup',
] as const;

type Operation = (...args: unknown[]) => unknown;
type OldEvent = RunEvent | { kind: 'finished'; result: unknown };

/** The exports of a release's engine, in any of its forms. */
export type BuiltEngine = Partial<Record<(typeof operationNames)[number], Operation>> & {
  WorkerThreads?: typeof Engine.WorkerThreads;
  configureKeyring?: (keyring: Keyring) => void;
};

/**
 * Makes the operations of a release take the current `OperationContext`, and run them with the release's own worker.
 * Releases up to 0.2.0 take the worker in the request and the keys from a global, and yield their events.
 */
export function adaptEngine(engine: BuiltEngine, workerFile: string): object {
  const run = async (name: string, operation: Operation, [current, ...args]: unknown[]): Promise<unknown> => {
    // Earlier releases call the confirmed deletions of a restore `cleanUp`.
    const request = { ...(current as object), cleanUp: (current as Partial<RestoreRequest>).confirmedDeletions };
    const ctx = args.pop() as OperationContext;
    if (engine.WorkerThreads !== undefined)
      return await operation(request, ...args, { ...ctx, threads: new engine.WorkerThreads(workerFile) });
    engine.configureKeyring?.(ctx.keyring);
    const oldRequest = { ...request, workerFile };
    if (name === 'runBackupJob') return await operation(oldRequest, ctx.emit, ctx.signal);
    for await (const event of operation(oldRequest, ...args, ctx.signal) as AsyncIterable<OldEvent>) {
      if (event.kind === 'finished') return event.result;
      ctx.emit(event);
    }
    throw new Error(`${name} ended without a result`);
  };
  const adapted = operationNames.flatMap((name) => {
    const operation = engine[name];
    return operation === undefined
      ? []
      : [[name, (...args: unknown[]) => run(name, operation, args).catch(rethrowAsCurrent)] as const];
  });
  return { ...engine, ...Object.fromEntries(adapted) };
}

/** Converts the `BackupError` of a release, which is another class than the current one. */
function rethrowAsCurrent(error: unknown): never {
  throw error instanceof Error && error.name === 'BackupError' ? fromPlainError(error as Error & PlainError) : error;
}
