import type { JsonObject } from '../../../model';

/** A request to extract streams from a backup in the on-disk layout of a standalone server. */
export interface ExtractRequest {
  /**
   * Absolute path of a backup set, a stream's folder, an account folder written by the NATS CLI, or a single archive.
   */
  source: string;
  /** Names of the streams to extract. Default: all streams of the source. */
  streams?: string[];
  /** Fields that override each stream's configuration. A null value removes the field. */
  config?: JsonObject;
  /** Version of the server that will load the files, if known. */
  serverVersion?: string;
  /** Maximum number of streams extracted concurrently. At least 1. */
  parallel: number;
}

export interface ExportTgzRequest extends Omit<ExtractRequest, 'config' | 'serverVersion'> {
  /** Absolute path of the output folder. It is created if it does not exist. */
  target: string;
}

export interface ExtractToStoreRequest extends ExtractRequest {
  /** Absolute path of the stopped server's `store_dir`, or of the `jetstream` folder inside it. */
  storeDirectory: string;
  /**
   * Name of the account's folder in the data directory: `$G`, an account name from the server configuration, or a
   * public key.
   */
  account: string;
  /**
   * The value `stopped`, which confirms that no server is running. Required if the operating system cannot report
   * whether a server is using the data directory.
   */
  confirm?: string;
}
