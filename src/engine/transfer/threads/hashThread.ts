import { createHash } from 'node:crypto';
import { once } from 'node:events';
import type { MessagePort } from 'node:worker_threads';
import { BackupError } from '../../errors';
import { ByteRing } from './byteRing';
import { startThread } from './startThread';

const ringBytes = 4 * 1024 * 1024;
/** That thread waits for nothing but the ring: one that takes nothing for so long has ended. */
const fullRingMs = 60_000;

/** SHA-256 of bytes that come in pieces. It must be disposed. */
export interface Sha256 {
  /** The bytes may change afterwards. */
  update(bytes: Uint8Array): void;
  /** Lowercase hex. */
  digest(): Promise<string>;
  dispose(): void;
}

/** On the calling thread. */
export function hashHere(): Sha256 {
  const hash = createHash('sha256');
  return {
    update: (bytes) => void hash.update(bytes),
    digest: () => Promise.resolve(hash.digest('hex')),
    dispose: () => undefined,
  };
}

/**
 * On a thread of its own, which is given the very bytes that the caller has.
 *
 * @param workerFile what the thread runs
 * @throws BackupError `internal` where that thread cannot run
 */
export async function hashBeside(workerFile: string): Promise<Sha256> {
  const memory = ByteRing.memory(ringBytes);
  const ring = new ByteRing(memory);
  const thread = startThread(workerFile, 'hash');
  const ended = once(thread, 'exit').then(() => fail());
  const answer = async () => String((await Promise.race([once(thread, 'message'), ended]).catch(fail))[0]);
  thread.postMessage(memory);
  await answer();
  const digest = answer();
  // Whoever awaits it hears of its failure; until then it is not unhandled.
  digest.catch(() => undefined);
  return {
    update: (bytes) => void (ring.write(bytes, fullRingMs) || fail()),
    digest: () => {
      ring.end();
      return digest;
    },
    dispose: () => void thread.terminate(),
  };
}

/** The thread itself: says that it is there, and then the hash. */
export function serveHash(port: MessagePort): void {
  port.once('message', (memory: SharedArrayBuffer) => {
    const [ring, hash] = [new ByteRing(memory), createHash('sha256')];
    port.postMessage('ready');
    for (let bytes = ring.next(); bytes !== undefined; bytes = ring.next()) hash.update(bytes);
    port.postMessage(hash.digest('hex'));
  });
}

function fail(cause?: unknown): never {
  throw new BackupError('internal', 'The thread that hashes the archive has ended. Try again.', { cause });
}
