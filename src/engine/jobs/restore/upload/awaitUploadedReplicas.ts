/** The waits for the replicas of an upload. Each reports a failure as a difference, so that the caller keeps the result of its comparison. */
import { messageOf, toBackupError } from '../../../errors';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import { neverAborted } from '../../../util/async/abort';
import { withFinalPeriod } from '../../../util/text/format';
import { retryRequest } from '../../server/retryRequest';
import { withApi, type ServerTarget } from '../../server/withApi';
import { awaitSettled, uploadWait, type WaitOptions } from '../../steps/awaitSettled';
import { awaitConsumers, holderName } from '../../steps/holdMessages';
import { listNeededConsumers, type PlannedUpload } from '../plan/restorePlan';
import { diffValues } from './diffValues';
import { noShortfall, type Shortfall } from './withShortfall';

/**
 * Waits for a quorum of current replicas of a stream that was uploaded with all of them. The server confirms such a restore while
 * only the leader has the messages. A closed interest stream also needs its consumers everywhere, or it would discard new messages.
 *
 * @param options.signal Ends the wait for the messages without a difference, because the server continues on its own.
 */
export async function awaitUploadedReplicas(
  api: JetStreamApi,
  upload: PlannedUpload,
  options: Pick<WaitOptions, 'signal' | 'read'>,
): Promise<Shortfall> {
  const { name, num_replicas: replicas = 1 } = upload.config;
  const problem = await awaitSettled(api, name, { ...uploadWait, ...options, until: 'quorum', replicas }).then(
    (obstacle) => obstacle && 'have not caught up.',
    (error: unknown) => `could not be checked. ${withFinalPeriod(messageOf(error))}`,
  );
  if (problem !== undefined && !options.signal.aborted)
    return {
      differences: diffValues('configuration', 'current replicas', replicas, 'unconfirmed'),
      nextSteps: [`The replicas of stream ${name} ${problem} Check their servers before you restart its leader.`],
    };
  return upload.openConfig?.retention === 'interest' ? await awaitConsumerReplicas(api, upload) : noShortfall;
}

/** Waits until every replica of an interest stream has its consumers. */
export async function awaitConsumerReplicas(api: JetStreamApi, upload: PlannedUpload): Promise<Shortfall> {
  return (await hasReplicatedConsumers(api, upload).catch(() => false)) ? noShortfall : toConsumerShortfall(upload);
}

/** Deletes the consumer of `holdMessages` from an open stream, if it has one, once its other consumers are replicated. */
export async function releaseHeldMessages(target: ServerTarget, upload: PlannedUpload): Promise<Shortfall> {
  const { name } = upload.config;
  const release = async (api: JetStreamApi) => {
    if ((await api.findConsumer(name, holderName)) === undefined) return true;
    if (!(await hasReplicatedConsumers(api, upload))) return false;
    await api.deleteConsumer(name, holderName);
    return true;
  };
  const isReleased = await withApi(
    target,
    neverAborted,
    (api) => retryRequest(api.connection, `Reading stream ${name}`, neverAborted, () => release(api)),
    // A user who may not read consumers has not created this one.
  ).catch((error: unknown) => toBackupError(error).code === 'permissionDenied');
  return isReleased
    ? noShortfall
    : toConsumerShortfall(upload, ` The consumer ${holderName} keeps all messages for up to 10 minutes.`);
}

export function describeUnreplicatedInterest(stream: string): string {
  return `A leader change of ${stream} can lose the messages that arrive before its consumers are replicated. Stop the clients that keep declaring them, and let them finish those messages before you restart a server.`;
}

async function hasReplicatedConsumers(api: JetStreamApi, upload: PlannedUpload): Promise<boolean> {
  const names = listNeededConsumers(upload).map(({ name }) => name);
  return (await awaitConsumers(api, upload.config, names, neverAborted)) === undefined;
}

function toConsumerShortfall({ config }: PlannedUpload, addition = ''): Shortfall {
  return {
    differences: diffValues('configuration', 'replicas of its consumers', config.num_replicas ?? 1, 'unconfirmed'),
    nextSteps: [describeUnreplicatedInterest(config.name) + addition],
  };
}
