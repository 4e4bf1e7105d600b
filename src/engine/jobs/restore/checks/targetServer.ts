import type { AccountStreams } from '../../../config/verdict/server/accountStreams';
import type { AccountInfo, ArchiveSummary, ConsumerSnapshot, StreamConfig, StreamState } from '../../../model';
import type { ServerRules } from '../../../nats/api/serverRules';
import type { ServerValidations } from '../../configuration/plan/validateOnServer';

/**
 * Highest replica count of any stream, keyed by placement description. At least that many servers match the placement.
 */
export type ReplicasByPlacement = ReadonlyMap<string, number>;

/** Stream sizes in bytes, by storage type. */
export interface StoredBytes {
  file: number;
  memory: number;
  /** The same bytes by account limit tier, such as `R3`. Absent if there are no streams. */
  byTier?: Readonly<Record<string, StoredBytes>>;
}

/** A stream from a backup, prepared for the restore. */
export interface StreamToRestore {
  /** The configuration that is sent to the server. */
  config: StreamConfig;
  summary: ArchiveSummary;
  /** The state that the server reported when it created the backup. */
  state: StreamState;
  /** Consumers that are missing from the archive and are created after the restore. */
  missingConsumers: readonly ConsumerSnapshot[];
  /** Whether the archive holds the live stream's own messages. The plan of the edit counts what its limits remove. */
  isRecreation?: boolean;
  isRepair?: boolean | undefined;
}

/** Information about the target server that the checks use before the upload starts. */
export interface TargetServer {
  rules: ServerRules;
  /** The context's JetStream API prefix. */
  apiPrefix: string;
  /** Whether the server is part of a cluster. */
  clustered: boolean;
  /**
   * Maximum size of a message's headers and body, in bytes. Undefined if API requests are handled by a server other
   * than the connected one.
   */
  maxPayload?: number;
  account: AccountInfo;
  /** The existing streams, plus the streams that this plan restores earlier. */
  streams: AccountStreams;
  /** Names of the streams that already exist on the server. */
  present: ReadonlySet<string>;
  /** Names of streams that are assigned in the cluster but for which no server responds. */
  unresponsiveStreams: ReadonlySet<string>;
  /** Highest replica count per placement among the existing streams. */
  placements: ReplicasByPlacement;
  /** The server's validation replies for the configurations to be sent. */
  validations: ServerValidations;
  /** Storage that the preceding streams of the plan will use. */
  plannedBytes: StoredBytes;
  /** Current time on this machine. The server's time is unknown until it has restored a stream. */
  now: Date;
}
