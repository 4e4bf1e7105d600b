import type { AccountInfo, ConsumerConfig, JsonObject, StreamConfig } from '../../../model';
import type { AccountStreams } from './accountStreams';

/** The server's response to a request that validates a configuration without applying it. */
export type ServerValidation = {
  /** Whether the response may change after an earlier step of the same plan is applied. */
  changing?: boolean;
} & (
  | { valid: true }
  | {
      valid: false;
      /** The server's `err_code`. */
      code: number;
      text: string;
      /**
       * Changed fields that each cause this error on their own. Empty if the error concerns the configuration as a
       * whole.
       */
      fields: readonly string[];
    }
);

/** The server state that the configuration rules depend on. */
export interface RuleContext {
  /** Whether an update is not sent if the server would ignore all of its changes. It then violates no rule. */
  skipsIneffectiveUpdate?: true;
  /** Version string as reported by the server. */
  version: string;
  /** Whether the server is part of a cluster. */
  clustered: boolean;
  /** The highest replica count that the cluster appears to have servers for. Undefined if it is unknown. */
  maxReplicas?: number | undefined;
  /** The account's streams, including earlier changes in the same plan. */
  streams: Pick<AccountStreams, 'find' | 'overlapWith' | 'reservedWithout'>;
  /** The account's limits. If undefined, only the server can check them. */
  account?: Pick<AccountInfo, 'limits' | 'tiers'>;
  /**
   * For a consumer, its stream's configuration at the time the consumer is sent. If undefined, rules that depend on the
   * stream are skipped.
   */
  stream?: StreamConfig;
  /**
   * The server's validation result for this configuration. If set, only the rules that server validation does not cover
   * are checked.
   */
  answer?: ServerValidation;
  /** Set if the stream or consumer is created by restoring an archive, which is exempt from some rules. */
  restores?: true;
  /** Set if the stream may be recreated, which lifts most restrictions on updates. */
  recreates?: true;
  /**
   * Consumers to check against. When a consumer is evaluated, these are the other consumers of its stream. When a
   * stream is evaluated, these are the stream's consumers.
   */
  consumers?: readonly ConsumerConfig[];
}

/** A rule that a configuration violates. */
export interface RuleViolation {
  /**
   * Fields that the rule concerns, in order of priority. The violation is attributed to the first changed field, or to
   * the first field if none changed.
   */
  fields: readonly string[];
  /** User-facing explanation of the rule and how to fix the violation. */
  reason: string;
}

/**
 * The input to a configuration rule. Both configurations are normalized by `toNormalForm`, and `desired` includes the
 * values that the server would fill in.
 */
export interface RuleInput {
  /** Current configuration on the server. Undefined if the stream or consumer is being created. */
  live?: JsonObject;
  desired: JsonObject;
  server: RuleContext;
}

export type ConfigurationRule = (input: RuleInput) => RuleViolation | RuleViolation[] | undefined;

export function createViolation(fields: string, reason: string): RuleViolation {
  return { fields: fields.split(' '), reason };
}

/** Returns a violation for each broken rule. */
export function collectViolations(rules: [isBroken: boolean, fields: string, reason: string][]): RuleViolation[] {
  return rules.flatMap(([isBroken, fields, reason]) => (isBroken ? [createViolation(fields, reason)] : []));
}
