import type { StreamInfo } from '../../../../model';
import type { JetStreamApi } from '../../../../nats/api/jetstreamApi';
import { objectOf, textOf } from '../../../../nats/api/replies';
import { tryReadResumePosition } from '../../../server/readResumePosition';
import type { RestoreRequest } from '../restorePlan';

/**
 * Adds the positions of the streams that source a lost origin through a user's consumer to the backups of its mirrors. Such a
 * stream continues at the restored position of that consumer, so it would copy the mirror's messages a second time.
 */
export async function withFollowerPositions(
  api: JetStreamApi,
  request: RestoreRequest,
  listed: readonly StreamInfo[],
): Promise<RestoreRequest> {
  // The stream is paused, and its first plan has read the positions.
  if (request.mirrors === undefined || request.liveBackup !== undefined) return request;
  const mirrors = new Map(request.mirrors);
  for (const follower of listed)
    for (const source of follower.config.sources ?? []) {
      const name = textOf(source['name']);
      const consumer = textOf(objectOf(source['consumer'])['name']);
      const mirror = mirrors.get(name);
      if (mirror === undefined || consumer === '' || source['external'] !== undefined) continue;
      const origin = listed.find(({ config }) => config.name === name);
      // After a delivery, the position belongs to the existing stream.
      if (origin?.state.lastSeq && (await mayHaveDelivered(api, name, consumer))) continue;
      const position = await tryReadResumePosition(api, follower, source, origin ?? { config: { name } });
      if (position === undefined) continue;
      const followerPositions = new Map(mirror.archive.followerPositions).set(consumer, position);
      mirrors.set(name, { ...mirror, archive: { ...mirror.archive, followerPositions } });
    }
  return { ...request, mirrors };
}

function mayHaveDelivered(api: JetStreamApi, stream: string, consumer: string): Promise<boolean> {
  return api.findConsumer(stream, consumer).then(
    (found) => found !== undefined && found.position.delivered.consumer > 0n,
    () => true,
  );
}
