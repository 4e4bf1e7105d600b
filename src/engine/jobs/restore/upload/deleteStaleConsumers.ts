import { setTimeout as delay } from 'node:timers/promises';
import { messageOf } from '../../../errors';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import type { StreamRestoreResult } from '../../../results/runResults';
import type { PlannedStream } from '../plan/restorePlan';

/**
 * Time until a cluster has confirmed the consumers of a restored stream. It checks after 1 second (2.14) or 5 seconds
 * (2.15), and creates a consumer again if it was deleted before that.
 */
const assignmentCheckDelayMs = 6000;

/**
 * Deletes the stale sourcing consumers of a restored stream, and adds the plan's next steps to its result. Call this
 * after the comparison, because a cluster creates the consumers only after its reply. Never throws.
 */
export async function deleteStaleConsumers(
  api: JetStreamApi,
  { name: stream, staleConsumers = [], nextSteps: plannedSteps = [] }: PlannedStream,
  result: StreamRestoreResult,
  signal: AbortSignal,
): Promise<StreamRestoreResult> {
  if (result.outcome !== 'restored') return result;
  const explained = [...result.explained];
  const nextSteps = [...plannedSteps, ...(result.nextSteps ?? [])];
  let confirmation: Promise<void> | undefined;
  for (const name of staleConsumers) {
    try {
      if (api.clustered) await (confirmation ??= delay(assignmentCheckDelayMs, undefined, { signal }));
      await api.deleteConsumer(stream, name);
      const because = 'the restore deleted a sourcing consumer that no stream uses';
      explained.push({ what: `consumer ${name}`, expected: 'present', actual: 'missing', because });
    } catch (error) {
      nextSteps.push(`Delete consumer ${name} of ${stream}, which keeps the queue from emptying. ${messageOf(error)}`);
    }
  }
  const { actual } = result;
  const deletedCount = explained.length - result.explained.length;
  return {
    ...result,
    explained,
    ...(actual && { actual: { ...actual, consumers: Math.max(0, actual.consumers - deletedCount) } }),
    ...(nextSteps.length > 0 && { nextSteps }),
  };
}
