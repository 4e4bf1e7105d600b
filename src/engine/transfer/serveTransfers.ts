import type { MessagePort } from 'node:worker_threads';
import { loadWasm } from '../archive/bytes/wasm';
import { forwardKeyRequests } from '../encryption/keyRequests';
import { toPlainError } from '../errors';
import { recordLastAddress } from '../nats/connection/lastAddress';
import { RateLimiter, type TransferProgress } from '../progress';
import { BackupReceiver } from './backup/backupReceiver';
import { SpoolThread } from './backup/spoolThread';
import { transferReadStream } from './increment/transferReadStream';
import { RestoreSender } from './restoreSender';
import { KeyClient } from './threads/keyClient';
import { TransferConnectionPool } from './threads/transferConnectionPool';
import type { TransferResult, TransferTask } from './threads/transferTasks';
import type { WriteOutput } from './threads/workerPool';
import {
  progressIntervalMs,
  settingsOfMessage,
  type FromWorkerMessage,
  type ToWorkerMessage,
} from './threads/workerProtocol';
import { transferVerify } from './transferVerify';

/** Size from which a rewrite takes much longer than the restart of a thread. */
const minLargeRewriteBytes = 64 * 1024 * 1024;

/**
 * Entry point of a transfer thread, which runs the tasks that it receives on `port`.
 *
 * @param workerFile Script that its auxiliary threads run.
 */
export function serveTransfers(port: MessagePort, workerFile: string): void {
  const runningTasks = new Map<number, AbortController>();
  /** Callbacks that continue the tasks that are waiting for a reply from the main thread. */
  const waiters = new Map<number, () => void>();
  const connections = new TransferConnectionPool();
  const spoolThread = new SpoolThread(workerFile);
  const thread = {
    workerFile,
    connections,
    backups: new BackupReceiver(connections, spoolThread),
    restores: new RestoreSender(connections, workerFile),
  };
  const send = (message: FromWorkerMessage) => port.postMessage(message);
  const keys = new KeyClient(send);
  forwardKeyRequests(keys.request);
  port.on('message', handleMessage);

  function handleMessage(message: ToWorkerMessage): void {
    const settings = settingsOfMessage(message);
    const lastAddress = 'lastAddress' in message ? message.lastAddress : undefined;
    if (settings !== undefined && lastAddress !== undefined) recordLastAddress(settings, lastAddress);
    switch (message.type) {
      case 'prepare':
        loadWasm();
        if (['backup', 'readStream', 'restore'].includes(message.kind)) void import('../nats/connection/dial.js');
        return;
      case 'connect':
        return connections.prepare(message.settings);
      case 'abort':
        return runningTasks.get(message.id)?.abort();
      case 'turn':
      case 'written':
        return waiters.get(message.id)?.();
      case 'keys':
        return keys.handleReply(message);
      case 'run':
        return run(message.id, message.task);
    }
  }

  function run(id: number, task: TransferTask): void {
    if (needsSpoolMemory(task)) spoolThread.stopIfIdle();
    const abort = new AbortController();
    runningTasks.set(id, abort);
    const request = (message: FromWorkerMessage) =>
      new Promise<void>((resolve) => {
        waiters.set(id, resolve);
        send(message);
      });
    const mainThread = {
      waitForLock: () => request({ type: 'turn', id }),
      // Copy the bytes, because posting a view would clone its entire buffer.
      write: (bytes: Uint8Array) => request({ type: 'output', id, bytes: new Uint8Array(bytes) }),
    };
    runTransfer(task, (progress) => send({ type: 'progress', id, progress }), abort.signal, thread, mainThread)
      .then((result) => send({ type: 'done', id, result }))
      .catch((error: unknown) => send({ type: 'failed', id, error: toPlainError(error) }))
      .finally(() => {
        runningTasks.delete(id);
        waiters.delete(id);
      });
  }
}

/** Returns whether a task follows a safety backup and needs much memory, so that the backup's idle threads should end first. */
function needsSpoolMemory(task: TransferTask): boolean {
  if (task.kind === 'mergeStream') return task.isSmall !== true;
  return task.kind === 'rewrite' && Number(task.state?.['bytes']) >= minLargeRewriteBytes;
}

/**
 * Runs one task in the calling worker thread. Progress is emitted at most every 100 ms, and once at the end. The code of
 * the tasks that an ordinary backup or restore does not need is loaded on first use.
 *
 * @param thread State that the thread keeps between tasks.
 * @param mainThread.waitForLock Resolves when a restore has acquired the server lock.
 */
async function runTransfer(
  task: TransferTask,
  emit: (progress: TransferProgress) => void,
  signal: AbortSignal,
  thread: { workerFile: string; connections: TransferConnectionPool; backups: BackupReceiver; restores: RestoreSender },
  mainThread: { waitForLock: () => Promise<void>; write: WriteOutput },
): Promise<TransferResult<TransferTask>> {
  const limiter = new RateLimiter(emit, progressIntervalMs);
  const progress = (value: TransferProgress) => limiter.push(value);
  try {
    // The pool repeats a task that gets no connection, so a snapshot connects before it creates its files.
    if (task.kind === 'backup' || task.kind === 'unverifiedSnapshot')
      await thread.connections.open(task.settings, signal);
    switch (task.kind) {
      case 'reserve':
        await thread.connections.reserve(task.settings, signal);
        return undefined;
      case 'disconnect':
        await thread.connections.close();
        return undefined;
      case 'backup':
        return await thread.backups.receive(task, progress, signal);
      case 'readStream':
        return await transferReadStream(task, thread.connections, progress, signal);
      case 'verify':
        return await transferVerify(task, progress, signal, { workerFile: thread.workerFile });
      case 'restore':
        return await thread.restores.send(task, progress, signal, mainThread.waitForLock);
      default: {
        const { runOccasionalTask } = await import('./runOccasionalTask.js');
        return await runOccasionalTask(task, progress, signal, thread, mainThread.write);
      }
    }
  } finally {
    limiter.flush();
  }
}
