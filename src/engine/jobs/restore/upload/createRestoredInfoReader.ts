import type { StreamInfo, StreamState } from '../../../model';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import { poll } from '../../../util/async/retry';

/** Maximum time to wait for a reply that matches the restore. */
const matchTimeoutMs = 3000;

/**
 * Returns a function that reads a stream that was just restored. A server that returns to its cluster can respond for a
 * deleted stream of the same name (seen on 2.9.10 and 2.15.2), so a reply that ends before the restored stream is
 * requested again. Only an exact match replaces it, because new messages could otherwise hide a real loss. Once a wait
 * has ended without a match, later reads do not wait.
 *
 * @param restored The state in the server's reply to the restore.
 */
export function createRestoredInfoReader(
  api: JetStreamApi,
  stream: string,
  restored: StreamState,
): () => Promise<StreamInfo> {
  const matches = ({ state }: StreamInfo) => state.lastSeq === restored.lastSeq && state.messages === restored.messages;
  let hasTimedOut = false;
  return async () => {
    const first = await api.streamInfo(stream);
    if (!api.clustered || hasTimedOut || first.state.lastSeq >= restored.lastSeq) return first;
    const deadline = performance.now() + matchTimeoutMs;
    const last = await poll(() => api.streamInfo(stream), {
      delayMs: 200,
      isDone: (info) => matches(info) || performance.now() > deadline,
    });
    hasTimedOut = !matches(last);
    return hasTimedOut ? first : last;
  };
}
