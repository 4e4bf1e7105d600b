import type { Worker } from 'node:worker_threads';
import { parseJsonObject, readJsonObject, type JsonFileLimits } from '../disk/readJson';
import { BackupError, fromPlainError, isCancelled, messageOf, toPlainError } from '../errors';
import type { JsonObject } from '../model';
import { rememberSecrets } from '../redact';
import { onAbort, raceWithAbort, throwIfAborted } from '../util/async/abort';
import { startThread } from '../util/startThread';
import { isRemote, withAsOf } from './address';
import { localStorage } from './localStorage';
import type { StorageAccess } from './s3Settings';
import type {
  FileTransferOptions,
  FolderRemoval,
  Storage,
  StorageListing,
  StoredFile,
  TransferredFile,
} from './storage';
import type { FromStorageThread, StorageCall, ToStorageThread } from './storageProtocol';

let thread: StorageThread | undefined;

/**
 * Sets how this process reaches object storage, and cancels the requests in progress. Undefined ends all access. Loads
 * and starts nothing.
 */
export function configureStorage(access: StorageAccess | undefined): void {
  thread?.end();
  thread = access === undefined ? undefined : new StorageThread(access);
}

/** Returns the storage that holds a path. */
export function storageOf(path: string): Storage {
  if (!isRemote(path)) return localStorage;
  if (thread !== undefined) return createRemoteStorage(thread);
  throw new BackupError('storageUnavailable', `Could not access ${path}: object storage is not configured.`);
}

/**
 * Reads a local or remote file that contains a JSON object.
 *
 * @throws BackupError An error of {@link readJsonObject} or of the storage.
 */
export async function readStoredJson(path: string, limits: number | JsonFileLimits): Promise<JsonObject> {
  if (!isRemote(path)) return await readJsonObject(path, limits);
  if (typeof limits === 'number') return await parseJsonObject(await storageOf(path).read(path, limits), path);
  return await parseJsonObject(await storageOf(path).read(path, limits.maxBytes), path, limits);
}

/** Returns the storage of buckets, which forwards each call to the storage thread. */
function createRemoteStorage(thread: StorageThread): Storage {
  return {
    list: (path, { signal, ...query } = {}) =>
      thread.call({ method: 'list', path, query }, { signal }) as Promise<StorageListing>,
    stat: (path, options) => thread.call({ method: 'stat', path }, options) as Promise<StoredFile | undefined>,
    async read(path, maxBytes, options) {
      const bytes = (await thread.call({ method: 'read', path, maxBytes }, options)) as Uint8Array;
      return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
    },
    write: (path, content, options) => thread.call({ method: 'write', path, content }, options) as Promise<void>,
    upload: (localFile, path, options) =>
      thread.call({ method: 'upload', path, localFile }, options) as Promise<TransferredFile>,
    download: (path, localFile, options) =>
      thread.call({ method: 'download', path, localFile }, options) as Promise<TransferredFile>,
    remove: (path, options) => thread.call({ method: 'remove', path }, options) as Promise<void>,
    removeAll: (path, names, options) => thread.call({ method: 'removeAll', path, names }, options) as Promise<void>,
    removeFolder: (path, options) => thread.call({ method: 'removeFolder', path }, options) as Promise<FolderRemoval>,
  };
}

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
class StorageThread {
  private worker: Worker | undefined;
  private readonly pending = new Map<number, PendingCall>();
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
    post(worker, { type: 'call', id, call, settings });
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
