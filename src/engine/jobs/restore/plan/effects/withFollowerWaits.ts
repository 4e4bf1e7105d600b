import { mirrorAndSourcesOf } from '../../../../config/names/origins';
import { isUsersFollowerConsumer } from '../../../../config/names/serverOwned';
import type { ConsumerSnapshot, StreamInfo } from '../../../../model';
import type { JetStreamApi } from '../../../../nats/api/jetstreamApi';
import { numberOf, objectOf } from '../../../../nats/api/replies';
import { listDurableConsumers, type PlannedStream } from '../restorePlan';
import { getsNewIdentity } from './planFollowers';

/**
 * Adds the waits around the upload of a stream that is copied through a user's consumer.
 *
 * @param continuing The followers in the account, if the stream exists and its successor reuses none of its sequences.
 */
export function withFollowerWaits(
  api: JetStreamApi,
  planned: PlannedStream,
  continuing: readonly StreamInfo[],
): PlannedStream {
  const { name, upload, warnings } = planned;
  if (upload === undefined) return planned;
  const consumers = listDurableConsumers(upload).filter(({ config }) => isUsersFollowerConsumer(config));
  if (consumers.length === 0) return planned;
  const heartbeat = Math.ceil(Math.max(1, ...consumers.map(({ config }) => numberOf(config['idle_heartbeat']) / 1e9)));
  // Only the followers on a standalone server are known to have its version.
  const canStaySubscribed =
    api.rules.followerDetectsRewoundConsumer &&
    api.isHandledLocally &&
    !api.clustered &&
    consumers.every((consumer) => continuing.some((follower) => usesConsumer(follower, name, consumer)));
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

function usesConsumer({ config }: StreamInfo, origin: string, { name }: ConsumerSnapshot): boolean {
  return mirrorAndSourcesOf(config).some(
    (link) => link['name'] === origin && objectOf(link['consumer'])['name'] === name,
  );
}
