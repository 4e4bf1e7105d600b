import { BackupError } from '../../errors';
import { throwIfAborted } from '../../util/async/abort';
import type { RawMessage } from '../messages/storedMessages';

/**
 * Bounds on the number of requests in flight. The server drops its whole API queue, for all clients, at 10,000 waiting
 * requests.
 */
const minWindow = 16;
const maxWindow = 1024;
/**
 * Maximum bytes in flight, estimated from the largest message so far. The server disconnects a client that is 64 MiB
 * behind.
 */
const maxWindowBytes = 8 * 1024 * 1024;
/**
 * Maximum number of request batches that must report the end of the stream before it is accepted, if each batch skipped
 * sequences. See {@link readTail}.
 */
const maxConfirmationRounds = 3;

export interface TailRequest {
  stream: string;
  /** The last sequence of the snapshot. */
  after: bigint;
  timeLimitMs: number;
  /** Returns the first message at or above a sequence, or undefined if there is none. */
  nextMessage: (from: bigint) => Promise<RawMessage | undefined>;
}

/**
 * Reads the messages that follow a snapshot until the server reports no next message. At that moment the current
 * message of every subject has been read. A fixed end sequence is not sufficient, because a key can be overwritten
 * again before it is reached.
 *
 * A cluster may reply to the requests of one round out of order. "No next message" is therefore conclusive only if the
 * round skipped no sequence, since a skipped message may have been replaced after that reply. Otherwise further rounds
 * confirm it.
 *
 * @throws BackupError `timeout` if the stream is written faster than it can be read, `cancelled`, and any error of
 * `nextMessage`
 */
export async function* readTail(request: TailRequest, signal: AbortSignal): AsyncGenerator<RawMessage[], void> {
  const deadline = performance.now() + request.timeLimitMs;
  let nextSeq = request.after + 1n;
  let window = minWindow;
  let largestMessageBytes = 1;
  for (let roundsAtEnd = 0; ;) {
    throwIfAborted(signal, `The backup of stream ${request.stream}`);
    if (performance.now() > deadline) throw streamTooBusyError(request);
    const start = nextSeq;
    const replies = await readRound(request, start, window);
    const messages: RawMessage[] = [];
    for (let message = replies[0]; message !== undefined; message = replies[Number(nextSeq - start)]) {
      messages.push(message);
      nextSeq = message.seq + 1n;
      largestMessageBytes = Math.max(largestMessageBytes, message.headers.length + message.body.length);
    }
    yield messages;
    const advancedSequences = Number(nextSeq - start);
    if (
      advancedSequences < window &&
      (advancedSequences === messages.length || ++roundsAtEnd === maxConfirmationRounds)
    )
      return;
    // Resize the batch to cover the messages published during one round trip. Otherwise the read never reaches the end
    // of the stream.
    window = Math.max(
      minWindow,
      Math.min(2 * advancedSequences, maxWindow, Math.floor(maxWindowBytes / largestMessageBytes)),
    );
  }
}

/**
 * Requests `size` consecutive sequences concurrently. All requests within a gap return the same message, so only one
 * copy of it is kept.
 */
async function readRound(
  { nextMessage }: TailRequest,
  start: bigint,
  size: number,
): Promise<(RawMessage | undefined)[]> {
  const bySequence = new Map<bigint, RawMessage>();
  const read = async (from: bigint): Promise<RawMessage | undefined> => {
    const message = await nextMessage(from);
    if (message !== undefined && !bySequence.has(message.seq)) bySequence.set(message.seq, message);
    return message && bySequence.get(message.seq);
  };
  return await Promise.all(Array.from({ length: size }, (_, index) => read(start + BigInt(index))));
}

function streamTooBusyError({ timeLimitMs }: TailRequest): BackupError {
  const text =
    `The stream receives messages faster than they can be read, so the backup did not catch up within ${Math.ceil(timeLimitMs / 1000)} seconds. ` +
    `Back it up at a quieter time or from a machine closer to the server.`;
  return new BackupError('timeout', text);
}
