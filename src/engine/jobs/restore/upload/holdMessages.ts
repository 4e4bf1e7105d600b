import { JetStreamApi } from '../../../nats/api/jetstreamApi';
import { poll } from '../../../util/async/retry';
import type { PlannedUpload } from '../plan/restorePlan';
import { diffValues } from './diffValues';
import { groupPollIntervalMs, hasAllReplicas, readGroups, replicaStallTimeoutMs, type Group } from './readGroups';
import type { Shortfall } from './withShortfall';

/** Name of the consumer of {@link holdMessages}. */
const holderName = '_JETSTREAM_BACKUP_HOLD';
/** Time after which the server deletes that consumer if this process has not. */
const holderLifetimeMs = 600_000;

/**
 * Makes every replica of an interest stream keep all messages, with an unused consumer. A replica otherwise discards new messages
 * until it has their consumer. Returns false if that fails, for example at `max_consumers`.
 */
export async function holdMessages(api: JetStreamApi, stream: string, replicas: number): Promise<boolean> {
  try {
    await api.createConsumer(stream, {
      name: holderName,
      ack_policy: 'explicit',
      num_replicas: replicas,
      inactive_threshold: holderLifetimeMs * 1e6,
    });
    return await awaitGroups(async () => [
      { prefix: '', cluster: (await api.findConsumer(stream, holderName))?.cluster, size: replicas },
    ]);
  } catch {
    return false;
  }
}

/** Deletes the consumer of {@link holdMessages} from an open stream, if it has one, once its other consumers are replicated. */
export async function releaseHeldMessages(api: JetStreamApi, upload: PlannedUpload): Promise<Shortfall> {
  const { name, num_replicas: replicas = 1 } = upload.config;
  if ((await api.findConsumer(name, holderName)) !== undefined) {
    if (!(await awaitGroups(() => readGroups(api, upload, replicas))))
      return {
        differences: diffValues('replicas of its consumers', replicas, 'fewer'),
        nextSteps: [describeUnreplicatedInterest(name)],
      };
    await api.deleteConsumer(name, holderName);
  }
  return { differences: [], nextSteps: [] };
}

/** Returns whether all groups get their replicas in time. */
async function awaitGroups(read: () => Promise<Group[]>): Promise<boolean> {
  const deadline = performance.now() + replicaStallTimeoutMs;
  const check = () =>
    read().then(
      (groups) => groups.every(hasAllReplicas),
      () => false,
    );
  return await poll(check, {
    delayMs: groupPollIntervalMs,
    isDone: (isReady) => isReady || performance.now() > deadline,
  });
}

export function describeUnreplicatedInterest(stream: string): string {
  return `A leader change of ${stream} can lose the messages that arrive before its consumers are replicated. Stop the clients that keep declaring them, and let them finish those messages before you restart a server.`;
}
