import type { AccountLimits, JsonObject } from '../../../model';
import { countOf, formatBytes } from '../../../util/text/format';
import { isServerVersionAtLeast } from '../../../util/serverVersion';
import { reservationOf, type CombinedReservation } from './accountStreams';
import {
  createViolation,
  type RuleInput,
  type RuleContext,
  type ConfigurationRule,
  type RuleViolation,
} from './ruleContext';
import { integerField, stringField } from './normalForm';

/** Account limit rules for creating or updating any stream. */
export const accountRules: readonly ConfigurationRule[] = [checkMaxStreamBytes, checkMaxConsumers, checkReservedBytes];

/** Account limit rules that apply only when a stream is created. */
export const accountCreateRules: readonly ConfigurationRule[] = [checkReplicaTier, checkStreamCount];

/** Returns the account limits for streams with this replica count, or undefined if they are unknown. */
export function limitsForReplicas({ account }: RuleContext, replicas: bigint): AccountLimits | undefined {
  return account?.tiers === undefined ? account?.limits : account.tiers[tierNameOf(replicas)];
}

/** Returns the account limits for a consumer, which can have fewer replicas than its stream. */
export function limitsOfConsumer(server: RuleContext, consumer: JsonObject): AccountLimits | undefined {
  const { account, stream, version } = server;
  if (stream === undefined) return account?.tiers === undefined ? account?.limits : undefined;
  return limitsForReplicas(server, replicasOfConsumer(consumer, stream, version));
}

/** Counts the consumers in `others` that fall under the same account limits as this consumer. */
export function countConsumersInTier(server: RuleContext, consumer: JsonObject, others: readonly JsonObject[]): number {
  const { account, stream, version } = server;
  if (account?.tiers === undefined || stream === undefined) return others.length;
  const replicas = replicasOfConsumer(consumer, stream, version);
  return others.filter((other) => replicasOfConsumer(other, stream, version) === replicas).length;
}

/**
 * Returns the replica count that selects a consumer's account limit tier. Servers up to 2.9 use the stream's replica
 * count.
 */
function replicasOfConsumer(consumer: JsonObject, stream: JsonObject, version: string): bigint {
  const own = integerField(consumer, 'num_replicas');
  const max = integerField(stream, 'num_replicas') || 1n;
  if (!isServerVersionAtLeast(version, 10) || own > max) return max;
  const isEphemeral = stringField(consumer, 'durable_name') === '' && stringField(stream, 'retention') !== 'workqueue';
  return own || (isEphemeral && stringField(stream, 'retention') !== 'interest' ? 1n : max);
}

/** Returns the name of the account limit tier for a replica count. */
export function tierNameOf(replicas: bigint | number): string {
  return `R${replicas}`;
}

/**
 * Returns a note if the account has no limit tier for the new replica count, because only the server can decide whether
 * the change is allowed.
 */
export function describeMissingTier(field: string, replicas: unknown, { account }: RuleContext): string | undefined {
  if (account?.tiers === undefined || field !== 'num_replicas' || tierNameOf(BigInt(Number(replicas))) in account.tiers)
    return undefined;
  return 'The account has no limits defined for this replica count, so the server may reject the change.';
}

function checkReplicaTier({ desired, server }: RuleInput): RuleViolation | undefined {
  return checkTierExists(reservationOf(desired).replicas, server);
}

/** Checks that the account has a limit tier for a consumer with its own replica count. */
export function checkConsumerTier({ desired, server }: RuleInput): RuleViolation | undefined {
  if (server.stream === undefined || integerField(desired, 'num_replicas') <= 0n) return undefined;
  return checkTierExists(replicasOfConsumer(desired, server.stream, server.version), server);
}

function checkTierExists(replicas: bigint, { account }: RuleContext): RuleViolation | undefined {
  const { tiers = {} } = account ?? {};
  const activeTiers = Object.entries(tiers).filter(([, limits]) => limits.maxMemory !== 0 || limits.maxStorage !== 0);
  // If one tier has lost its limits, the server may omit another tier that still has limits.
  if (activeTiers.length === 0 || activeTiers.length < Object.keys(tiers).length || tierNameOf(replicas) in tiers)
    return undefined;
  const names = activeTiers.map(([name]) => name.slice(1)).sort();
  return createViolation(
    'num_replicas',
    `The account allows a replica count of ${names.join(' or ')}, not ${replicas} (10120). Change num_replicas.`,
  );
}

function checkStreamCount({ desired, server }: RuleInput): RuleViolation | undefined {
  const { replicas } = reservationOf(desired);
  const max = Number(limitsForReplicas(server, replicas)?.maxStreams ?? 0);
  if (max <= 0 || otherReservations(desired, server).reduce((sum, other) => sum + other.streams, 0) < max)
    return undefined;
  const tierSuffix = server.account?.tiers === undefined ? '' : ` in tier ${tierNameOf(replicas)}`;
  return createViolation(
    'name',
    `The account has reached its limit of ${countOf(max, 'stream')}${tierSuffix} (10027). ` +
      `Raise the limit, or delete a stream.`,
  );
}

/**
 * Returns the memory and storage reservations of the other streams that count toward the same account limits as
 * `desired`.
 */
function otherReservations(desired: JsonObject, { account, streams }: RuleContext): CombinedReservation[] {
  const { replicas } = reservationOf(desired);
  const others = streams.reservedWithout(stringField(desired, 'name'));
  return account?.tiers === undefined ? others : others.filter((other) => other.replicas === replicas);
}

function checkMaxStreamBytes({ desired, server }: RuleInput): RuleViolation | undefined {
  const { inMemory, replicas } = reservationOf(desired);
  const limits = limitsForReplicas(server, replicas);
  if (limits === undefined) return undefined;
  const bytes = integerField(desired, 'max_bytes');
  if (limits.maxBytesRequired && bytes <= 0n)
    return createViolation('max_bytes', 'The account requires a size limit on every stream (10113). Set max_bytes.');
  const max = BigInt(inMemory ? limits.maxMemoryStreamBytes : limits.maxStorageStreamBytes);
  if (max <= 0n || bytes <= max) return undefined;
  return createViolation(
    'max_bytes',
    `The account limits max_bytes to ${max} for this storage type (10122). Lower it.`,
  );
}

function checkMaxConsumers({ desired, server }: RuleInput): RuleViolation | undefined {
  const max = BigInt(limitsForReplicas(server, reservationOf(desired).replicas)?.maxConsumers ?? 0);
  if (max <= 0n || integerField(desired, 'max_consumers') <= max) return undefined;
  return createViolation(
    'max_consumers',
    `The account allows at most ${countOf(max, 'consumer')} per stream (10026). Lower max_consumers.`,
  );
}

/**
 * Checks the account's memory or storage limit. A stream reserves `max_bytes` for each replica. A stream without
 * `max_bytes` needs one byte when it is created.
 */
function checkReservedBytes({ desired, live, server }: RuleInput): RuleViolation | undefined {
  const { inMemory, replicas, bytes } = reservationOf(desired);
  const limits = limitsForReplicas(server, replicas);
  if (limits === undefined || isUncheckedTierChange(live, replicas, server)) return undefined;
  const max = BigInt(inMemory ? limits.maxMemory : limits.maxStorage);
  if (max < 0n) return undefined;
  const others = otherReservations(desired, server)
    .filter((other) => other.inMemory === inMemory)
    .reduce((sum, other) => sum + other.bytes * countReservedReplicas(other.replicas, replicas, server), 0n);
  const own = live === undefined && bytes === 0n ? 1n : bytes * countReservedReplicas(replicas, replicas, server);
  if (others + own <= max) return undefined;
  const [resource, code] = inMemory ? ['memory', 10028] : ['storage', 10047];
  return createViolation(
    'max_bytes num_replicas storage',
    `Not enough ${resource}: the account's limit is ${formatBytes(Number(max))}, and other streams reserve ` +
      `${formatBytes(Number(others))} with max_bytes (${code}). Lower max_bytes on this or another stream, or raise the limit.`,
  );
}

/**
 * Returns whether the server skips its memory and storage limit check for this update. Before 2.14.5, a stream that
 * moves to another tier by changing its replica count can exceed that tier's limits.
 */
function isUncheckedTierChange(
  live: JsonObject | undefined,
  replicas: bigint,
  { account, version }: RuleContext,
): boolean {
  if (account?.tiers === undefined || live === undefined || isServerVersionAtLeast(version, 14, 5)) return false;
  return reservationOf(live).replicas !== replicas;
}

/**
 * Returns how many replicas count toward a reservation. From 2.11 to 2.14.4, a cluster counts other streams with this
 * stream's replica count, so only the lower of the two is certain. Since 2.10, tier limits apply to a single replica.
 */
function countReservedReplicas(replicas: bigint, own: bigint, { account, clustered, version }: RuleContext): bigint {
  if (account?.tiers !== undefined) return isServerVersionAtLeast(version, 10) ? 1n : replicas;
  const isCertain = !clustered || !isServerVersionAtLeast(version, 11) || isServerVersionAtLeast(version, 14, 5);
  return isCertain || replicas < own ? replicas : own;
}
