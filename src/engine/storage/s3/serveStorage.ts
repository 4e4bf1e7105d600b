import { setMaxListeners } from 'node:events';
import type { MessagePort } from 'node:worker_threads';
import { BackupError, fromPlainError, isBackupError, messageOf, toPlainError, type PlainError } from '../../errors';
import { parseS3Address } from '../address';
import type { S3Settings } from '../s3Settings';
import type { FromStorageThread, StorageCall, ToStorageThread } from '../storageProtocol';
import { createMissingError, downloadObject, readObject } from './downloadObject';
import { listFolder, statObject } from './listObjects';
import { removeFolder, removeObject, removeObjects } from './removeObjects';
import { RunPatience } from './runPatience';
import { S3Bucket, type S3Call } from './s3Bucket';
import { uploadFile, writeObject } from './uploadObject';
import { VersionHistory } from './versionHistory';

const progressIntervalMs = 100;
/** Maximum number of buckets whose client, credentials and region are kept. */
const maxCachedBuckets = 32;

/** The histories of each bucket, by time. */
const histories = new WeakMap<S3Bucket, Map<number, VersionHistory>>();

/** Entry point of the storage thread. */
export function serveStorage(port: MessagePort): void {
  // The SDK version is pinned, so its notice about future versions does not concern the user. The variable is local to
  // this thread.
  process.env['AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED'] = 'true';
  // A secret of Kubernetes or Docker often ends with a line break. The SDK reads some of these variables itself.
  for (const [name, value = ''] of Object.entries(process.env))
    if (name.startsWith('AWS_')) process.env[name] = value.trim();
  const post = (message: FromStorageThread) => port.postMessage(message);
  const buckets = new Map<string, S3Bucket>();
  const aborts = new Map<number, AbortController>();
  const approvals = new Map<number, (error: PlainError | undefined) => void>();
  const runs = new Map<number, { end: AbortController; patiences: WeakMap<S3Bucket, RunPatience> }>();
  let nextApprovalId = 0;

  async function approveProgram(command: string, path: string): Promise<void> {
    const id = nextApprovalId++;
    post({ type: 'approve', id, command, path });
    const error = await new Promise<PlainError | undefined>((resolve) => approvals.set(id, resolve));
    approvals.delete(id);
    if (error !== undefined) throw fromPlainError(error);
  }

  function bucketOf(name: string, settings: S3Settings, path: string): S3Bucket {
    const key = JSON.stringify([name, settings]);
    if (!buckets.has(key) && buckets.size >= maxCachedBuckets) buckets.clear();
    const bucket = buckets.get(key) ?? new S3Bucket(name, settings, (command) => approveProgram(command, path));
    buckets.set(key, bucket);
    return bucket;
  }

  function patienceOf(runId: number, bucket: S3Bucket): RunPatience {
    const state = runs.get(runId) ?? { end: new AbortController(), patiences: new WeakMap<S3Bucket, RunPatience>() };
    const patience = state.patiences.get(bucket) ?? new RunPatience(state.end.signal);
    runs.set(runId, state);
    state.patiences.set(bucket, patience);
    return patience;
  }

  function endRun(runId: number): void {
    runs.get(runId)?.end.abort();
    runs.delete(runId);
  }

  async function serve({ id, call, settings, runId }: ToStorageThread & { type: 'call' }): Promise<void> {
    const abort = new AbortController();
    setMaxListeners(0, abort.signal);
    aborts.set(id, abort);
    let bytes = -1;
    let reportedAt = -Infinity;
    const onProgress = (total: number) => {
      bytes = Math.max(bytes, total);
      if (performance.now() - reportedAt < progressIntervalMs) return;
      reportedAt = performance.now();
      post({ type: 'progress', id, bytes });
    };
    try {
      const { path } = call;
      const { bucket: name, key, asOf } = parseS3Address(path);
      const bucket = bucketOf(name, settings, path);
      const patience = runId === undefined ? undefined : patienceOf(runId, bucket);
      const target = { bucket, key, path, signal: abort.signal, patience };
      const result = await (asOf === undefined
        ? run(call, target, onProgress)
        : runAsOf(historyOf(bucket, asOf), call, target, onProgress));
      if (bytes >= 0) post({ type: 'progress', id, bytes });
      post({ type: 'done', id, result });
    } catch (error) {
      // An unexpected error reveals nothing about a backup either.
      const text = `Could not access ${call.path}: ${messageOf(error)}`;
      post({
        type: 'failed',
        id,
        error: toPlainError(isBackupError(error) ? error : new BackupError('storageUnavailable', text)),
      });
    } finally {
      aborts.delete(id);
    }
  }

  port.on('message', (message: ToStorageThread) => {
    if (message.type === 'call') void serve(message);
    else if (message.type === 'endRun') endRun(message.runId);
    else if (message.type === 'abort') aborts.get(message.id)?.abort();
    else approvals.get(message.id)?.(message.error);
  });
}

function historyOf(bucket: S3Bucket, time: number): VersionHistory {
  const byTime = histories.get(bucket) ?? new Map<number, VersionHistory>();
  const history = byTime.get(time) ?? new VersionHistory(time);
  histories.set(bucket, byTime.set(time, history));
  return history;
}

async function runAsOf(
  history: VersionHistory,
  call: StorageCall,
  target: S3Call,
  onProgress: (bytes: number) => void,
): Promise<unknown> {
  if (call.method === 'list') return await history.list(target, call.query.recursive ?? false);
  if (call.method === 'stat') return await history.stat(target);
  if (call.method !== 'read' && call.method !== 'download') {
    const text = `Could not change ${call.path}: the location is opened as of an earlier time, and is therefore read-only. To change it, open it without a time.`;
    throw new BackupError('storageDenied', text);
  }
  const pinned = await history.pin(target);
  if (pinned === undefined) throw createMissingError(call.path);
  return await run(call, pinned, onProgress);
}

function run(call: StorageCall, target: S3Call, onProgress: (bytes: number) => void): Promise<unknown> {
  if (target.key === '' && call.method !== 'list' && call.method !== 'stat') {
    throw new BackupError('invalidOption', `${call.path} is a whole bucket. Add the name of a file or folder.`);
  }
  switch (call.method) {
    case 'list':
      return listFolder(target, call.query);
    case 'stat':
      return statObject(target);
    case 'read':
      return readObject(target, call.maxBytes);
    case 'write':
      return writeObject(target, call.content);
    case 'upload':
      return uploadFile(target, call.localFile, onProgress);
    case 'download':
      return downloadObject(target, call.localFile, onProgress);
    case 'remove':
      return removeObject(target);
    case 'removeAll':
      return removeObjects(
        target,
        call.names.map((name) => `${target.key}/${name}`),
      );
    case 'removeFolder':
      return removeFolder(target);
  }
}
