import type { SeededRandom } from '../support/mutation/seededRandom';

const nanosPerSecond = 1_000_000_000;
const nanosPerHour = 3600 * 1_000_000_000;

/** Suffixes that follow the stream name in published subjects. */
export const subjectSuffixes = ['a', 'b', 'c', 'ü', '日本.語', 'deep.er.and.deeper'] as const;

/** Returns random stream limits. Each has a probability of 25%, so most streams have one or two. */
export function randomLimits(random: SeededRandom): object {
  return {
    ...random.maybeFields(0.25, () => ({ max_msgs: random.between(5, 80) })),
    ...random.maybeFields(0.25, () => ({ max_bytes: random.between(2_000, 200_000) })),
    ...random.maybeFields(0.25, () => ({
      max_age: random.pick([2 * nanosPerSecond, nanosPerHour, nanosPerHour]),
      duplicate_window: nanosPerSecond,
    })),
    ...random.maybeFields(0.25, () => ({ max_msgs_per_subject: random.between(1, 6) })),
  };
}

/** Returns a random stream configuration that nats-server 2.`minor` supports. */
export function randomStreamConfig(random: SeededRandom, name: string, minor: number): object {
  const maybeFieldsSince = (version: number, chance: number, fields: () => object) =>
    minor >= version ? random.maybeFields(chance, fields) : {};
  const storage = random.pick(['file', 'file', 'file', 'file', 'memory']);
  return {
    name,
    subjects: [`${name}.>`],
    storage,
    retention: random.pick(['limits', 'limits', 'limits', 'interest', 'workqueue']),
    discard: random.pick(['old', 'old', 'new']),
    allow_rollup_hdrs: true,
    ...randomLimits(random),
    ...random.maybeFields(0.5, () => ({ allow_direct: true })),
    ...maybeFieldsSince(10, 0.3, () => ({ compression: 's2' })),
    ...maybeFieldsSince(10, 0.2, () => ({ first_seq: random.pick([1, 17, 1_000_000, 2 ** 40]) })),
    ...maybeFieldsSince(10, 0.15, () => ({ subject_transform: { src: `${name}.a`, dest: `${name}.moved.a` } })),
    ...maybeFieldsSince(10, 0.15, () => ({ metadata: { owner: 'model' } })),
    ...maybeFieldsSince(11, 0.4, () => ({ allow_msg_ttl: true })),
    ...maybeFieldsSince(11, 0.15, () => ({ allow_msg_ttl: true, subject_delete_marker_ttl: nanosPerHour })),
    ...maybeFieldsSince(12, storage === 'file' ? 0.15 : 0, () => ({ persist_mode: 'async' })),
    ...maybeFieldsSince(14, 0.15, () => ({ allow_batched: true })),
  };
}

/** Returns a random consumer configuration. The server rejects it if it is incompatible with the stream. */
export function randomConsumerConfig(random: SeededRandom, stream: string, name: string, minor: number): object {
  const filters = subjectSuffixes.map((suffix) => `${stream}.${suffix}`);
  const ephemeral = random.chance(0.2);
  return {
    ...(ephemeral ? { name, inactive_threshold: nanosPerHour } : { durable_name: name }),
    ack_policy: random.pick(['explicit', 'explicit', 'explicit', 'all', 'none']),
    deliver_policy: random.pick(['all', 'all', 'all', 'last', 'new', 'last_per_subject', 'by_start_sequence']),
    ...random.maybeFields(0.3, () => ({ filter_subject: random.pickFrom(filters) })),
    ...random.maybeFields(0.25, () => ({ max_ack_pending: random.between(1, 20) })),
    ...random.maybeFields(0.25, () => ({ max_deliver: random.between(1, 4) })),
    ...random.maybeFields(0.15, () => ({ mem_storage: true })),
    ...random.maybeFields(0.15, () => ({ headers_only: true })),
    ...random.maybeFields(0.1, () => ({ deliver_subject: `to.${stream}.${name}` })),
    ...(minor >= 10
      ? random.maybeFields(0.1, () => ({ filter_subject: '', filter_subjects: filters.slice(1, 3) }))
      : {}),
  };
}
