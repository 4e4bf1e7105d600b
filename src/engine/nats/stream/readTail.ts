import { BackupError } from '../../errors';
import { throwIfAborted } from '../../util/abort';
import type { RawMessage } from '../api/storedMessages';

/** Requests in flight. The server drops its whole API queue, for all clients, at 10,000 waiting requests. */
const [minWindow, maxWindow] = [16, 1024];
/** Bytes in flight, estimated from the largest message so far. The server disconnects a client that is 64 MiB behind. */
const maxWindowBytes = 8 * 1024 * 1024;
/** How often a round must reach the end of the stream if each of them skipped messages; see {@link readTail}. */
const endsToConfirm = 3;

export interface TailRequest {
  stream: string;
  /** The last sequence of the snapshot. */
  after: bigint;
  timeLimitMs: number;
  /** Returns the first message at or above a sequence, or undefined if there is none. */
  nextMessage: (from: bigint) => Promise<RawMessage | undefined>;
}

/**
 * Reads the messages that follow a snapshot until the server reports no next message. At that moment the current message of
 * every subject has been read. A fixed end would not do: a key can be overwritten again before it is reached.
 *
 * A cluster may answer the requests of one round out of order. "No next message" is therefore conclusive only if the round
 * skipped no sequence, since a skipped message may have been replaced after that answer. Otherwise further rounds confirm it.
 *
 * @throws BackupError `timeout` if the stream is written faster than it can be read, `cancelled`, and whatever `nextMessage` throws
 */
export async function* readTail(request: TailRequest, signal: AbortSignal): AsyncGenerator<RawMessage[], void> {
  const deadline = performance.now() + request.timeLimitMs;
  let next = request.after + 1n;
  let window = minWindow;
  let largest = 1;
  for (let ends = 0; ;) {
    throwIfAborted(signal, `The backup of stream ${request.stream}`);
    if (performance.now() > deadline) throw tooBusy(request);
    const start = next;
    const replies = await readRound(request, start, window);
    const messages: RawMessage[] = [];
    for (let message = replies[0]; message !== undefined; message = replies[Number(next - start)]) {
      messages.push(message);
      next = message.seq + 1n;
      largest = Math.max(largest, message.headers.length + message.body.length);
    }
    yield messages;
    const advanced = Number(next - start);
    if (advanced < window && (advanced === messages.length || ++ends === endsToConfirm)) return;
    // The window has to span what is published during one round trip, or it never reaches the end.
    window = Math.max(minWindow, Math.min(2 * advanced, maxWindow, Math.floor(maxWindowBytes / largest)));
  }
}

/** Every request within a gap returns the same message, of which only one copy is held. */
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

function tooBusy({ timeLimitMs }: TailRequest): BackupError {
  const text =
    `The stream is written faster than it can be read, and its end was not reached in ${Math.ceil(timeLimitMs / 1000)} seconds. ` +
    `Back it up at a quieter time or from a machine closer to the server.`;
  return new BackupError('timeout', text);
}
