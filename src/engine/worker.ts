/**
 * Entry of dist/worker.js: runs transfers and checks off the extension host's thread, on connections of its own. A
 * worker that backs up has a second thread, of this same file, for the disk, and that one a third to flush what is big.
 * One that verifies what is big has a second one for the hash.
 */
import { parentPort, workerData, type MessagePort } from 'node:worker_threads';
import { loadWasm } from './archive/bytes/wasm';
import { toPlainError } from './errors';
import { BackupReceiver } from './transfer/backup/backupReceiver';
import { FlushThread, flushRole, serveFlushes } from './transfer/backup/flushThread';
import { hashRole, serveHash } from './transfer/threads/hashThread';
import { KeptConnections } from './transfer/threads/keptConnections';
import { MessageReader } from './transfer/messageReader';
import { RestoreSender } from './transfer/restoreSender';
import { runTransfer } from './transfer/runTransfer';
import { serveSpool } from './transfer/backup/spoolArchive';
import { SpoolThread, spoolRole } from './transfer/backup/spoolThread';
import type { TransferTask } from './transfer/threads/transferTasks';
import type { FromWorker, ToWorker } from './transfer/threads/workerProtocol';

const port = parentPort;
if (port === null) throw new Error('worker.js runs as a worker thread of the extension');

if (workerData === spoolRole) serveSpool(port, new FlushThread(__filename));
else if (workerData === flushRole) serveFlushes(port);
else if (workerData === hashRole) serveHash(port);
else serveTransfers(port);

function serveTransfers(port: MessagePort): void {
  const running = new Map<number, AbortController>();
  const turns = new Map<number, () => void>();
  const [connections, spool] = [new KeptConnections(), new SpoolThread(__filename)];
  const thread = {
    workerFile: __filename,
    backups: new BackupReceiver(connections, spool),
    restores: new RestoreSender(connections),
    messages: new MessageReader(),
  };
  const send = (message: FromWorker) => port.postMessage(message);
  port.on('message', take);

  function take(message: ToWorker): void {
    switch (message.type) {
      case 'prepare':
        if (message.kind === 'backup') spool.start();
        else loadWasm();
        if (message.kind === 'backup' || message.kind === 'restore') void import('./nats/connection/dial.js');
        return;
      case 'connect':
        return connections.prepare(message.settings);
      case 'abort':
        return running.get(message.id)?.abort();
      case 'turn':
        return turns.get(message.id)?.();
      case 'run':
        return run(message.id, message.task);
    }
  }

  function run(id: number, task: TransferTask): void {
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
  }
}
