import type { ConnectionSettings } from '../../model';
import type { FailedRestore, VerifiedBackup } from '../../recoveryResults';

export interface RecoveryRequest {
  settings: ConnectionSettings;
  /**
   * Of a user of the system account of the same servers, who alone sees all servers, the meta group and what each replica
   * holds. What is not known without is in the report.
   */
  systemSettings?: ConnectionSettings;
  /** The restore point that recovers each stream, by stream name, from `Catalog.backups`. */
  backups: ReadonlyMap<string, VerifiedBackup>;
  /** Restores that are known to have failed in this account, by the stream's name. */
  failures?: ReadonlyMap<string, FailedRestore>;
}
