/** Options of the commands that export and apply configuration files. */
import type { GoneFile, JsonObject } from '../../engine';
import type { BackingUpFirst, Cancellable, ExcludingConsumers, SavingMessages, Writing } from './sharedOptions';

/**
 * Options of `jetstream.backupConfiguration`, which writes only configuration files and updates them in place, for a
 * folder that is tracked in Git.
 */
export interface BackupConfigurationOptions extends Cancellable, ExcludingConsumers {
  context: string;
  /**
   * Target folder, absolute or relative to the first workspace folder. Default: the context's entry in
   * `jetstream.configurationFolders`, or else `<backupFolder>/<context>/config`.
   */
  directory?: string;
  /** Streams to back up, with their consumers. Default: all streams. */
  streams?: string | string[];
  /**
   * Whether to remove files whose stream or consumer no longer exists. `true` removes all such files, limited to
   * `streams` if given. A list from the `gone` field of an earlier result removes only those files, unless they have
   * changed since. Copies of the removed files are kept in the folder that the result returns as `replaced`. Default:
   * false.
   */
  removeGone?: boolean | GoneFile[];
}

/**
 * Options of `jetstream.restoreConfiguration`, which creates missing streams and consumers and, with `updateStreams`,
 * updates those that differ.
 */
export interface RestoreConfigurationOptions
  extends Cancellable, BackingUpFirst, ExcludingConsumers, SavingMessages, Writing {
  context: string;
  /** Path of any configuration source: a folder of configuration files, one such file, or a backup set. */
  source: string;
  /**
   * Whether to update existing streams and consumers that differ. If false, they are reported and left unchanged.
   * Default: false.
   */
  updateStreams?: boolean;
  /**
   * Whether an update that the server refuses is made by recreating the stream, with its messages and consumer positions.
   * This pauses its publishers, and needs `updateStreams` and the stream's name in `confirm`. Default: false.
   */
  recreate?: boolean;
  /**
   * Streams and consumers to delete, as `STREAM` or `STREAM/CONSUMER`. The source must be a whole folder that has no file for them.
   * Each needs its stream's name in `confirm`, and one that no longer exists is no error. Default: none.
   */
  delete?: string | string[];
  /** Whether to return the plan without applying it. Default: false. */
  dryRun?: boolean;
  /**
   * Streams to restore, with their consumers. If the source is a consumer file that identifies no stream, a single
   * name supplies it. Default: all streams in the source.
   */
  streams?: string | string[];
  /** A single file of the source to which the restore is limited. */
  file?: string;
  /** Names of the streams that the plan may seal, pause, recreate or delete messages from, or whose new consumers may skip messages. */
  confirm?: string | string[];
}

/** Options of `jetstream.changeStreams`, which applies the same configuration change to several streams. */
export interface ChangeStreamsOptions extends Cancellable, BackingUpFirst, SavingMessages, Writing {
  context: string;
  streams: string | string[];
  /**
   * Stream configuration fields and their new values. Objects are merged member by member, an array replaces the
   * existing array, and null removes the field.
   */
  change: JsonObject;
  /** Whether to return the plan without applying it. Default: false. */
  dryRun?: boolean;
  /** Names of the streams that the change may seal, pause or delete messages from. */
  confirm?: string | string[];
}
