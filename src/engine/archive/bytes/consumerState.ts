import type { ConsumerConfig, SequencePair } from '../../model';

/** A message that a consumer has delivered and that is not acknowledged. */
export interface PendingMessage {
  seq: bigint;
  /** Consumer sequence of the delivery. */
  consumerSeq: bigint;
  /** Time from which the acknowledgment timeout counts, in nanoseconds since the Unix epoch. */
  nanoseconds: bigint;
}

/** The messages that a consumer tracks individually. */
export interface ConsumerEntries {
  pending: PendingMessage[];
  redelivered: { seq: bigint; count: bigint }[];
}

/** The complete state of a consumer, independent of the archive format. */
export interface ConsumerState extends ConsumerEntries {
  delivered: SequencePair;
  ackFloor: SequencePair;
}

export interface ArchivedConsumer {
  name: string;
  config: ConsumerConfig;
  /** Creation time (RFC 3339). Only V1 archives record it. */
  created?: string;
  state: ConsumerState;
}
