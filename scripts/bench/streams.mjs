import { randomBytes } from 'node:crypto';
import { AckPolicy, headers, RetentionPolicy, StorageType } from 'nats';

/**
 * Size of the random pool that supplies the incompressible half of the message bodies. The other half compresses well.
 */
const randomPoolBytes = 64 * 1024 * 1024;
/** Number of bytes to publish before waiting for the server to catch up. */
const batchBytes = 8 * 1024 * 1024;
/** Number of messages in such a batch. Server 2.11 drops messages if 10,000 are waiting for a stream. */
const maxBatchMessages = 8192;
const maxConcurrentStreams = 16;
const bucketPrefix = 'KV_';

/**
 * Creates and fills the streams of a workload.
 * @param {import('nats').NatsConnection} nc
 * @param {import('./workloads.mjs').Workload} workload
 * @returns {Promise<number>} Total size of the streams in bytes, as the server reports it.
 */
export async function createStreams(nc, workload) {
  const jsm = await nc.jetstreamManager({ timeout: 60_000 });
  const { replicas = 1, consumers = 0, isBucket } = workload;
  const names = listNames(workload);
  await forEachConcurrently(names, async (name) => {
    const limit = consumers > 1 && { max_consumers: consumers };
    if (isBucket) await nc.jetstream().views.kv(name.slice(bucketPrefix.length), { replicas });
    else
      await jsm.streams.add({
        name,
        subjects: [`${name}.*`],
        storage: StorageType.File,
        retention: chooseRetention(workload, names.indexOf(name)),
        num_replicas: replicas,
        ...limit,
      });
    const tokens = Array.from({ length: consumers }, (_, index) => String(index));
    await forEachConcurrently(tokens, (token) =>
      jsm.consumers.add(name, {
        durable_name: `worker-${token}`,
        ack_policy: AckPolicy.Explicit,
        ...(consumers > 1 && !workload.areUnfiltered && { filter_subject: `${name}.${token}` }),
      }),
    );
  });
  return await appendMessages(nc, workload);
}

/**
 * Returns the retention of a stream. Other streams lie between the interest streams, as they do in a real account.
 * @param {import('./workloads.mjs').Workload} workload
 * @param {number} index
 */
function chooseRetention({ streams, queues = 0, interestStreams = 0 }, index) {
  const earlierInterest = Math.ceil((index * interestStreams) / streams);
  if (Math.ceil(((index + 1) * interestStreams) / streams) > earlierInterest) return RetentionPolicy.Interest;
  return index - earlierInterest < queues ? RetentionPolicy.Workqueue : RetentionPolicy.Limits;
}

/**
 * Adds `messages` messages to each stream of a workload.
 * @param {import('nats').NatsConnection} nc
 * @param {import('./workloads.mjs').Workload} workload
 * @returns {Promise<number>} Total size of the streams in bytes, as the server reports it.
 */
export async function appendMessages(nc, workload) {
  const { messages, messageSize } = workload;
  const jsm = await nc.jetstreamManager({ timeout: 60_000 });
  const random = randomBytes(Math.min(randomPoolBytes, messages * messageSize + messageSize));
  const text = Buffer.alloc(messageSize, 'one order of many, ');
  const messagesPerBatch = Math.max(1, Math.min(maxBatchMessages, Math.floor(batchBytes / messageSize)));
  let bytes = 0;
  await forEachConcurrently(listNames(workload), async (name) => {
    const { seq: firstSeq } = await publishFirstMessage(nc, subjectOf(workload, name, 0), text);
    for (let messageIndex = 1; messageIndex < messages; messageIndex++) {
      const offset =
        random.length === messageSize ? 0 : (messageIndex * messageSize * 7) % (random.length - messageSize);
      nc.publish(
        subjectOf(workload, name, messageIndex),
        messageIndex % 2 === 0 ? random.subarray(offset, offset + messageSize) : text,
        workload.hasHeader ? { headers: createHeaders(messageIndex) } : undefined,
      );
      if (messageIndex % messagesPerBatch === messagesPerBatch - 1 || messageIndex === messages - 1)
        await waitForSequence(jsm, name, firstSeq + messageIndex);
    }
    const { state } = await jsm.streams.info(name);
    bytes += state.bytes;
  });
  return bytes;
}

/** @param {number} index Position of the message. */
function createHeaders(index) {
  const created = headers();
  created.set('Trace-Id', String(index));
  return created;
}

/**
 * @param {import('./workloads.mjs').Workload} workload
 * @param {string} stream
 * @param {number} index Position of the message.
 */
function subjectOf({ isBucket, consumers = 0 }, stream, index) {
  if (isBucket) return `$KV.${stream.slice(bucketPrefix.length)}.key-${index}`;
  return `${stream}.${index % (consumers > 1 ? consumers : 100)}`;
}

/** @param {import('./workloads.mjs').Workload} workload */
export function listNames({ streams, isBucket }) {
  const prefix = isBucket ? bucketPrefix : '';
  return Array.from({ length: streams }, (_, index) => `${prefix}BENCH-${String(index).padStart(4, '0')}`);
}

/**
 * Deletes every stream, so that the backup can be restored.
 * @param {import('nats').NatsConnection} nc
 */
export async function removeStreams(nc) {
  const jsm = await nc.jetstreamManager({ timeout: 60_000 });
  // A cluster can still list a stream that it has just deleted.
  const remove = (/** @type {string} */ name) =>
    jsm.streams
      .delete(name)
      .catch((error) => (error.api_error?.err_code === 10059 ? undefined : Promise.reject(error)));
  await forEachConcurrently(await jsm.streams.names().next(), remove);
  if ((await jsm.streams.names().next()).length > 0) await removeStreams(nc);
}

/**
 * Returns the message count of each stream.
 * @param {import('nats').NatsConnection} nc
 * @returns {Promise<string>} One line per stream, sorted.
 */
export async function countMessages(nc) {
  const jsm = await nc.jetstreamManager({ timeout: 60_000 });
  /** @type {string[]} */
  const lines = [];
  for await (const { config, state } of jsm.streams.list()) lines.push(`${config.name} ${state.messages}`);
  return lines.sort().join('\n');
}

/**
 * Runs `work` for each name with limited concurrency.
 * @param {string[]} names
 * @param {(name: string) => Promise<unknown>} work
 */
export async function forEachConcurrently(names, work) {
  const remainingNames = names.toReversed();
  const worker = async () => {
    for (let name = remainingNames.pop(); name !== undefined; name = remainingNames.pop()) await work(name);
  };
  await Promise.all(Array.from({ length: maxConcurrentStreams }, worker));
}

/**
 * Publishes the first message, and retries if there are no responders. In a cluster, the connected server learns of a
 * new stream's subscription slightly after the client does, and drops messages until then.
 * @param {import('nats').NatsConnection} nc
 * @param {string} subject
 * @param {Uint8Array} body
 */
async function publishFirstMessage(nc, subject, body) {
  for (;;) {
    try {
      return await nc.jetstream().publish(subject, body);
    } catch (error) {
      if (!(error instanceof Error) || !('code' in error) || error.code !== '503') throw error;
      await new Promise((resolve) => setTimeout(resolve, 5));
    }
  }
}

/**
 * Waits until the stream has reached a sequence. Polling is faster than waiting for an acknowledgment of each message.
 * @param {import('nats').JetStreamManager} jsm
 * @param {string} name
 * @param {number} seq
 */
async function waitForSequence(jsm, name, seq) {
  for (;;) {
    const { state } = await jsm.streams.info(name);
    if (state.last_seq >= seq) return;
    await new Promise((resolve) => setTimeout(resolve, 2));
  }
}
