import { isServerVersionAtLeast } from '../../../util/serverVersion';
import { optionName } from '../../../util/userTerms';
import { countConsumersInTier, limitsOfConsumer } from '../server/accountRules';
import { createViolation, type RuleInput, type RuleContext, type RuleViolation } from '../server/ruleContext';
import { integerField, objectField } from '../server/normalForm';
import { isExemptFromStreamRules } from './consumerWorkQueue';
import { countOf } from '../../../util/text/format';

/** Checks the consumer's replica count against the server and the stream. */
export function checkConsumerReplicas({ desired, server }: RuleInput): RuleViolation | undefined {
  const desiredReplicas = integerField(desired, 'num_replicas');
  if (desiredReplicas < 0n)
    return createViolation(
      'num_replicas',
      "num_replicas must not be negative (10133). Set it to 0 to use the stream's replica count.",
    );
  if (desiredReplicas > 1n && !server.clustered) {
    return createViolation(
      'num_replicas',
      'A standalone server does not support multiple replicas (10074). Set num_replicas to 0 or 1.',
    );
  }
  if (server.stream === undefined || desiredReplicas === 0n) return undefined;
  const own = integerField(server.stream, 'num_replicas') || 1n;
  if (desiredReplicas <= own) return undefined;
  return createViolation(
    'num_replicas',
    `A consumer cannot have more replicas than its stream (10126). Set num_replicas to 0 to use the stream's replica count.`,
  );
}

/**
 * Checks that a consumer of an interest or work queue stream has the stream's replica count, as servers 2.9.12 and
 * later require.
 */
export function checkReplicasMatchStream({
  desired,
  server: { stream, version },
}: RuleInput): RuleViolation | undefined {
  if (stream === undefined || !isServerVersionAtLeast(version, 9, 12)) return undefined;
  if (stream.retention !== 'interest' && stream.retention !== 'workqueue') return undefined;
  const own = integerField(desired, 'num_replicas');
  const streamReplicas = integerField(stream, 'num_replicas') || 1n;
  if (own === 0n || own === streamReplicas) return undefined;
  const reason =
    `With retention "${stream.retention}", a consumer must match the stream's replica count of ${streamReplicas} (10134). ` +
    `Set num_replicas to 0.`;
  return createViolation('num_replicas', reason);
}

/** Checks the consumer against the stream's `consumer_limits` (servers 2.10 and later). */
export function checkStreamConsumerLimits({ desired, server: { stream, version } }: RuleInput): RuleViolation[] {
  const limits = stream === undefined ? undefined : objectField(stream, 'consumer_limits');
  if (limits === undefined || !isServerVersionAtLeast(version, 10)) return [];
  return Object.entries({ max_ack_pending: 10121, inactive_threshold: 10153 }).flatMap(([field, code]) => {
    const max = integerField(limits, field);
    if (max <= 0n || integerField(desired, field) <= max) return [];
    return createViolation(
      field,
      `The stream's consumer_limits restrict ${field} to at most ${max} (${code}). Lower it.`,
    );
  });
}

/** Checks `max_ack_pending` against the account's limit. */
export function checkAccountMaxAckPending({ desired, server }: RuleInput): RuleViolation | undefined {
  const max = BigInt(limitsOfConsumer(server, desired)?.maxAckPending ?? 0);
  if (max <= 0n || integerField(desired, 'max_ack_pending') <= max) return undefined;
  return createViolation('max_ack_pending', `The account limits max_ack_pending to ${max} (10121). Lower it.`);
}

/** Checks the stream's consumer count against both the stream's limit and the account's limit. */
export function checkConsumerCount({ desired, server }: RuleInput): RuleViolation | undefined {
  const { stream, restores, clustered, version } = server;
  if (stream === undefined) return undefined;
  // Server 2.14 does not count an exempt consumer, but rejects one once the limit is reached.
  if (isExemptFromStreamRules(desired) && isServerVersionAtLeast(version, 15)) return undefined;
  // Since 2.12.8, a cluster enforces this limit only on consumer create requests, not on restores.
  if (restores === true && clustered && isServerVersionAtLeast(version, 12, 8)) return undefined;
  const accountLimit = BigInt(limitsOfConsumer(server, desired)?.maxConsumers ?? 0);
  const streamLimit = integerField(stream, 'max_consumers');
  const { consumers: all = [] } = server;
  // This runs for each of thousands of consumers, so the others are counted only near a limit.
  if ([accountLimit, streamLimit].every((limit) => limit <= 0n || all.length < limit)) return undefined;
  const consumers = all.filter((other) => !isExemptFromStreamRules(other));
  if (accountLimit > 0n && countConsumersInTier(server, desired, consumers) >= accountLimit) {
    const reason = `The account allows ${countOf(accountLimit, 'consumer')} per stream (10026). Raise the account's limit.`;
    return createViolation('durable_name', reason);
  }
  if (streamLimit <= 0n || consumers.length < streamLimit) return undefined;
  // Before 2.12.5, an update cannot change max_consumers.
  const advice =
    restores === true
      ? `Increase max_consumers. Use the restore option ${optionName('config')} to set it.`
      : isServerVersionAtLeast(version, 12, 5)
        ? 'Increase max_consumers.'
        : 'Delete another consumer.';
  return createViolation(
    'durable_name',
    `The stream has reached its limit of ${countOf(streamLimit, 'consumer')} (10026). ${advice}`,
  );
}

/** Default maximum number of consumers per stream since 2.15. The stream, the account or the server can override it. */
export const defaultMaxConsumers = 1000;

/**
 * Returns a warning if one more consumer would exceed the default limit. This is a warning and not a violation, because
 * clients cannot read the server's `default_max_consumers`.
 *
 * @param currentCount Number of consumers that the stream currently has on the server.
 * @param countBeforeCreate Number of consumers that the stream will have just before this one is created.
 */
export function defaultConsumerLimitWarning(
  server: RuleContext,
  currentCount: number,
  countBeforeCreate: number,
): string | undefined {
  const { stream, version } = server;
  if (
    stream === undefined ||
    !isServerVersionAtLeast(version, 15) ||
    countBeforeCreate < defaultMaxConsumers ||
    currentCount > defaultMaxConsumers
  )
    return undefined;
  if (integerField(stream, 'max_consumers') > 0n || BigInt(limitsOfConsumer(server, {})?.maxConsumers ?? 0) > 0n)
    return undefined;
  return (
    `Servers 2.15 and later allow 1,000 consumers per stream by default and would reject this consumer (10026). ` +
    `Set max_consumers on stream ${stream.name} first.`
  );
}
