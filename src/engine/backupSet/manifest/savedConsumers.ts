import { basename } from 'node:path';
import { firstUnacknowledgedSequence, isOnHold } from '../../config/fields/consumerSettings';
import { isUsersDurableConsumer } from '../../config/names/serverOwned';
import type { ConsumerSnapshot } from '../../model';
import { parseConfigurationFileName, unescapeName } from '../layout/names';
import { createStreamLookup, type Manifest, type ManifestStream } from './manifest';

/** The first unacknowledged sequence of each durable consumer, by name. Undefined if the manifest does not record it. */
export type SavedConsumers = ReadonlyMap<string, string | undefined>;

const indexes = new WeakMap<Manifest, ReadonlyMap<string, SavedConsumers>>();

/** Returns the manifest's field for the consumers of a restore point that ends at `lastSeq`. A consumer on hold has no position yet. */
export function buildConsumerPositionsField(
  consumers: readonly ConsumerSnapshot[],
  lastSeq: bigint,
): Pick<ManifestStream, 'consumerPositions'> {
  const durable = consumers.filter(({ config }) => isUsersDurableConsumer(config));
  const positions = durable
    .filter(({ config }) => !isOnHold(config))
    .map((consumer) => [consumer.name, String(firstUnacknowledgedSequence(consumer, lastSeq))] as const);
  return durable.length === 0 ? {} : { consumerPositions: Object.fromEntries(positions) };
}

/** Returns the durable consumers of a stream in a set, without reading its archive. */
export function listSavedConsumers(manifest: Manifest, stream: string): SavedConsumers {
  const index = indexes.get(manifest) ?? buildIndex(manifest);
  indexes.set(manifest, index);
  return index.get(stream) ?? new Map();
}

/** Without recorded positions, the configuration files show the names, except those that needed a hash. */
function buildIndex({ streams, files }: Manifest): Map<string, SavedConsumers> {
  const index = new Map<string, Map<string, string | undefined>>();
  for (const { name, consumerPositions } of streams)
    if (consumerPositions !== undefined) index.set(name, new Map(Object.entries(consumerPositions)));
  const recorded = new Set(index.keys());
  const streamOf = createStreamLookup({ streams });
  for (const { path } of recorded.size === streams.length ? [] : files) {
    const part = parseConfigurationFileName(basename(path))?.consumer;
    const stream = part === undefined ? undefined : streamOf(path);
    const consumer = stream === undefined || recorded.has(stream) ? undefined : unescapeName(part ?? '');
    if (stream === undefined || consumer === undefined) continue;
    index.set(stream, (index.get(stream) ?? new Map<string, undefined>()).set(consumer, undefined));
  }
  return index;
}
