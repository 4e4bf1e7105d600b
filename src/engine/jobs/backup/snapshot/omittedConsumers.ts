import type {
  ArchiveSummary,
  ConsumerListing,
  ConsumerPosition,
  ConsumerSnapshot,
  SequencePair,
  StreamInfo,
} from '../../../model';
import type { ListedStream } from '../buildBackupManifest';

/** Consumers of a stream that are missing from its archive. */
export interface OmittedConsumers {
  /** Consumers that responded before or after the snapshot. They are saved in the manifest. */
  missingConsumers: ConsumerSnapshot[];
  /** Consumers that never responded and are therefore missing from the backup. */
  offlineConsumers: string[];
}

/**
 * Finds the consumers that a snapshot omitted, except those that have since been deleted.
 *
 * @param live The stream after the snapshot, if the server responded.
 * @param listConsumers Lists the consumers. Returns undefined if the server does not respond.
 */
export async function findOmittedConsumers(
  { consumers: before = [], offlineConsumers: offlineBefore = [] }: ListedStream,
  summary: ArchiveSummary,
  live: StreamInfo | undefined,
  listConsumers: () => Promise<ConsumerListing | undefined>,
): Promise<OmittedConsumers> {
  const saved = new Set(summary.consumers.map(({ name }) => name));
  const known = new Set(before.map(({ name }) => name));
  const mayLackConsumers =
    [...known, ...offlineBefore].some((name) => !saved.has(name)) || (live?.state.consumerCount ?? 0) > saved.size;
  if (!mayLackConsumers) return { missingConsumers: [], offlineConsumers: [] };

  // Without a response, use the earlier listing. Saving a deleted consumer is better than losing an existing one.
  const after = (await listConsumers()) ?? { consumers: before, missing: offlineBefore };
  const offline = new Set(after.missing);
  const missingConsumers = [...after.consumers, ...before.filter(({ name }) => offline.has(name))]
    .filter(({ name, config }) => !saved.has(name) && (known.has(name) || config.durable_name !== undefined))
    .map(({ name, config, position }) => ({ name, config, position: clampPosition(summary.lastSeq, position) }));
  return { missingConsumers, offlineConsumers: after.missing.filter((name) => !saved.has(name) && !known.has(name)) };
}

/**
 * Clamps a position to the archive's last sequence. A position read after the snapshot may be beyond it, which would
 * make the consumer skip new messages after a restore.
 */
function clampPosition(lastSeq: bigint, position: ConsumerPosition): ConsumerPosition {
  const clampPair = (pair: SequencePair): SequencePair => ({
    ...pair,
    stream: pair.stream < lastSeq ? pair.stream : lastSeq,
  });
  return { ...position, delivered: clampPair(position.delivered), ackFloor: clampPair(position.ackFloor) };
}
