import type { ConsumerConfig, StreamConfig } from '../../../model';
import { serverRules } from '../../../nats/api/serverRules';

/** The changes of one apply to a stream and its consumers. */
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
  /** Creates or updates the stream. The last such step sends its wanted configuration. */
  | { kind: 'stream'; purpose: UpdatePurpose; config: StreamConfig }
  /** Creates and updates the consumers of the change. */
  | { kind: 'consumers' }
  /** Gives consumers the replicas of their stream, or their own number again. */
  | { kind: 'replicateConsumers' | 'resetConsumers'; configs: ConsumerConfig[] }
  /** Updates consumers without a change. */
  | { kind: 'declareConsumers'; configs: readonly ConsumerConfig[] }
  /** Waits for all replicas of the stream and its consumers. An optional wait is short, and cannot fail. */
  | { kind: 'wait'; isOptional?: true }
  /** Makes an interest stream remove the messages that were finished under limits retention. */
  | { kind: 'sweep' };

export function isRequiredWait(step: Step): boolean {
  return step.kind === 'wait' && !step.isOptional;
}

export function replicasOf(stream: StreamConfig): number {
  return Number(stream.num_replicas) || 1;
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
