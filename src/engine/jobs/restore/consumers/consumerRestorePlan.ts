import type { KnownBackups } from '../../../catalog/queries/findConsumerBackups';
import type { ConnectionSettings, ConsumerConfig, MessageFilter } from '../../../model';
import type { RestoreConsumersResult } from '../../../results/consumerResults';
import type { MessageRange } from '../../../results/recoveryResults';
import type { KnownServer } from '../../server/knownServer';

/** A request to put durable consumers of a live stream at a position. */
export interface ConsumerRestoreRequest {
  settings: ConnectionSettings;
  /** Name of the stream in the backup. */
  stream: string;
  /** Name of the live stream if it is different, as for a promoted mirror. */
  renameTo?: string | undefined;
  /** Names of the consumers, in which `*` matches any text. */
  consumers: readonly string[];
  /** The backup to use. Default: the latest of `backups` that has the consumers. */
  source?: string | undefined;
  backups: KnownBackups;
  /** Time in milliseconds since 1970 that the default backup must precede. */
  before?: number | undefined;
  /** The last message that counts as processed. Default: the position in the backup. */
  until?: MessageFilter['until'] | undefined;
  /** Whether a consumer that cannot be reset may get a start sequence, which changes its configuration. Default: false. */
  startSequence?: boolean | undefined;
}

/** The position and configuration that a consumer is restored to. */
export interface ConsumerTarget {
  name: string;
  nextSeq: bigint;
  /** The configuration with which the consumer is created if it is missing. */
  config: ConsumerConfig;
}

/** The changes that restoring consumers would make. Creating a plan changes nothing. */
export interface ConsumerRestorePlan {
  context: string;
  server: KnownServer;
  /** The result to expect. */
  preview: RestoreConsumersResult;
  /** The consumers that are not rejected. */
  targets: ConsumerTarget[];
  /** The stream when it was read. The positions are valid only for a stream that continues it. */
  state: MessageRange;
}

/** Returns whether a plan needs the stream's name as confirmation. */
export function mayDeleteMessages({ consumers }: RestoreConsumersResult): boolean {
  return consumers.some(({ deletesMessages, error }) => deletesMessages && error === undefined);
}
