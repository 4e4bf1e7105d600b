import type { ConnectionSettings, ConsumerSnapshot } from '../../model';
import type { ExpiredMessages } from '../../results/drillResults';
import type { Difference } from '../../results/runResults';

/** The settings of the original stream that decide which messages a real restore would lose. */
export interface ExpiryRules {
  /** Time of the evaluation, in nanoseconds since the Unix epoch. It is later than the end of the restore. */
  now: bigint;
  /** Maximum message age in nanoseconds. 0 means unlimited. */
  maxAge: bigint;
  /** Whether the server would act on `Nats-TTL` headers. */
  appliesTtl: boolean;
}

/**
 * A task that compares a stream on a drill's server with its archive. It creates a consumer, so it must never run on
 * another server.
 *
 * @typeParam Verification The task that verifies an archive.
 */
export interface DrillTask<Verification> {
  kind: 'drill';
  stream: string;
  settings: ConnectionSettings;
  archive: Verification;
  /** The last sequence of the archive. Later messages are ignored. */
  lastSeq: bigint;
  /** Whether the archive has subjects or headers that could break the protocol if a consumer delivered them. */
  hasOddMessages: boolean;
  retention: string;
  /** The consumers that the restore created because the archive lacks them. */
  recreatedConsumers: readonly ConsumerSnapshot[];
  expiry: ExpiryRules;
  /** Whether only a sample of a large bucket's keys is looked up by name. */
  samplesKeys: boolean;
}

/** Messages that only one side of a comparison has. */
export interface UnmatchedMessages {
  count: number;
  firstSeq?: bigint;
}

export interface MessageComparison {
  /** Number of messages that both sides have. */
  compared: number;
  /** The first differences between such messages. */
  differences: Difference[];
  /** Messages that the server lacks, except for the dropped and unneeded ones. */
  missing: UnmatchedMessages;
  /** Number of messages that the server lacks and whose TTL has passed. */
  dropped: number;
  /** Number of messages that the server lacks and that the stream's retention policy allows it to remove. */
  unneeded: number;
  /** Messages that the archive lacks. */
  extra: UnmatchedMessages;
  wouldExpire: ExpiredMessages;
}

export interface BucketReading {
  /** Number of present keys or objects that were read. */
  entries: number;
  /** The numbers of keys that were looked up and that the bucket has, including deleted ones. Absent unless they differ. */
  sample?: { size: number; total: number };
  differences: Difference[];
  /** Descriptions of the first objects that were already damaged in the original bucket. */
  damagedObjects: string[];
}

export interface DrillTaskResult extends MessageComparison {
  /** Absent if the stream is not a bucket. */
  bucket?: BucketReading;
}
