import type { StreamSelection } from '../../../util/streamSelection';

export interface SalvageRequest extends StreamSelection {
  /** Absolute path of a folder with a server's store at any depth, of one stream's folder, or of a tar file of either. */
  source: string;
  /** Absolute path or `s3://` address of the backup location. The set is created in `<backupFolder>/<context>/<UTC time>`. */
  backupFolder: string;
  /** Name of the backups that the set is added to. */
  context: string;
  /** Required if several accounts have selected streams, except in a dry run, and for an encrypted folder outside a store. */
  account?: string | undefined;
  /** Absolute path of a file or pipe with the server's JetStream key. */
  storeKeyFile?: string | undefined;
  /** Absolute path of a configuration file or folder, for the streams whose own configuration is unreadable. */
  config?: string | undefined;
  /** Whether to only report the streams and their damage. Default: false. */
  dryRun?: boolean | undefined;
  toolVersion: string;
}
