import { isUsersFollowerConsumer } from '../../../../config/names/serverOwned';
import type { StreamConfig, StreamInfo } from '../../../../model';
import type { JetStreamApi } from '../../../../nats/api/jetstreamApi';
import { objectOf } from '../../../../nats/api/replies';
import { canUpdateStream } from '../../../safety/intakeWarnings';
import { listDurableConsumers, type PlannedStream, type PlannedUpload } from '../restorePlan';
import { findSourcesReadingOrigin } from './restoredReaders';
import { findSourcingConsumers } from './sourcingConsumers';

/** The waits around the upload of a stream that is copied through a user's consumer. */
export const followerWaitSeconds = {
  /**
   * Before 2.15.3, a source that is still subscribed discards every message whose delivery number it has seen. It checks every
   * 10 seconds whether its origin has been silent for 10 seconds, and then unsubscribes.
   */
  disconnect: 22,
  /**
   * On 2.15.2, a follower can skip the messages that are waiting when it reconnects. Its last request expires after 5 seconds,
   * and it sends another at the consumer's next heartbeat.
   */
  reconnect: 8,
} as const;

/**
 * Decides what a restore does for the existing mirrors and sourcing streams of a stream.
 *
 * @param mayUpdate Whether the restore may update them. A plain restore of a missing stream changes no other stream.
 */
export async function planFollowers(
  api: JetStreamApi,
  origin: PlannedUpload,
  followers: readonly StreamInfo[],
  mayUpdate: boolean,
): Promise<Pick<PlannedStream, 'resumedFollowers' | 'awaitedFollowers'>> {
  const configs = followers.map(({ config }) => config).filter(({ sealed }) => sealed !== true);
  const resumed: string[] = [];
  if (mayUpdate && getsNewIdentity(api, origin.summary))
    for (const config of configs) if (await canResume(api, config, origin)) resumed.push(config.name);
  const awaited = configs.filter((config) => isUnprotected(config, origin)).map(({ name }) => name);
  return {
    ...(resumed.length > 0 && { resumedFollowers: resumed }),
    ...(awaited.length > 0 && { awaitedFollowers: awaited }),
  };
}

/** Adds the waits to a stream whose upload has a consumer that needs them. */
export function withFollowerWaits(api: JetStreamApi, planned: PlannedStream): PlannedStream {
  const { name, upload, warnings } = planned;
  if (upload === undefined || !listDurableConsumers(upload).some(({ config }) => isUsersFollowerConsumer(config)))
    return planned;
  const seconds = followerWaitSeconds.disconnect + followerWaitSeconds.reconnect;
  const text = `Publishers of ${name} must wait ${seconds} more seconds, so that the streams that copy it reconnect to their consumers.`;
  const repeats = getsNewIdentity(api, upload.summary)
    ? " A sourcing stream then copies any messages after its consumer's ack floor a second time."
    : '';
  return { ...planned, reconnectsFollowers: true, warnings: [...warnings, text + repeats] };
}

/**
 * Returns whether sourcing streams treat the origin as a different stream after its restore. Only a standalone server keeps the
 * creation time of a V1 archive.
 */
export function getsNewIdentity(
  { rules, clustered }: Pick<JetStreamApi, 'rules' | 'clustered'>,
  { format }: PlannedUpload['summary'],
): boolean {
  return rules.identifiesSourcesByCreationTime && (clustered || format === 'v2');
}

/** Adds `needsOneIdentity` to an upload that needs it. For a queue, the meta leader checks the identity instead of a replica. */
export function withIdentityNeed(
  { rules }: JetStreamApi,
  origin: PlannedUpload,
  streams: readonly Pick<StreamInfo, 'config'>[],
): PlannedUpload {
  const { num_replicas: replicas = 1, retention = 'limits' } = origin.config;
  if (!rules.identifiesSourcesByCreationTime || replicas <= 1 || retention !== 'limits') return origin;
  const isSourced = streams.some(({ config }) => findSourcesReadingOrigin(config, origin).length > 0);
  return isSourced ? { ...origin, needsOneIdentity: true } : origin;
}

async function canResume(api: JetStreamApi, follower: StreamConfig, origin: PlannedUpload): Promise<boolean> {
  const sources = findSourcesReadingOrigin(follower, origin);
  // A source with the user's own consumer accepts no start.
  if (sources.length === 0 || sources.some((source) => source['consumer'] !== undefined)) return false;
  return await canUpdateStream(api, follower);
}

/** Returns whether a queue has no durable consumer for a follower, as on every server before 2.14. */
function isUnprotected(follower: StreamConfig, origin: PlannedUpload): boolean {
  if ((origin.config.retention ?? 'limits') === 'limits') return false;
  const links = follower.mirror ? [objectOf(follower.mirror)] : findSourcesReadingOrigin(follower, origin);
  const consumers = findSourcingConsumers(origin).filter(({ reader }) => reader.stream === follower.name);
  return links.filter((link) => link['consumer'] === undefined).length > consumers.length;
}
