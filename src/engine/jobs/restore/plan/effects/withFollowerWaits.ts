import { isUsersFollowerConsumer } from '../../../../config/names/serverOwned';
import type { StreamInfo } from '../../../../model';
import type { JetStreamApi } from '../../../../nats/api/jetstreamApi';
import { numberOf, objectOf, textOf } from '../../../../nats/api/replies';
import { readResumePosition } from '../../../server/readResumePosition';
import { listDurableConsumers, type PlannedStream, type PlannedUpload } from '../restorePlan';
import { getsNewIdentity } from './planFollowers';
import { findSourcesReadingOrigin } from './restoredReaders';

/**
 * Adds the waits around the upload of a stream that is copied through a user's consumer.
 *
 * @param continuing The followers in the account, if the stream exists and its successor continues its sequences.
 */
export async function withFollowerWaits(
  api: JetStreamApi,
  planned: PlannedStream,
  continuing: readonly StreamInfo[],
): Promise<PlannedStream> {
  const { name, upload, warnings } = planned;
  if (upload === undefined) return planned;
  const consumers = listDurableConsumers(upload).filter(({ config }) => isUsersFollowerConsumer(config));
  if (consumers.length === 0) return planned;
  const heartbeat = Math.ceil(Math.max(1, ...consumers.map(({ config }) => numberOf(config['idle_heartbeat']) / 1e9)));
  const resetting = await listSelfResettingConsumers(api, upload, continuing);
  const canStaySubscribed = consumers.every((consumer) => resetting.includes(consumer.name));
  const followerWaitSeconds = {
    // A follower that is still subscribed discards every message whose sequence it has seen. It checks every 10 seconds whether
    // its origin has been silent for 10 seconds and three heartbeats, and then unsubscribes.
    disconnect: canStaySubscribed ? 0 : 12 + Math.max(10, 3 * heartbeat),
    // On 2.15.2, a follower can skip the messages that are waiting when it reconnects. Its last request expires after 5 seconds,
    // and it sends another at the consumer's next heartbeat.
    reconnect: 7 + heartbeat,
  };
  const seconds = followerWaitSeconds.disconnect + followerWaitSeconds.reconnect;
  const text = `Publishers of ${name} must wait ${seconds} more seconds, so that the streams that copy it reconnect to their consumers.`;
  const repeats = getsNewIdentity(api, upload.summary)
    ? " A sourcing stream then copies any messages after its consumer's ack floor a second time."
    : '';
  return { ...planned, followerWaitSeconds, warnings: [...warnings, text + repeats] };
}

/** Returns the names of the consumers whose sourcing streams reset them at the first message after the existing stream's end. */
async function listSelfResettingConsumers(
  api: JetStreamApi,
  upload: PlannedUpload,
  followers: readonly StreamInfo[],
): Promise<string[]> {
  // Only the followers on a standalone server are known to have its version.
  if (!api.rules.followerDetectsRewoundConsumer || !api.isHandledLocally || api.clustered) return [];
  const names: string[] = [];
  for (const follower of followers)
    for (const source of findSourcesReadingOrigin(follower.config, upload)) {
      if (source['consumer'] === undefined) continue;
      const position = await readResumePosition(api, follower, source, upload);
      // A follower is ahead of an origin that was recreated. Read the origin last, because both may be advancing.
      const origin = await api.findStream(upload.config.name);
      if (position !== undefined && origin && position <= origin.state.lastSeq)
        names.push(textOf(objectOf(source['consumer'])['name']));
    }
  return names;
}
