import type { PlainError } from '../errors';

/**
 * The way in which a consumer gets to its position. `reset` moves an existing consumer, and `create` creates a missing one.
 * `recreate` deletes and creates a consumer that is ahead of its stream and cannot be reset. These keep its configuration.
 * `createWithStart` creates a missing consumer with a start sequence, and `recreateWithStart` deletes the existing one first.
 */
export type ConsumerAction =
  | 'reset'
  | 'create'
  | 'recreate'
  | 'createWithStart'
  | 'recreateWithStart'
  | 'unchanged'
  | 'refused';

/** The numbers of messages that a change of position affects. Only messages that match the consumer's filter count. */
export interface PositionEffect {
  /** Messages that are delivered again. For a missing consumer, these are all messages from its new position on. */
  redelivered: number;
  /** Messages that are not acknowledged now and will not be delivered. */
  skipped: number;
  /** Sequences between the two positions whose messages the stream no longer has, regardless of the filter. */
  removed: number;
  /** False if `redelivered` and `skipped` are upper bounds, and `removed` is a lower bound. */
  isExact: boolean;
}

/** The planned or completed change of one consumer. Sequences are decimal strings. */
export interface ConsumerMove extends PositionEffect {
  name: string;
  action: ConsumerAction;
  /** First unacknowledged sequence before the change. Absent if the consumer did not exist. */
  previousSeq?: string;
  /** Present if the consumer was ahead of its stream, so that it cannot return to `previousSeq`. */
  wasAhead?: true;
  /** Sequence at which delivery continues. Absent if it is unknown, because the backup lacks the consumer. */
  nextSeq?: string;
  /** Whether the stream can delete messages before the new position, because it has work queue or interest retention. */
  deletesMessages: boolean;
  warnings: string[];
  /** Reason why the change was rejected or failed. Its `option` is `startSequence` if that option would allow it. */
  error?: PlainError;
}

/** A durable consumer whose position is beyond the end of its stream. It skips every new message up to that position. */
export interface ConsumerAhead {
  name: string;
  /** The stream sequence that the consumer has reached. */
  deliveredSeq: string;
  /** The stream's last sequence. */
  lastSeq: string;
  /**
   * The way to get the skipped messages delivered. `move`: restore the consumer with `until` 0. `startSequence`: the same,
   * with that option. `newConsumer`: create a consumer under another name, because deleting this one could remove messages.
   */
  remedy: 'move' | 'startSequence' | 'newConsumer';
}

/** A consumer's position in another backup than the one that was used. */
export interface OtherPosition {
  name: string;
  /** First unacknowledged sequence. */
  nextSeq: string;
  /** Path or address of the backup. */
  source: string;
  /** Present if the consumer can get to that position only with the option `startSequence`. */
  needsStartSequence?: true;
}

/** Result of restoring consumers. A consumer without an `error` is at its position, unless this was a dry run. */
export interface RestoreConsumersResult {
  /** Name of the live stream. */
  stream: string;
  /** The backup that the positions or configurations came from. Absent if none was needed. */
  source?: string;
  consumers: ConsumerMove[];
  /** Sentences about the choice of the backup and of the consumers. */
  notes: string[];
  /** The consumers that are further in another backup, or that only another backup has. Absent if there are none. */
  otherPositions?: OtherPosition[];
  /** Folder with the previous positions and configurations. Absent if no existing consumer was changed. */
  savedIn?: string;
}
