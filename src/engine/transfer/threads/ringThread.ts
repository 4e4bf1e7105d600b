import { once } from 'node:events';
import type { MessagePort } from 'node:worker_threads';
import { BackupError, fromPlainError, toBackupError, toPlainError, type PlainError } from '../../errors';
import { ByteRing } from './byteRing';
import { startThread, type ThreadRole } from '../../util/startThread';

const ringBytes = 4 * 1024 * 1024;
/** Maximum time to wait for free space in the ring buffer. After this long, the thread has exited or its disk hangs. */
const fullRingTimeoutMs = 60_000;

/** Computes a result from a sequence of bytes. */
export interface ByteSink<Result> {
  /** Adds bytes. The caller may reuse the buffer afterward. */
  write(bytes: Uint8Array): void;
  end(): Result;
}

/** A sink on a separate thread. A later `write` or `end` reports its error. The caller must dispose of it. */
export interface RingThread<Result> extends ByteSink<Promise<Result>> {
  /** Resolves when the thread has exited. */
  dispose(): Promise<void>;
}

type Reply<Result> = { result: Result } | { error: PlainError };

/**
 * Starts a thread that runs {@link serveRing}, and passes bytes to it through a ring buffer.
 *
 * @param workerFile Script that the thread runs.
 * @param options Passed to the function that creates the sink.
 * @throws BackupError `internal` if the thread cannot run, and any error from creating the sink
 */
export async function startRingThread<Result>(
  workerFile: string,
  role: ThreadRole,
  options?: object,
): Promise<RingThread<Result>> {
  const memory = ByteRing.memory(ringBytes);
  const ring = new ByteRing(memory);
  const thread = startThread(workerFile, role);
  const threadExited = once(thread, 'exit').then(() => throwThreadExitedError());
  const dispose = async () => void (await thread.terminate());
  const nextReply = async () => {
    const received = await Promise.race([once(thread, 'message'), threadExited]).catch(throwThreadExitedError);
    const reply = received[0] as Reply<Result>;
    if ('result' in reply) return reply.result;
    await dispose();
    throw fromPlainError(reply.error);
  };
  thread.postMessage({ memory, options });
  await nextReply();
  const result = nextReply();
  let failure: BackupError | undefined;
  result.catch((error: unknown) => (failure = toBackupError(error)));
  return {
    write: (bytes) => {
      if (failure !== undefined) throw failure;
      if (!ring.write(bytes, fullRingTimeoutMs)) throw createStalledError();
    },
    end: () => {
      ring.end();
      return result;
    },
    dispose,
  };
}

/** Runs a sink for {@link startRingThread}. Replies once when the sink is ready, and then with its result. */
export function serveRing<Options>(
  port: MessagePort,
  createSink: (options: Options) => ByteSink<unknown> | Promise<ByteSink<unknown>>,
): void {
  const send = (reply: Reply<unknown>) => port.postMessage(reply);
  port.once(
    'message',
    (request: { memory: SharedArrayBuffer; options: Options }) => void run(request.memory, request.options),
  );

  async function run(memory: SharedArrayBuffer, options: Options): Promise<void> {
    const ring = new ByteRing(memory);
    try {
      const sink = await createSink(options);
      send({ result: 'ready' });
      for (let bytes = ring.next(); bytes !== undefined; bytes = ring.next()) sink.write(bytes);
      send({ result: sink.end() });
    } catch (error) {
      // Otherwise the writing thread would block on a full ring.
      ring.drop();
      send({ error: toPlainError(error) });
    }
  }
}

function createStalledError(): BackupError {
  const text = `The thread that processes the archive stalled for ${fullRingTimeoutMs / 1000} s.`;
  return new BackupError('stalled', `${text} Check the disk, then try again.`);
}

function throwThreadExitedError(cause?: unknown): never {
  throw new BackupError('internal', 'The thread that processes the archive exited unexpectedly. Try again.', { cause });
}
