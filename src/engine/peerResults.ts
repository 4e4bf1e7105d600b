/**
 * What is told of a change of who holds a stream, or who leads it. Plain JSON, as in `results.ts`.
 */
import type { PlainError } from './errors';
import type { VerifiedBackup } from './recoveryResults';

/** What became of a stream whose replicas changed. */
export interface ReplicaOutcome {
  name: string;
  /**
   * `current`: all replicas that it is to have are there, and have everything. `waiting`: the change is made and was not
   * through when the run ended; `why` says what it waits for. `empty`: what it held was on the removed server alone.
   */
  outcome: 'current' | 'waiting' | 'empty' | 'failed';
  /** That it is to have, and how many of them are current. */
  replicas: number;
  current: number;
  why?: string;
  /** Why nothing was changed, where `outcome` is `failed`. */
  error?: PlainError;
}

export interface RemovePeerResult {
  /** Name of the server, or its id where no server knows its name any more. */
  peer: string;
  /** Those of the context that had a replica there, or were asked for. */
  streams: ReplicaOutcome[];
  seconds: number;
}

export interface ScaleReplicasResult {
  streams: ReplicaOutcome[];
  seconds: number;
}

export interface StepDownResult {
  /** Who led before. */
  from: string;
  /** Who leads now: the same one where no other could. Absent where none was elected while it was waited for. */
  to?: string;
}

/** A stream that loses what the other servers do not have, once a server is removed from the cluster. */
export interface StreamAtStake {
  context: string;
  name: string;
  /**
   * `everything`: its only replica is there. `newest`: others have some of it and no majority. `notKnown`: no server that
   * answers has a replica of it, so that it may be there alone.
   */
  loses: 'everything' | 'newest' | 'notKnown';
  lastVerifiedBackup?: VerifiedBackup;
}

/** What the removal of a server from the cluster would do. */
export interface ServerRemovalPlan {
  peer: string;
  /** Ids of the cluster's servers that were online. The removal is sent only if it still reaches one of them. */
  serverIds: string[];
  /** Whether it answers. */
  online: boolean;
  /** Servers that the meta group counts on, how many of them answer, and how many must; before and after. */
  before: { size: number; online: number; needed: number };
  after: { size: number; online: number; needed: number };
  atStake: StreamAtStake[];
  /** Streams of the first context that lose a replica there and get another one. */
  moved: string[];
  /** Those that lose it, and that no other server can take: they have one replica less until one is added. */
  shrunk: string[];
  /** What could not be looked at, in sentences. */
  notSeen: string[];
  /** A general warning that the plan may not know every account. Unlike `notSeen`, it needs no confirmation. */
  caveat?: string;
}
