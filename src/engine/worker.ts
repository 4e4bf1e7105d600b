/**
 * Entry of dist/worker.js: runs transfers and checks off the extension host's thread, on connections of its own. A
 * worker that backs up has a second thread, of this same file, for the disk, and that one a third to flush what is big.
 */
import { parentPort, workerData, type MessagePort } from 'node:worker_threads';
import { toPlainError } from './errors';
import { BackupReceiver } from './transfer/backupReceiver';
import { FlushThread, flushRole, serveFlushes } from './transfer/flushThread';
import { RestoreSender } from './transfer/restoreSender';
import { runTransfer } from './transfer/runTransfer';
import { serveSpool } from './transfer/spoolArchive';
import { SpoolThread, spoolRole } from './transfer/spoolThread';
import type { FromWorker, ToWorker } from './transfer/workerProtocol';

const port = parentPort;
if (port === null) throw new Error('worker.js runs as a worker thread of the extension');

if (workerData === spoolRole) serveSpool(port, new FlushThread(__filename));
else if (workerData === flushRole) serveFlushes(port);
else serveTransfers(port);

function serveTransfers(port: MessagePort): void {
  const running = new Map<number, AbortController>();
  const turns = new Map<number, () => void>();
  const spool = new SpoolThread(__filename);
  const thread = { backups: new BackupReceiver(spool), restores: new RestoreSender() };
  const send = (message: FromWorker) => port.postMessage(message);

  port.on('message', (message: ToWorker) => {
    if (message.type === 'prepare') {
      if (message.kind === 'backup') spool.start();
      if (message.kind === 'backup' || message.kind === 'restore') void import('./nats/connection/dial.js');
      return;
    }
    if (message.type === 'abort') {
      running.get(message.id)?.abort();
      return;
    }
    if (message.type === 'turn') {
      turns.get(message.id)?.();
      return;
    }
    const { id, task } = message;
    const abort = new AbortController();
    running.set(id, abort);
    const turn = () =>
      new Promise<void>((resolve) => {
        turns.set(id, resolve);
        send({ type: 'turn', id });
      });
    runTransfer(task, (progress) => send({ type: 'progress', id, progress }), abort.signal, thread, turn)
      .then((result) => send({ type: 'done', id, result }))
      .catch((error: unknown) => send({ type: 'failed', id, error: toPlainError(error) }))
      .finally(() => {
        running.delete(id);
        turns.delete(id);
      });
  });
}
