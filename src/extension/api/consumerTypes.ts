import type { Cancellable, Writing } from './sharedOptions';

export type { ConsumerAction, ConsumerMove, DeletedConsumers, RestoreConsumersResult } from '../../engine';

/** Options of `jetstream.restoreConsumers`, which puts durable consumers at a position without changing their stream. */
export interface RestoreConsumersOptions extends Cancellable, Writing {
  context: string;
  /** Name of the stream in the backup. */
  stream: string;
  /** Name of the live stream if it is different, as for a promoted mirror. */
  renameTo?: string;
  /** Names of the consumers, in which `*` matches any text. */
  consumers: string | string[];
  /** Path of the backup. Default: the latest backup of the context that has these consumers. */
  source?: string;
  /**
   * The last message that counts as processed: a sequence as a string, or an RFC 3339 time. An existing consumer then needs
   * no backup. Default: the position in the backup.
   */
  until?: string;
  /**
   * Whether a consumer that cannot be reset gets a start sequence. An application that creates the consumer with its usual
   * configuration then fails. Default: false.
   */
  startSequence?: boolean;
  /** Whether to return the plan and change nothing. Default: false. */
  dryRun?: boolean;
  /** The name of the live stream. Required if a consumer skips messages of a work queue or interest stream. */
  confirm?: string | string[];
}
