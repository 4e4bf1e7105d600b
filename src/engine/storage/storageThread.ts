import type { Worker } from 'node:worker_threads';
import { BackupError, fromPlainError, isCancelled, messageOf, toPlainError } from '../errors';
import { rememberSecrets } from '../redact';
import { onAbort, raceWithAbort, throwIfAborted } from '../util/async/abort';
import { startThread } from '../util/startThread';
import { withAsOf } from './address';
import type { StorageAccess } from './s3Settings';
import type { FileTransferOptions } from './storage';
import type { FromStorageThread, StorageCall, ToStorageThread } from './storageProtocol';

interface PendingCall {
  path: string;
  resolve: (result: unknown) => void;
  reject: (error: BackupError) => void;
  onProgress: FileTransferOptions['onProgress'];
}

/**
 * The thread that makes all requests to object storage. It starts at the first call, starts again after a crash, and
 * keeps the process alive only while a call is in progress.
 */
export class StorageThread {
  private worker: Worker | undefined;
  private readonly pending = new Map<number, PendingCall>();
  private readonly runIds = new WeakMap<AbortSignal, number>();
  private nextId = 0;
  private isEnded = false;

  constructor(private readonly access: StorageAccess) {}

  async call(call: StorageCall, { signal, onProgress }: FileTransferOptions = {}): Promise<unknown> {
    const { path } = call;
    const operation = `Accessing ${path}`;
    const current = withAsOf(path, undefined);
    const settings = await raceWithAbort(this.access.settingsOf(current), signal, operation).catch((error: unknown) => {
      throw toDenial(error);
    });
    rememberSecrets([settings.credentials?.secretAccessKey, settings.credentials?.sessionToken]);
    throwIfAborted(this.isEnded ? AbortSignal.abort() : signal, operation);
    const id = this.nextId++;
    const worker = (this.worker ??= this.start(path));
    const result = new Promise((resolve, reject) => this.pending.set(id, { path, resolve, reject, onProgress }));
    worker.ref();
    post(worker, { type: 'call', id, call, settings, runId: this.identifyRun() });
    const stopListening = onAbort(signal, () => post(worker, { type: 'abort', id }));
    try {
      return await result;
    } finally {
      stopListening();
      this.pending.delete(id);
      if (this.pending.size === 0) worker.unref();
    }
  }

  /** Ends the thread permanently, and cancels the calls in progress. */
  end(): void {
    this.isEnded = true;
    this.stop((path) => new BackupError('cancelled', `Accessing ${path} was canceled.`));
  }

  private identifyRun(): number | undefined {
    const run = this.access.currentRun?.();
    if (run === undefined || run.aborted) return undefined;
    if (!this.runIds.has(run)) {
      const runId = this.nextId++;
      this.runIds.set(run, runId);
      onAbort(run, () => this.worker && post(this.worker, { type: 'endRun', runId }));
    }
    return this.runIds.get(run);
  }

  private start(path: string): Worker {
    let worker: Worker;
    try {
      worker = startThread(this.access.workerFile, 'storage');
    } catch (error) {
      throw toThreadFailure(path, messageOf(error));
    }
    const fail = (reason: string) => this.worker === worker && this.stop((each) => toThreadFailure(each, reason));
    worker.on('error', (error) => fail(messageOf(error))).on('exit', (code) => fail(`exit code ${code}`));
    return worker.on('message', (message: FromStorageThread) => this.receive(worker, message));
  }

  private stop(createError: (path: string) => BackupError): void {
    void this.worker?.terminate();
    this.worker = undefined;
    for (const { path, reject } of this.pending.values()) reject(createError(path));
  }

  private receive(worker: Worker, message: FromStorageThread): void {
    if (message.type === 'approve') return void this.approve(worker, message);
    const pending = this.pending.get(message.id);
    if (message.type === 'progress') pending?.onProgress?.(message.bytes);
    else if (message.type === 'done') pending?.resolve(message.result);
    else pending?.reject(fromPlainError(message.error));
  }

  private async approve(worker: Worker, { id, command, path }: FromStorageThread & { type: 'approve' }): Promise<void> {
    try {
      await this.access.approveProgram(command, path);
      post(worker, { type: 'approval', id });
    } catch (error) {
      post(worker, { type: 'approval', id, error: toPlainError(toDenial(error)) });
    }
  }
}

function post(worker: Worker, message: ToStorageThread): void {
  worker.postMessage(message);
}

/** Gives a front end's refusal the code of a storage failure, so that no caller takes it for a missing file. */
function toDenial(error: unknown): unknown {
  return isCancelled(error) ? error : new BackupError('storageDenied', messageOf(error), { cause: error });
}

function toThreadFailure(path: string, reason: string): BackupError {
  const text = `Could not access ${path}: the thread for object storage failed (${reason}). Try again.`;
  return new BackupError('storageUnavailable', text);
}
