import type { StreamConfig, StreamInfo } from '../../../../model';
import type { JetStreamApi } from '../../../../nats/api/jetstreamApi';
import { objectOf } from '../../../../nats/api/replies';
import { canUpdateStream } from '../../../safety/intakeWarnings';
import type { PlannedStream, PlannedUpload } from '../restorePlan';
import { findSourcesReadingOrigin, hasCreationTime } from './restoredReaders';
import { findSourcingConsumers } from './sourcingConsumers';

/** Decides what a restore does for the existing mirrors and sourcing streams of a stream. */
export async function planFollowers(
  api: JetStreamApi,
  origin: PlannedUpload,
  followers: readonly StreamInfo[],
): Promise<Pick<PlannedStream, 'resumedFollowers' | 'deniedFollowers' | 'awaitedFollowers'>> {
  const configs = followers.map(({ config }) => config).filter(({ sealed }) => sealed !== true);
  const resumed: string[] = [];
  const denied: string[] = [];
  if (getsNewIdentity(api, origin.summary))
    for (const config of configs.filter((each) => acceptsStart(each, origin)))
      ((await canUpdateStream(api, config)) ? resumed : denied).push(config.name);
  const awaited = configs.filter((config) => isUnprotected(config, origin)).map(({ name }) => name);
  return {
    ...(resumed.length > 0 && { resumedFollowers: resumed }),
    ...(denied.length > 0 && { deniedFollowers: denied }),
    ...(awaited.length > 0 && { awaitedFollowers: awaited }),
  };
}

/**
 * Returns whether sourcing streams treat the origin as a different stream after its restore. Only a standalone server keeps the
 * creation time of a V1 archive.
 */
export function getsNewIdentity(
  { rules, clustered }: Pick<JetStreamApi, 'rules' | 'clustered'>,
  summary: PlannedUpload['summary'],
): boolean {
  return rules.identifiesSourcesByCreationTime && (clustered || !hasCreationTime(summary));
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

/** Returns whether a stream sources from an origin, and can be given a start in it. */
export function acceptsStart(follower: StreamConfig, origin: PlannedUpload): boolean {
  if (follower.sealed === true) return false;
  const sources = findSourcesReadingOrigin(follower, origin);
  // A source with the user's own consumer accepts no start.
  return sources.length > 0 && sources.every((source) => source['consumer'] === undefined);
}

/** Returns whether a queue has no durable consumer for a follower, as on every server before 2.14. */
function isUnprotected(follower: StreamConfig, origin: PlannedUpload): boolean {
  if ((origin.config.retention ?? 'limits') === 'limits') return false;
  const links = follower.mirror ? [objectOf(follower.mirror)] : findSourcesReadingOrigin(follower, origin);
  const consumers = findSourcingConsumers(origin).filter(({ reader }) => reader.stream === follower.name);
  return links.filter((link) => link['consumer'] === undefined).length > consumers.length;
}
