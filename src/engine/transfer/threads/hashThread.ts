import { createHash } from 'node:crypto';
import { once } from 'node:events';
import type { MessagePort } from 'node:worker_threads';
import { BackupError } from '../../errors';
import { ByteRing } from './byteRing';
import { startThread } from './startThread';

const ringBytes = 4 * 1024 * 1024;
/**
 * Maximum time to wait for free space in the ring buffer. The hash thread blocks on nothing but that buffer, so if it
 * reads nothing for this long, it has exited.
 */
const fullRingTimeoutMs = 60_000;

/** An incremental SHA-256 hash. The caller must dispose of it. */
export interface Sha256 {
  /** Adds bytes to the hash. The caller may reuse the buffer afterward. */
  update(bytes: Uint8Array): void;
  /** Returns the hash in lowercase hex. */
  digest(): Promise<string>;
  dispose(): void;
}

/** Creates a hash that is computed on the calling thread. */
export function createInlineHash(): Sha256 {
  const hash = createHash('sha256');
  return {
    update: (bytes) => void hash.update(bytes),
    digest: () => Promise.resolve(hash.digest('hex')),
    dispose: () => undefined,
  };
}

/**
 * Creates a hash that is computed on a separate thread, from exactly the bytes that the caller passes.
 *
 * @param workerFile Script that the thread runs.
 * @throws BackupError `internal` if the thread cannot run
 */
export async function createThreadedHash(workerFile: string): Promise<Sha256> {
  const memory = ByteRing.memory(ringBytes);
  const ring = new ByteRing(memory);
  const thread = startThread(workerFile, 'hash');
  const threadExited = once(thread, 'exit').then(() => throwThreadExitedError());
  const nextReply = async () =>
    String((await Promise.race([once(thread, 'message'), threadExited]).catch(throwThreadExitedError))[0]);
  thread.postMessage(memory);
  await nextReply();
  const digest = nextReply();
  // Prevent an unhandled rejection. The caller still receives the error when it awaits the digest.
  digest.catch(() => undefined);
  return {
    update: (bytes) => void (ring.write(bytes, fullRingTimeoutMs) || throwThreadExitedError()),
    digest: () => {
      ring.end();
      return digest;
    },
    dispose: () => void thread.terminate(),
  };
}

/** Entry point of the hash thread. Posts a ready message, and then the hash. */
export function serveHash(port: MessagePort): void {
  port.once('message', (memory: SharedArrayBuffer) => {
    const [ring, hash] = [new ByteRing(memory), createHash('sha256')];
    port.postMessage('ready');
    for (let bytes = ring.next(); bytes !== undefined; bytes = ring.next()) hash.update(bytes);
    port.postMessage(hash.digest('hex'));
  });
}

function throwThreadExitedError(cause?: unknown): never {
  throw new BackupError('internal', 'The thread that hashes the archive exited unexpectedly. Try again.', { cause });
}
