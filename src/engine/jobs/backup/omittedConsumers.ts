import type {
  ArchiveSummary,
  ConsumerListing,
  ConsumerPosition,
  ConsumerSnapshot,
  SequencePair,
  StreamInfo,
} from '../../model';
import type { ListedStream } from './backupManifest';

/** Consumers that the stream has and its archive lacks. */
export interface OmittedConsumers {
  /** Those that answered before or after the snapshot. They are saved in the manifest. */
  missingConsumers: ConsumerSnapshot[];
  /** Those that never answered, so that the backup lacks them. */
  offlineConsumers: string[];
}

/**
 * Finds the consumers that a snapshot left out, apart from those that have been deleted since.
 *
 * @param live the stream after the snapshot, if the server answered
 * @param list returns undefined if the server does not answer
 */
export async function findOmittedConsumers(
  { consumers: before = [], offlineConsumers: offlineBefore = [] }: ListedStream,
  summary: ArchiveSummary,
  live: StreamInfo | undefined,
  list: () => Promise<ConsumerListing | undefined>,
): Promise<OmittedConsumers> {
  const saved = new Set(summary.consumers.map(({ name }) => name));
  const known = new Set(before.map(({ name }) => name));
  const mayLackAny =
    [...known, ...offlineBefore].some((name) => !saved.has(name)) || (live?.state.consumerCount ?? 0) > saved.size;
  if (!mayLackAny) return { missingConsumers: [], offlineConsumers: [] };

  // Without an answer, saving a consumer that was deleted is better than losing one.
  const after = (await list()) ?? { consumers: before, missing: offlineBefore };
  const offline = new Set(after.missing);
  const missingConsumers = [...after.consumers, ...before.filter(({ name }) => offline.has(name))]
    .filter(({ name, config }) => !saved.has(name) && (known.has(name) || config.durable_name !== undefined))
    .map(({ name, config, position }) => ({ name, config, position: limitTo(summary.lastSeq, position) }));
  return { missingConsumers, offlineConsumers: after.missing.filter((name) => !saved.has(name) && !known.has(name)) };
}

/** A position that was read after the snapshot may lie beyond it, and the consumer would skip new messages after a restore. */
function limitTo(lastSeq: bigint, position: ConsumerPosition): ConsumerPosition {
  const limit = (pair: SequencePair): SequencePair => ({
    ...pair,
    stream: pair.stream < lastSeq ? pair.stream : lastSeq,
  });
  return { ...position, delivered: limit(position.delivered), ackFloor: limit(position.ackFloor) };
}
