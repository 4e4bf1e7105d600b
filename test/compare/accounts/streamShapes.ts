import { AckPolicy, RetentionPolicy, StorageType, type ConsumerConfig, type StreamConfig } from 'nats';
import type { SeededRandom } from '../../support/mutation/seededRandom';
import { coverPairs, type Combination } from '../coverPairs';

const dimensions = {
  retention: [RetentionPolicy.Limits, RetentionPolicy.Interest, RetentionPolicy.Workqueue],
  role: ['stream', 'mirror', 'sourcing stream'],
  consumers: ['a durable', 'a named', 'a durable and a named', 'an ephemeral', 'a memory', 'a hundred'],
  backlog: ['a backlog', 'no backlog'],
  storage: [StorageType.File, StorageType.Memory],
  limit: ['no size limit', 'a size limit'],
} as const;

export interface StreamShape extends Combination<typeof dimensions> {
  name: string;
}

export interface ShapeOptions {
  hasMemoryStreams: boolean;
  hasMemoryConsumers: boolean;
  /** Whether every stream must have a size limit. */
  needsSizeLimit: boolean;
  /** Whether one more stream gets a hundred consumers. */
  hasHundredConsumers: boolean;
}

/** The stream that all mirrors and sourcing streams copy, each with a filter of its own. */
export const originName = 'ORIGIN';
export const maxBytes = 1024 * 1024;

/** Returns the streams of one account. */
export function chooseShapes(random: SeededRandom, options: ShapeOptions): StreamShape[] {
  const isPossible = ({ storage, consumers, limit }: Combination<typeof dimensions>) =>
    (options.hasMemoryConsumers || consumers !== 'a memory') &&
    (options.hasMemoryStreams || storage === StorageType.File) &&
    (!options.needsSizeLimit || limit === 'a size limit');
  const few = coverPairs(dimensions, random, (shape) => isPossible(shape) && shape.consumers !== 'a hundred');
  // Interest streams race with their consumers, so each is also there with the other backlog.
  const racing = few
    .filter(({ retention }) => retention === RetentionPolicy.Interest)
    .map((shape) => ({ ...shape, backlog: shape.backlog === 'a backlog' ? 'no backlog' : 'a backlog' }) as const);
  const many = options.hasHundredConsumers
    ? [{ ...random.pick([...few, ...racing]), consumers: 'a hundred' } as const]
    : [];
  return [...few, ...racing, ...many].map((shape, index) => ({ ...shape, name: `S${10 + index}` }));
}

export function describeShape({ name, storage, retention, role, consumers, backlog, limit }: StreamShape): string {
  return `${name} (${storage} ${retention} ${role}, ${consumers} consumer, ${backlog}, ${limit})`;
}

/** Returns the subjects to which the application publishes the messages of a stream. */
export function listSubjects({ name, role, consumers }: StreamShape): string[] {
  const prefix = role === 'stream' ? name : `${originName}.${name}`;
  return Array.from({ length: consumers === 'a hundred' ? 100 : 2 }, (_, index) => `${prefix}.${index}`);
}

export function buildStreamConfig(shape: StreamShape, replicas: number): Partial<StreamConfig> {
  const { name, role, retention, storage, limit } = shape;
  const origin = { name: originName, filter_subject: `${originName}.${name}.*` };
  const inputs = {
    stream: { subjects: [`${name}.*`] },
    mirror: { mirror: origin },
    'sourcing stream': { sources: [origin] },
  };
  const limits = limit === 'a size limit' ? { max_bytes: maxBytes, max_msgs: 2000 } : {};
  return { name, retention, storage, num_replicas: replicas, ...inputs[role], ...limits };
}

export function buildOriginConfig(replicas: number): Partial<StreamConfig> {
  return { name: originName, subjects: [`${originName}.>`], num_replicas: replicas, max_bytes: maxBytes };
}

/** Returns the pull consumers of a stream, which are all except an ephemeral one. */
export function listConsumerConfigs(shape: StreamShape): (Partial<ConsumerConfig> & { name: string })[] {
  const subjects = listSubjects(shape);
  const durable = (name: string) => ({ name, durable_name: name, ack_policy: AckPolicy.Explicit });
  const named = { name: 'named', ack_policy: AckPolicy.Explicit, inactive_threshold: 3600e9 };
  const withFilter = <T extends object>(config: T, index: number) => ({ ...config, filter_subject: subjects[index]! });
  switch (shape.consumers) {
    case 'a durable':
      return [durable('durable')];
    case 'a named':
      return [named];
    case 'a durable and a named':
      // The consumers of a work queue must not overlap.
      return shape.retention === RetentionPolicy.Workqueue
        ? [durable('durable'), named].map(withFilter)
        : [durable('durable'), named];
    case 'an ephemeral':
      return [];
    case 'a memory':
      return [{ ...durable('memory'), mem_storage: true }];
    case 'a hundred':
      return subjects.map((_, index) => withFilter(durable(`durable${index}`), index));
  }
}

/** Returns whether a stream or its consumers do not survive the restart of all their servers. */
export function isVolatile({ storage, consumers }: StreamShape): boolean {
  return storage === StorageType.Memory || consumers === 'a memory';
}
