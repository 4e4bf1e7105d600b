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

/** The values that only an interest follower gets, because they decide its protection and nothing else. */
const followerVariants = [
  { consumers: 'a durable and an ephemeral', limit: 'a size limit' },
  { consumers: 'a filtered', limit: 'a generous limit' },
  { consumers: 'a filtered', limit: 'a tight limit' },
  { consumers: 'a hundred', limit: 'a generous limit' },
] as const;

type Shape = Combination<typeof dimensions>;
type FollowerVariant = (typeof followerVariants)[number];

export interface StreamShape extends Omit<Shape, keyof FollowerVariant> {
  name: string;
  consumers: (Shape | FollowerVariant)['consumers'];
  limit: (Shape | FollowerVariant)['limit'];
}

export interface ShapeOptions {
  hasMemoryStreams: boolean;
  hasMemoryConsumers: boolean;
  /** Whether every stream must have a size limit of `maxBytes`. */
  needsSizeLimit: boolean;
  /** Whether one more stream gets a hundred consumers. */
  hasHundredConsumers: boolean;
  isStandalone: boolean;
}

/** The stream that all mirrors and sourcing streams copy, each with a filter of its own. */
export const originName = 'ORIGIN';
export const maxBytes = 1024 * 1024;
/** The `max_msgs` of a tight limit, which has room for all messages that a consumer needs. */
export const tightMaxMessages = 30;

const limitConfigs: Record<StreamShape['limit'], Partial<StreamConfig>> = {
  'no size limit': {},
  'a size limit': { max_bytes: maxBytes, max_msgs: 2000 },
  'a generous limit': { max_bytes: 32 * maxBytes },
  'a tight limit': { max_bytes: maxBytes, max_msgs: tightMaxMessages },
};

/** Returns the streams of one account. */
export function chooseShapes(random: SeededRandom, options: ShapeOptions): StreamShape[] {
  const isPossible = ({ storage, consumers, limit }: Omit<StreamShape, 'name'>) =>
    (options.hasMemoryConsumers || consumers !== 'a memory') &&
    (options.hasMemoryStreams || storage === StorageType.File) &&
    (!options.needsSizeLimit || limitConfigs[limit].max_bytes === maxBytes);
  const few = coverPairs(dimensions, random, (shape) => isPossible(shape) && shape.consumers !== 'a hundred');
  // Interest streams race with their consumers, so each is also there with the other backlog.
  const racing = few
    .filter(({ retention }) => retention === RetentionPolicy.Interest)
    .map((shape) => ({ ...shape, backlog: shape.backlog === 'a backlog' ? 'no backlog' : 'a backlog' }) as const);
  const many = options.hasHundredConsumers
    ? [{ ...random.pick([...few, ...racing]), consumers: 'a hundred' } as const]
    : [];
  const followers = followerVariants
    .filter(({ consumers }) => options.isStandalone || consumers !== 'a hundred')
    .map((variant) => ({
      ...variant,
      retention: RetentionPolicy.Interest as const,
      role: random.pick(['mirror', 'sourcing stream'] as const),
      backlog: 'a backlog' as const,
      storage: StorageType.File as const,
    }))
    .filter(isPossible);
  return [...few, ...racing, ...many, ...followers].map((shape, index) => ({ ...shape, name: `S${10 + index}` }));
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
  return { name, retention, storage, num_replicas: replicas, ...inputs[role], ...limitConfigs[limit] };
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
    case 'a durable and an ephemeral':
      return [durable('durable')];
    case 'a filtered':
      return [withFilter(durable('durable'), 0)];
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
