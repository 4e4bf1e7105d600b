import type { MessagePort } from 'node:worker_threads';
import { loadWasm } from '../archive/bytes/wasm';
import { forwardKeyRequests } from '../encryption/keyRequests';
import { toPlainError } from '../errors';
import { BackupReceiver } from './backup/backupReceiver';
import { TransferConnectionPool } from './threads/transferConnectionPool';
import { RestoreSender } from './restoreSender';
import { runTransfer } from './runTransfer';
import { SpoolThread } from './backup/spoolThread';
import { KeyClient } from './threads/keyClient';
import type { TransferTask } from './threads/transferTasks';
import type { FromWorkerMessage, ToWorkerMessage } from './threads/workerProtocol';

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
  const thread = {
    workerFile,
    connections,
    backups: new BackupReceiver(connections, new SpoolThread(workerFile)),
    restores: new RestoreSender(connections),
  };
  const send = (message: FromWorkerMessage) => port.postMessage(message);
  const keys = new KeyClient(send);
  forwardKeyRequests(keys.request);
  port.on('message', handleMessage);

  function handleMessage(message: ToWorkerMessage): void {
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
