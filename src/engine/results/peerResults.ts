/** Results of changes to a stream's replicas or leader. Plain JSON, as in `runResults.ts`. */
import type { PlainError } from '../errors';
import type { LostConsumer, VerifiedBackup } from './recoveryResults';

/** Outcome of a replica change for one stream. */
export interface ReplicaOutcome {
  name: string;
  /**
   * `current`: all configured replicas exist and are caught up. `waiting`: the change was accepted but had not
   * completed when the run ended, for the reason in `why`. `empty`: the stream's messages were only on the removed
   * server.
   */
  outcome: 'current' | 'waiting' | 'empty' | 'failed';
  /** Configured number of replicas, and the number that are current. */
  replicas: number;
  current: number;
  why?: string;
  /** Present if `scaleReplicas` has left out a step that loses nothing, such as the removal of finished messages. */
  warning?: string;
  /** Reason why nothing was changed. Present if `outcome` is `failed`. */
  error?: PlainError;
}

export interface RemovePeerResult {
  /** Name of the server, or its ID if no server knows its name anymore. */
  peer: string;
  /** Streams of the context that had a replica on the peer, or that were requested. */
  streams: ReplicaOutcome[];
  seconds: number;
}

export interface ScaleReplicasResult {
  streams: ReplicaOutcome[];
  seconds: number;
}

export interface StepDownResult {
  /** Previous leader. */
  from: string;
  /**
   * New leader, which is the previous one if no other peer could take over. Absent if none was elected before the
   * timeout.
   */
  to?: string;
}

/**
 * A stream that may lose messages if a server is removed from the cluster, because no other server is known to hold all
 * of them.
 */
export interface StreamAtStake {
  context: string;
  name: string;
  /**
   * `everything`: the stream's only replica is on the server. `newest`: other servers hold part of the data but have no
   * quorum. `notKnown`: no responding server has a replica, so the server may hold the only one.
   */
  loses: 'everything' | 'newest' | 'notKnown';
  lastVerifiedBackup?: VerifiedBackup;
}

/** Predicted effects of removing a server from the cluster. */
export interface ServerRemovalPlan {
  peer: string;
  /**
   * IDs of the cluster's servers that were online. The removal is sent only if the connection still reaches one of
   * them.
   */
  serverIds: string[];
  /** Whether the server responds. */
  online: boolean;
  /** Size of the meta group, number of online members and quorum, before and after the removal. */
  before: { size: number; online: number; needed: number };
  after: { size: number; online: number; needed: number };
  atStake: StreamAtStake[];
  /** Streams of the first context whose replica moves to another server. */
  moved: string[];
  /** Streams whose replica cannot move to any other server. They have one replica fewer until a server is added. */
  shrunk: string[];
  /** Consumers that can lose their positions in the removal. Absent if there are none. */
  lostConsumers?: (LostConsumer & { context: string; stream: string })[];
  /** Sentences that describe what could not be checked. */
  notSeen: string[];
  /** General warning that the plan may not cover every account. Unlike `notSeen`, it needs no confirmation. */
  caveat?: string;
}
