import type { TemporaryValue } from '../../config/fields/temporaryValue';
import type { ConsumerConfig, StreamConfig } from '../../model';
import { serverRules } from '../../nats/api/serverRules';

/** The changes to a stream and its consumers, in an apply or at the end of a restore. */
export interface StreamChange extends StreamFacts {
  /** Undefined if the stream is created. */
  live: StreamConfig | undefined;
  /** Undefined if only consumers change. */
  wanted: StreamConfig | undefined;
  /** The consumers that are created or updated. */
  consumers: readonly { live?: ConsumerConfig; wanted: ConsumerConfig }[];
}

/** The state of the server on which the steps of a stream depend. */
export interface StreamFacts {
  /** The stream's durable consumers on the server. They are needed only if its replicas or retention change. */
  liveConsumers: readonly ConsumerConfig[];
  hasEphemeralConsumers: boolean;
  /** Whether the consumer of `holdMessages` can be created. It matters only for a stream with ephemeral consumers. Default: false. */
  canHold?: boolean;
  /** Whether the account rejects a stream without `max_bytes`. Default: false. */
  isMaxBytesRequired?: boolean;
  version: string;
  clustered: boolean;
  /** The state of an earlier change of the stream's replicas, if it has not ended. */
  unsettled?: 'changing' | 'catchingUp' | undefined;
  /** Whether one of the stream's servers is known to be down. */
  hasDownServer: boolean;
  /** Whether no other stream has a subject that overlaps `closedSubjectOf` this one. */
  canClose: boolean;
}

/** The main effect of a request that precedes or makes a stream's last update. */
export type UpdatePurpose = 'prepare' | 'scale' | 'move' | 'limits' | 'interest' | 'finish';

export type Step =
  | StreamStep
  /** Creates and updates the consumers of the change. */
  | { kind: 'consumers' }
  /** Gives consumers the replicas of their stream, or their own number again. */
  | { kind: 'replicateConsumers' | 'resetConsumers'; configs: ConsumerConfig[] }
  /** Gives consumers the lower values that the stream's new `consumer_limits` require. Each entry has only those and its name. */
  | { kind: 'limitConsumers'; configs: ConsumerConfig[] }
  /** Updates consumers without a change. */
  | { kind: 'declareConsumers'; configs: readonly ConsumerConfig[] }
  | WaitStep
  | SweepStep;

/** Creates or updates the stream. The last such step sends its wanted configuration. */
export interface StreamStep {
  kind: 'stream';
  purpose: UpdatePurpose;
  config: StreamConfig;
  /** Present if the request needs the precautions of `returnToInterest`. */
  protectsConsumers?: true;
}

/** Waits for all replicas of the stream and its consumers. */
export interface WaitStep {
  kind: 'wait';
  /** Present if the wait is short, and cannot fail. */
  isOptional?: true;
  /** Present for a new stream, which a server that is offline must not hold up. See `WaitGoal`. */
  until?: 'consumers' | 'replicas';
}

/** Makes an interest stream remove the messages that it has kept under limits retention. */
export interface SweepStep {
  kind: 'sweep';
  /** The size limits that are set back afterward. */
  lifted: TemporaryValue[];
  /** Whether those must remove no message at all. Otherwise they may remove what they would have removed without the steps. */
  mustFit: boolean;
}

export interface StepResult {
  warnings: string[];
  /** Whether the consumer of `holdMessages` may remain. */
  keepsHolder?: boolean;
}

export function isRequiredWait(step: Step): boolean {
  return step.kind === 'wait' && !step.isOptional;
}

export function replicasOf(stream: StreamConfig): number {
  return Number(stream.num_replicas) || 1;
}

/** Returns whether a server leaves the ephemeral consumers of a stream with one replica when that gets interest retention. */
export function endangersEphemeralConsumers(
  stream: StreamConfig,
  { version, clustered }: Pick<StreamFacts, 'version' | 'clustered'>,
): boolean {
  return clustered && replicasOf(stream) > 1 && !serverRules(version).retentionUpdateScalesConsumers;
}

/** A replica of an interest stream discards messages until it has their consumer. */
export function awaitNewConsumers(stream: StreamConfig): Step[] {
  return stream.retention === 'interest' && replicasOf(stream) > 1 ? [{ kind: 'wait', isOptional: true }] : [];
}

/** Returns whether a server may reject or undo the update of a consumer until an earlier change of its stream has ended. */
export function dependsOnEarlierChange({ unsettled, hasDownServer, consumers, version }: StreamChange): boolean {
  if (unsettled !== 'changing' || hasDownServer) return false;
  const { coordinatesReplicaChanges } = serverRules(version);
  return consumers.some(({ wanted }) => !coordinatesReplicaChanges || Number(wanted['num_replicas']) > 0);
}
