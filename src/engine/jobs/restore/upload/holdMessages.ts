import { toBackupError } from '../../../errors';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import { neverAborted } from '../../../util/async/abort';
import { retryRequest } from '../../server/retryRequest';
import { withApi, type ServerTarget } from '../../server/withApi';
import type { PlannedUpload } from '../plan/restorePlan';
import { diffValues } from './diffValues';
import { awaitGroups, readConsumerGroups, readGroups } from './readGroups';
import type { Shortfall } from './withShortfall';

/** Name of the consumer of {@link holdMessages}. */
export const holderName = '_JETSTREAM_BACKUP_HOLD';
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

/** Waits until every replica of an interest stream has its consumers, without which it would discard new messages. Never throws. */
export async function awaitConsumerReplicas(api: JetStreamApi, upload: PlannedUpload): Promise<Shortfall> {
  const { name, num_replicas: replicas = 1 } = upload.config;
  if (await awaitGroups(() => readConsumerGroups(api, upload, replicas))) return { differences: [], nextSteps: [] };
  return {
    differences: diffValues('configuration', 'replicas of its consumers', replicas, 'unconfirmed'),
    nextSteps: [describeUnreplicatedInterest(name)],
  };
}

/** Deletes the consumer of {@link holdMessages} from an open stream, if it has one, once its other consumers are replicated. Never throws. */
export async function releaseHeldMessages(target: ServerTarget, upload: PlannedUpload): Promise<Shortfall> {
  const { name, num_replicas: replicas = 1 } = upload.config;
  const release = async (api: JetStreamApi) => {
    if ((await api.findConsumer(name, holderName)) === undefined) return true;
    if (!(await awaitGroups(() => readGroups(api, upload, replicas)))) return false;
    await api.deleteConsumer(name, holderName);
    return true;
  };
  const isReleased = await withApi(
    target,
    neverAborted,
    (api) => retryRequest(api.connection, `Reading stream ${name}`, neverAborted, () => release(api)),
    // A user who may not read consumers has not created this one.
  ).catch((error: unknown) => toBackupError(error).code === 'permissionDenied');
  if (isReleased) return { differences: [], nextSteps: [] };
  return {
    differences: diffValues('configuration', 'replicas of its consumers', replicas, 'unconfirmed'),
    nextSteps: [
      `${describeUnreplicatedInterest(name)} The consumer ${holderName} keeps all messages for up to 10 minutes.`,
    ],
  };
}

export function describeUnreplicatedInterest(stream: string): string {
  return `A leader change of ${stream} can lose the messages that arrive before its consumers are replicated. Stop the clients that keep declaring them, and let them finish those messages before you restart a server.`;
}
