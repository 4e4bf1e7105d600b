import type { ManifestCache } from '../../../backupSet/manifest/manifestCache';
import type { Catalog } from '../../../catalog/catalog';
import type { ConnectionSettings } from '../../../model';
import type { FailedRestore } from '../../../results/recoveryResults';

export interface RecoveryRequest {
  settings: ConnectionSettings;
  /**
   * Connection settings for the system account of the same servers. Only that account can see all servers, the meta
   * group and the contents of each replica. Without it, the report lists what is unknown.
   */
  systemSettings?: ConnectionSettings;
  /** The backups of the context. Default: none. */
  catalog?: Catalog;
  /** Cache for the manifests of those backups. Default: a new one. */
  manifests?: ManifestCache;
  /**
   * Backup locations with the records of the consumers that the loss of a server can reset. New records go to the first one
   * that accepts them. Default: none, so that nothing is recorded.
   */
  recordLocations?: readonly string[];
  /** Restores that are known to have failed in this account, by stream name. */
  failures?: ReadonlyMap<string, FailedRestore>;
}
