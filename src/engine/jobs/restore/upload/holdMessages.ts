import { BackupError, toBackupError } from '../../../errors';
import type { StreamConfig } from '../../../model';
import { serverCodes } from '../../../nats/api/apiRequest';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import { numberOf, objectOf } from '../../../nats/api/replies';
import { neverAborted } from '../../../util/async/abort';
import { withFinalPeriod } from '../../../util/text/format';
import { retryRequest, retryUntilReply } from '../../server/retryRequest';
import { withApi, type ServerTarget } from '../../server/withApi';
import type { PlannedUpload } from '../plan/restorePlan';
import { diffValues } from './diffValues';
import { awaitGroups, readConsumerGroups, readGroups } from './readGroups';
import { noShortfall, type Shortfall } from './withShortfall';

/** Name of the consumer of {@link holdMessages}. */
export const holderName = '_JETSTREAM_BACKUP_HOLD';
/** Time after which the server deletes that consumer if this process has not. */
const holderLifetimeMs = 600_000;

/**
 * Makes every replica of an interest stream keep all messages, with an unused consumer. A replica otherwise discards new messages
 * until it has their consumer.
 *
 * @throws BackupError if that fails, for example at `max_consumers`.
 */
export async function holdMessages(api: JetStreamApi, config: StreamConfig): Promise<void> {
  const { name: stream, num_replicas: replicas = 1 } = config;
  const maxLifetimeNs = numberOf(objectOf(config['consumer_limits'])['inactive_threshold']) || Infinity;
  const create = () =>
    api.createConsumer(stream, {
      name: holderName,
      ack_policy: 'explicit',
      num_replicas: replicas,
      inactive_threshold: Math.min(holderLifetimeMs * 1e6, maxLifetimeNs),
    });
  const read = async () => [
    { prefix: '', cluster: (await api.findConsumer(stream, holderName))?.cluster, size: replicas },
  ];
  const rejection = await retryUntilReply(api.connection, `Creating a consumer of ${stream}`, neverAborted, create);
  if (rejection) throw rejection;
  if (await awaitGroups(read)) return;
  await deleteHolder(api, stream);
  throw new BackupError('timeout', 'It did not get all its replicas in time.');
}

/**
 * Returns the error for a consumer of the restore that could not be created, with what to raise or grant.
 *
 * @param purpose Clause that continues "the temporary consumer that".
 */
export function temporaryConsumerError(stream: string, purpose: string, thrown: unknown): BackupError {
  const cause = toBackupError(thrown);
  const remedy =
    cause.serverCode === serverCodes.tooManyConsumers
      ? `Raise max_consumers of ${stream} or of its account by one, or delete an unused consumer.`
      : cause.code === 'permissionDenied'
        ? `Grant the permissions for CONSUMER.CREATE, DURABLE.CREATE, NAMES, LIST, INFO and DELETE on ${stream}.`
        : `Check the servers of ${stream}.`;
  const text = `The temporary consumer that ${purpose} could not be used. ${withFinalPeriod(cause.message)} ${remedy}`;
  return new BackupError(cause.code, text, {
    cause,
    ...(cause.serverCode !== undefined && { serverCode: cause.serverCode }),
  });
}

/** Deletes the consumer of {@link holdMessages}, if the stream has it. Never throws. */
export async function deleteHolder(api: JetStreamApi, stream: string): Promise<Shortfall> {
  const send = () => api.deleteConsumer(stream, holderName);
  const description = `Deleting a consumer of ${stream}`;
  const error = await retryUntilReply(api.connection, description, neverAborted, send).catch(toBackupError);
  if (error === undefined || error.serverCode === serverCodes.consumerNotFound) return noShortfall;
  return {
    differences: diffValues('configuration', `consumer ${holderName}`, 'deleted', 'unconfirmed'),
    nextSteps: [
      `Delete the temporary consumer ${holderName} of ${stream}. It keeps all messages for up to 10 minutes, so a size limit can evict the backlog. ${error.message}`,
    ],
  };
}

/** Waits until every replica of an interest stream has its consumers, without which it would discard new messages. Never throws. */
export async function awaitConsumerReplicas(api: JetStreamApi, upload: PlannedUpload): Promise<Shortfall> {
  const { name, num_replicas: replicas = 1 } = upload.config;
  if (await awaitGroups(() => readConsumerGroups(api, upload, replicas))) return noShortfall;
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
  if (isReleased) return noShortfall;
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
