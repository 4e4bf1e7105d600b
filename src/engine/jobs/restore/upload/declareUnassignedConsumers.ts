import { adaptConsumer } from '../../../config/fields/consumerSettings';
import { replicateEphemeral } from '../../../config/fields/explicitReplicas';
import { withRestoreMark } from '../../../config/fields/marks';
import { withoutServerMetadata } from '../../../config/text/canonicalJson';
import { isBackupError, toBackupError } from '../../../errors';
import type { ConsumerSnapshot, StreamConfig } from '../../../model';
import { maxConcurrentApiRequests, type JetStreamApi } from '../../../nats/api/jetstreamApi';
import { orDenial } from '../../../nats/api/orDenial';
import { objectOf, textOf } from '../../../nats/api/replies';
import { serverRules } from '../../../nats/api/serverRules';
import { withoutBackupConsumers } from '../../../nats/connection/readOnly';
import type { Advice } from '../../../nextStep';
import { inParallel } from '../../../util/async/inParallel';
import { joinFirstNames } from '../../../util/text/format';
import { isOutage } from '../../server/outages';
import { findUploadMethod } from '../plan/chooseUploadMethod';
import type { PlannedUpload } from '../plan/restorePlan';

/**
 * Declares the restored consumers that the cluster has not assigned. From 2.15 on, the stream's server requests their assignment
 * with a message that an older meta leader ignores. They then exist only on that server, which deletes them after a restart, and an
 * interest stream loses its messages with them. A declaration assigns a consumer, and keeps its position.
 *
 * @param restored The configuration in the server's reply, which names the version of the stream's server.
 * @returns A note if a consumer remains unassigned.
 */
export async function declareUnassignedConsumers(
  api: JetStreamApi,
  upload: PlannedUpload,
  restored: StreamConfig | undefined,
): Promise<Advice[]> {
  const { name: stream, num_replicas: replicas = 1 } = upload.config;
  const archived = withoutBackupConsumers(upload.summary.consumers);
  if (!api.clustered || api.rules.requestsConsumerAssignments || archived.length === 0) return [];
  // A declaration would not give the other replicas a consumer's position. A closed upload starts with one replica.
  if (replicas > 1) return [];
  const { metadata } = restored ?? (await api.streamInfo(stream)).config;
  const version = textOf(objectOf(metadata)['_nats.ver']);
  if (version === '' || !serverRules(version).requestsConsumerAssignments) return [];
  const listUnassigned = async () => {
    const names = await orDenial(api.listConsumerNames(stream));
    const assigned = new Set(isBackupError(names) ? [] : names);
    return archived.filter(({ name }) => !assigned.has(name));
  };
  const unassigned = await listUnassigned();
  const errors = await inParallel(unassigned, maxConcurrentApiRequests, (consumer) => declare(api, upload, consumer));
  const cause = errors.find((each) => each !== undefined);
  // A newer meta leader may have assigned a consumer just before its declaration.
  const remaining = cause === undefined ? [] : await listUnassigned();
  if (remaining.length === 0) return [];
  const names = joinFirstNames(
    remaining.map(({ name }) => name),
    10,
  );
  const isRelaxed = await keepMessages(api, stream, remaining);
  const text =
    `The meta leader is older than the server of ${stream}, so it has not assigned these consumers: ${names}. ${cause} ` +
    (isRelaxed ? 'The stream has limits retention until they are back, which keeps their messages. ' : '') +
    'Declare them before that server restarts, or upgrade the meta leader.';
  return [
    {
      text,
      steps: [
        {
          kind: 'restore',
          streams: [stream],
          existing: 'update',
          goal: `declare the consumers of ${stream}${isRelaxed ? ', which leaves the restore unfinished' : ''}`,
        },
        ...(isRelaxed
          ? [{ kind: 'resolve' as const, stream, resolution: 'finish' as const, goal: 'then set its retention back' }]
          : []),
      ],
    },
  ];
}

/** Returns the text of a rejection. */
async function declare(
  api: JetStreamApi,
  upload: PlannedUpload,
  { name, config }: ConsumerSnapshot,
): Promise<string | undefined> {
  try {
    await api.createConsumer(upload.config.name, {
      ...withoutServerMetadata(config),
      ...(config.durable_name === undefined && { name }),
      ...adaptConsumer(config, upload.config, api.rules.version),
      ...replicateEphemeral(config, findUploadMethod(upload)?.ephemeralReplicas),
    });
    return undefined;
  } catch (thrown) {
    const error = toBackupError(thrown);
    if (isOutage(error)) throw error;
    return error.message;
  }
}

/** Gives an interest stream limits retention. Returns whether it did. */
async function keepMessages(
  api: JetStreamApi,
  stream: string,
  unassigned: readonly ConsumerSnapshot[],
): Promise<boolean> {
  const { config } = await api.streamInfo(stream);
  if (config.retention !== 'interest') return false;
  const retention = { field: 'retention', relaxed: 'limits', planned: 'interest' } as const;
  const marked = withRestoreMark(
    withoutServerMetadata(config),
    [retention],
    unassigned.map(({ name }) => name),
  );
  return !isBackupError(await orDenial(api.updateStream(marked)));
}
