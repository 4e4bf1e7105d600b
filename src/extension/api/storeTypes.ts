import type { JsonObject } from '../../engine';
import type { Cancellable, SavingMessages } from './sharedOptions';

export type {
  ExtractedStream,
  ExtractToStoreResult,
  SalvagedStream,
  SalvageFindings,
  SalvageResult,
} from '../../engine';

/**
 * Options of `jetstream.extractToStore`, which extracts a backup into the data directory of a stopped standalone
 * server.
 */
export interface ExtractToStoreOptions extends Cancellable {
  /** Path of the backup to extract. It accepts the same sources as `exportTgz`. */
  source: string;
  /** The server's `store_dir`, or the `jetstream` folder inside it. */
  storeDirectory: string;
  /**
   * Target account: `$G` if the server has no accounts, the account name from the server configuration, or the
   * account's public key in operator mode.
   */
  account: string;
  /** Streams to extract. Default: all streams in the source. */
  streams?: string | string[];
  /** Stream configuration fields that override those in the backup. A null value removes the field. */
  config?: JsonObject;
  /** Version of the server that will load the data, such as `2.12.0`. Default: inferred from the data directory. */
  serverVersion?: string;
  /**
   * Confirmation that no server is using the data directory: the value `stopped`. Required if the operating system
   * cannot determine this, because a server creates no lock file and keeps no file open while it has no streams.
   */
  confirm?: string;
}

/**
 * Options of `jetstream.salvageStore`, which turns the store directory of a stopped server into a backup set, and continues
 * after damage. It needs no server and never changes the source. Paths are absolute or relative to the first workspace folder.
 */
export interface SalvageStoreOptions extends Cancellable, SavingMessages {
  /** Local path of a folder with a server's store at any depth, of one stream's folder, or of a tar file of either. */
  source: string;
  /** The backup folder or location in which the set is created. Default: the setting `jetstream.backupFolder`. */
  directory?: string;
  /** Name of the backups that the set is added to. Default: the name of the selected context, or `salvaged`. */
  name?: string;
  /** Names of the streams to salvage, in which `*` matches any text. Default: all. */
  streams?: string | string[];
  /** Names of the streams to omit, in which `*` matches any text. Default: none. */
  exclude?: string | string[];
  /** The account to salvage. Required if the store has several, except in a dry run. */
  account?: string;
  /** Path of a file with the server's JetStream key. Required if the store is encrypted. */
  storeKeyFile?: string;
  /** Path of a stream's configuration file, or of a folder of them, for the streams whose own is unreadable. */
  config?: string;
  /** Whether to only report the streams and their damage. Default: false. */
  dryRun?: boolean;
}
