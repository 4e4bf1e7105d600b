/**
 * Entry point of dist/worker.js. Runs transfers and verification off the extension host's thread, on separate
 * connections. A backup worker starts a second thread from this file to write large archives, which starts a third to flush
 * large files. A worker that verifies a large archive starts a second thread for hashing, and a worker that rewrites
 * one starts a thread to write and verify the copy. One more thread makes all requests to object storage.
 */
import { parentPort, workerData, type MessagePort } from 'node:worker_threads';
import type { ThreadRole } from './util/startThread';

/** Loaders for the thread roles. Each imports only its own code, which saves about 30 ms and 5 MB per thread. */
const roleLoaders: Record<ThreadRole, () => Promise<(port: MessagePort, workerFile: string) => void>> = {
  transfer: async () => (await import('./transfer/serveTransfers.js')).serveTransfers,
  spool: async () => (await import('./transfer/backup/spoolArchive.js')).serveSpool,
  flush: async () => (await import('./transfer/backup/flushThread.js')).serveFlushes,
  hash: async () => (await import('./transfer/threads/hashThread.js')).serveHash,
  storage: async () => (await import('./storage/s3/serveStorage.js')).serveStorage,
  write: async () => (await import('./transfer/threads/verifyingSink.js')).serveVerifyingSink,
};

const port = parentPort;
if (port === null) throw new Error('worker.js must run as a worker thread of the extension');

void roleLoaders[workerData as ThreadRole]().then((serve) => serve(port, __filename));
