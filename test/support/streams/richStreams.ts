import assert from 'node:assert/strict';
import type { NatsConnection } from 'nats';

const nanosPerSecond = 1_000_000_000;

interface ApiReply {
  error?: { code: number; err_code: number; description: string };
}

/** Sends a raw JetStream API request and returns the parsed reply. */
export async function sendRawApiRequest(nc: NatsConnection, subject: string, request: object): Promise<ApiReply> {
  const reply = await nc.request(`$JS.API.${subject}`, JSON.stringify(request), { timeout: 20_000 });
  return reply.json();
}

/** Creates streams, and consumers on ORDERS, that use nearly every field that nats-server 2.`minor` supports. */
export async function createRichStreams(nc: NatsConnection, minor: number): Promise<void> {
  const fieldsSince = (since: number, fields: object) => (minor >= since ? fields : {});
  const streams: ({ name: string } & Record<string, unknown>)[] = [
    {
      name: 'RICH',
      description: 'with all that it can have',
      subjects: ['rich.>', 'richer'],
      max_consumers: 20,
      max_msgs: 9007199254740000,
      max_bytes: 1 << 30,
      max_age: 86_400 * nanosPerSecond,
      max_msgs_per_subject: 100,
      max_msg_size: 65_536,
      discard: 'new',
      discard_new_per_subject: true,
      no_ack: true,
      duplicate_window: 60 * nanosPerSecond,
      republish: { src: 'rich.>', dest: 'again.>', headers_only: true },
      allow_direct: true,
      deny_delete: true,
      ...fieldsSince(10, {
        compression: 's2',
        first_seq: 1000,
        subject_transform: { src: 'rich.>', dest: 'rich.>' },
        consumer_limits: { inactive_threshold: 3600 * nanosPerSecond, max_ack_pending: 500 },
        metadata: { owner: 'tests' },
      }),
      ...fieldsSince(11, { allow_msg_ttl: true, subject_delete_marker_ttl: 60 * nanosPerSecond }),
      ...fieldsSince(14, { allow_batched: true }),
    },
    { name: 'QUEUE', subjects: ['queue.>'], retention: 'workqueue', storage: 'memory' },
    { name: 'PLAIN', subjects: ['plain'], retention: 'interest', ...fieldsSince(12, { persist_mode: 'async' }) },
    {
      name: 'SOURCED',
      sources: [
        { name: 'ORDERS', opt_start_seq: 3, filter_subject: 'orders.new.1' },
        {
          name: 'FAR',
          opt_start_time: '2026-01-01T00:00:00Z',
          external: { api: '$JS.far.API', deliver: 'far.deliver' },
          ...fieldsSince(10, { subject_transforms: [{ src: 'far.>', dest: 'near.>' }] }),
        },
      ],
      ...fieldsSince(12, { allow_atomic: true }),
    },
    { name: 'MIRROR', mirror: { name: 'EVENTS' }, mirror_direct: true },
    { name: 'SEALED', subjects: ['sealed'] },
    ...(minor >= 12 ? [{ name: 'LATER', subjects: ['later.>'], allow_msg_schedules: true }] : []),
    ...(minor >= 12 ? [{ name: 'COUNTS', subjects: ['counts.>'], allow_msg_counter: true, allow_direct: true }] : []),
  ];
  for (const stream of streams) await requestOrFail(nc, `STREAM.CREATE.${stream.name}`, stream);
  await requestOrFail(nc, 'STREAM.UPDATE.SEALED', { name: 'SEALED', subjects: ['sealed'], sealed: true });
  const consumers: ({ durable_name: string } & Record<string, unknown>)[] = [
    {
      durable_name: 'PULL',
      description: 'pulls',
      deliver_policy: 'by_start_sequence',
      opt_start_seq: 12_345,
      ack_policy: 'explicit',
      max_deliver: 5,
      backoff: [nanosPerSecond, 5 * nanosPerSecond, 30 * nanosPerSecond],
      filter_subject: 'orders.>',
      sample_freq: '30%',
      max_waiting: 100,
      max_ack_pending: 50,
      headers_only: true,
      max_batch: 10,
      max_expires: 60 * nanosPerSecond,
      max_bytes: 1 << 20,
      inactive_threshold: 86_400 * nanosPerSecond,
      num_replicas: 1,
      mem_storage: true,
      ...fieldsSince(10, { metadata: { owner: 'tests' } }),
      ...fieldsSince(11, {
        priority_groups: ['jobs'],
        priority_policy: 'pinned_client',
        priority_timeout: 60 * nanosPerSecond,
      }),
    },
    {
      durable_name: 'PUSH',
      deliver_policy: 'by_start_time',
      opt_start_time: '2026-01-01T12:00:00.123456789+01:00',
      ack_policy: 'all',
      ack_wait: 10 * nanosPerSecond,
      replay_policy: 'original',
      rate_limit_bps: 1_000_000,
      flow_control: true,
      idle_heartbeat: 5 * nanosPerSecond,
      deliver_subject: 'pushed.here',
      deliver_group: 'workers',
      ...fieldsSince(10, { filter_subjects: ['orders.new.1', 'orders.new.2'] }),
      ...fieldsSince(11, { pause_until: '2030-01-01T00:00:00Z' }),
    },
    ...(minor >= 14
      ? [
          {
            durable_name: 'FEED',
            ack_policy: 'flow_control',
            deliver_subject: 'fed.here',
            flow_control: true,
            idle_heartbeat: nanosPerSecond,
            max_ack_pending: 100,
            sourcing: true,
          },
        ]
      : []),
  ];
  for (const config of consumers) {
    await requestOrFail(nc, `CONSUMER.DURABLE.CREATE.ORDERS.${config.durable_name}`, { stream_name: 'ORDERS', config });
  }
}

async function requestOrFail(nc: NatsConnection, subject: string, request: object): Promise<void> {
  const { error } = await sendRawApiRequest(nc, subject, request);
  assert.equal(error, undefined, `${subject}: ${JSON.stringify(error)}`);
}
