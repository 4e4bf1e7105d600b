import { randomBytes } from 'node:crypto';
import { AckPolicy, RetentionPolicy, StorageType, type JetStreamManager, type NatsConnection } from 'nats';
import { inParallel } from '../../src/engine/util/async/inParallel';
import { waitTimeoutMs } from '../support/waitTimeout';
import { withClient } from '../support/streams/sampleStreams';
import type { PlannedStream } from './scenario';

/** Number of messages that each stream's consumer fetches. It acknowledges all but every third. */
const messagesToFetch = 10;

/** The consumer of every stream that is not a bucket. The aftermath check waits for its redeliveries. */
export const workerConfig = { durable_name: 'WORKER', ack_policy: AckPolicy.Explicit, ack_wait: 5e9 };

/** Creates and fills the streams of a scenario with an independent client. */
export async function fillStreams(url: string, streams: readonly PlannedStream[]): Promise<void> {
  await withClient(url, async (nc, jsm) => {
    for (const stream of streams) await fillStream(nc, jsm, stream);
  });
}

/** Publishes messages to plain streams, so that they are ahead of their backup. */
export async function publishMoreMessages(url: string, streams: readonly PlannedStream[]): Promise<void> {
  await withClient(url, async (nc) => {
    for (const { name } of streams) {
      await inParallel([...Array(20).keys()], 8, (index) =>
        nc.jetstream().publish(`${name}.new`, createPayload('new', index, 100)),
      );
    }
  });
}

/** Changes the streams after a base backup. Rewrites some keys of a bucket, and doubles the size of other streams. */
export async function growStreams(url: string, streams: readonly PlannedStream[]): Promise<void> {
  await withClient(url, async (nc, jsm) => {
    for (const { name, kind, messages, messageSize } of streams) {
      const isBucket = kind === 'bucket' || kind === 'busy bucket';
      const subjectOf = (index: number) => (isBucket ? `$KV.${name}.key-${index}` : `${name}.${index % 7}`);
      await inParallel([...Array(isBucket ? 10 : messages).keys()], 64, (index) =>
        nc.jetstream().publish(subjectOf(index), createPayload('grown', index, messageSize)),
      );
      if (kind === 'plain' && messages > 2 * messagesToFetch) await jsm.streams.deleteMessage(name, messages - 2);
    }
  });
}

/** Returns the name of a stream on the server. A bucket's stream has the `KV_` prefix. */
export function streamNameOnServer({ kind, name }: PlannedStream): string {
  return kind === 'bucket' || kind === 'busy bucket' ? `KV_${name}` : name;
}

/** Returns the start of each payload that the stream's consumer acknowledges. */
export function listFinishedLabels({ messages }: PlannedStream): string[] {
  if (messages < messagesToFetch) return [];
  return [...Array(messagesToFetch).keys()].filter((index) => index % 3 !== 2).map((index) => labelOf('first', index));
}

/** Returns random bytes behind a label, which makes even a short payload unique and identifies it in a finding. */
function createPayload(batch: string, index: number, size: number): Buffer {
  const label = Buffer.from(labelOf(batch, index));
  return Buffer.concat([label, randomBytes(Math.max(0, size - label.length))]);
}

function labelOf(batch: string, index: number): string {
  return `${batch} ${index + 1}`.padEnd(20);
}

async function fillStream(nc: NatsConnection, jsm: JetStreamManager, stream: PlannedStream): Promise<void> {
  const { name, kind, messages, messageSize, replicas } = stream;
  const js = nc.jetstream();
  const messageIndexes = Array.from({ length: messages }, (_, index) => index);
  if (kind === 'bucket' || kind === 'busy bucket') {
    const [history, keys] = kind === 'bucket' ? [3, 20] : [1, messages];
    const bucket = await js.views.kv(name, { history, replicas });
    await inParallel(messageIndexes, 32, (index) => bucket.put(`key-${index % keys}`, randomBytes(messageSize)));
    return;
  }
  await jsm.streams.add({
    name,
    subjects: [`${name}.*`],
    storage: StorageType.File,
    num_replicas: replicas,
    max_bytes: stream.maxBytes ?? -1,
    retention: kind === 'queue' ? RetentionPolicy.Workqueue : RetentionPolicy.Limits,
  });
  await inParallel(messageIndexes, 64, (index) =>
    js.publish(`${name}.${index % 7}`, createPayload('first', index, messageSize)),
  );
  await jsm.consumers.add(name, { ...workerConfig });
  if (messages < messagesToFetch) return;
  const consumer = await js.consumers.get(name, 'WORKER');
  const labels = listFinishedLabels(stream);
  for await (const message of await consumer.fetch({ max_messages: messagesToFetch, expires: waitTimeoutMs })) {
    if (labels.some((label) => message.string().startsWith(label))) await message.ackAck();
  }
  if (kind === 'plain') await jsm.streams.deleteMessage(name, messages - 1);
}
