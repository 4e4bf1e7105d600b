import type { RetentionRule } from '../../../src/engine/catalog/retention/retentionSlots';
import type { StreamRepair } from '../../../src/engine/results/recoveryResults';

/**
 * `log` and `outbox` have limits retention. `queue` is a work queue and `interest` an interest stream, each with a consumer.
 * `bucket` has one revision of each key, and `ttl` is a bucket whose keys expire overnight.
 */
export type StreamKind = 'log' | 'outbox' | 'queue' | 'interest' | 'bucket' | 'ttl';

/** A change that an application or a fault makes, without the product. */
export type ServerChange =
  | { kind: 'create'; stream: string; streamKind: StreamKind }
  | { kind: 'publish'; stream: string; count: number }
  /** Consumers drain a queue, the keys of a bucket expire, or a client purges another stream. */
  | { kind: 'empty'; stream: string }
  /** The messages from `first` to `last` vanish, as they do when the server cuts off a damaged block. */
  | { kind: 'cut'; stream: string; first: number; last: number }
  | { kind: 'delete'; stream: string }
  /** The server restarts with an empty disk. */
  | { kind: 'wipe' };

/** A change of a stream's keys, configuration or consumer. */
export type ContentChange =
  | { kind: 'putKeys' | 'deleteKeys'; stream: string; keys: string[] }
  /** Removes the delete markers of a bucket. */
  | { kind: 'compact'; stream: string }
  | { kind: 'limit'; stream: string; maxMessages: number }
  /** The consumer of an interest stream is deleted with its backlog, and the application creates it again. */
  | { kind: 'recreateConsumer'; stream: string };

export interface BackupJob {
  streams?: string[];
  exclude?: string[];
  expectResets: string[];
  incremental: boolean;
}

export type LocationName = 'main' | 'copy';

/** The options of a command that a refused restore prints. */
export interface RestoreOptions {
  before?: string;
  exclude?: string[];
}

export interface RestoreOutcome {
  exitCode: number;
  /** The name of the set that each stream is restored from. */
  sources: Map<string, string>;
  /** Everything that the restore prints. Sets appear as paths that end with their names. */
  output: string;
}

/** A server and the product, on which a simulated history is played. Sets are identified by their folder names. */
export interface HistoryDriver {
  /** Maximum number of sets that one kept increment can need. */
  readonly maxChainLength: number;
  /** Whether a job that selects no stream fails, which `status` then reports. */
  readonly failsEmptyJobs: boolean;
  startDay(): Promise<void>;
  change(change: ServerChange): Promise<void>;
  changeContent(change: ContentChange): Promise<void>;
  /** Returns the new set, or undefined if the job selected no stream. */
  backUp(job: BackupJob): Promise<string | undefined>;
  /** Returns whether the backup that wrote a set compared it with the earlier ones. */
  wasCompared(set: string): boolean;
  /** Copies a set and those that it needs. Without `withCatalog`, it copies as another program would. */
  copy(set: string, withCatalog: boolean): Promise<void>;
  /** Damages a restore point in the main location, and verifies it. */
  damage(set: string, stream: string): Promise<void>;
  /** Returns whether a restore point exists, and it and those that it needs are undamaged. */
  isIntact(location: LocationName, set: string, stream: string): Promise<boolean>;
  prune(location: LocationName, rule: RetentionRule): Promise<void>;
  /** Returns whether the stream had an open reset. */
  acceptReset(stream: string): Promise<boolean>;
  /** Restores a stream from the main location. It must not exist in production if that is the target. */
  restoreStream(set: string, stream: string, target: 'production' | 'scratch'): Promise<void>;
  /** Plans a restore without a source into an empty server. */
  planDefaultRestore(location: LocationName, options?: RestoreOptions): Promise<RestoreOutcome>;
  /** Repairs production from the main location, and returns the plan that it followed. */
  repair(streams?: string[]): Promise<StreamRepair[]>;
  /** Returns a text for each message in production that stays the same if the message is renumbered. */
  listMessages(): Promise<string[]>;
  readStatus(location: LocationName): Promise<{ exitCode: number; output: string }>;
  listSets(location: LocationName): Promise<string[]>;
}
