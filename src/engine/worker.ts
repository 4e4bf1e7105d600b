/**
 * Entry of dist/worker.js: runs transfers and checks off the extension host's thread, on connections of its own. A
 * worker that backs up has a second thread, of this same file, for the disk, and that one a third to flush what is big.
 * One that verifies what is big has a second one for the hash.
 */
import { parentPort, workerData, type MessagePort } from 'node:worker_threads';
import type { ThreadRole } from './transfer/threads/startThread';

/** Each reads only its own code: all of it would cost every thread some 30 ms and 5 MB more. */
const roles: Record<ThreadRole, () => Promise<(port: MessagePort, workerFile: string) => void>> = {
  transfer: async () => (await import('./transfer/serveTransfers.js')).serveTransfers,
  spool: async () => (await import('./transfer/backup/spoolArchive.js')).serveSpool,
  flush: async () => (await import('./transfer/backup/flushThread.js')).serveFlushes,
  hash: async () => (await import('./transfer/threads/hashThread.js')).serveHash,
};

const port = parentPort;
if (port === null) throw new Error('worker.js runs as a worker thread of the extension');

void roles[workerData as ThreadRole]().then((serve) => serve(port, __filename));
