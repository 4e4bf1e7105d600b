import type { StreamState } from '../../../model';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import type { StreamRestoreResult } from '../../../results/runResults';
import { poll } from '../../../util/async/retry';
import { predictLimitRemovals } from '../checks/limitRemovals';
import type { PlannedUpload } from '../plan/restorePlan';

/** Time without a removal after which the remaining messages count as kept. `Nats-TTL: never` overrides `max_age`. */
const removalTimeoutMs = 5000;

/**
 * Waits until the server has removed the restored messages that are older than `max_age`, and returns their number.
 * Server 2.15 removes them up to 2 seconds after its reply, so an earlier comparison would count them as restored.
 *
 * @param now The server's time in milliseconds since the Unix epoch.
 * @returns Undefined if no message has expired.
 */
export async function awaitExpiry(
  api: JetStreamApi,
  { summary, config: sent }: PlannedUpload,
  now: number,
): Promise<StreamRestoreResult['expired']> {
  const predicted = predictLimitRemovals({ summary, sent, now, rules: api.rules }).find(
    ({ field }) => field === 'max_age',
  );
  if (predicted === undefined || predicted.messages === 0) return undefined;
  const cutoff = now - Number(sent.max_age) / 1e6;
  const countRemoved = ({ messages, lastSeq }: StreamState) =>
    summary.messages + Number(lastSeq - summary.lastSeq) - messages;
  let maxRemoved = -Infinity;
  let deadline = Infinity;
  const isDone = (state: StreamState) => {
    if (state.messages === 0 || Date.parse(state.firstTime) >= cutoff) return true;
    // Count only the backup's messages, so that new ones cannot extend the wait indefinitely.
    const removed = Math.min(predicted.messages, countRemoved(state));
    if (removed > maxRemoved) deadline = performance.now() + removalTimeoutMs;
    maxRemoved = Math.max(maxRemoved, removed);
    return performance.now() > deadline;
  };
  const state = await poll(async () => (await api.streamInfo(sent.name)).state, { delayMs: 50, isDone });
  const { exact } = predicted;
  const messages = exact ? predicted.messages : Math.min(predicted.messages, countRemoved(state));
  return messages > 0 ? { messages, exact } : undefined;
}
