import type { AccountLimits, JsonObject } from '../../../model';
import { formatBytes } from '../../../util/formatBytes';
import { isAtLeast } from '../../../util/serverVersion';
import { reservationOf, type Reservations } from './accountStreams';
import { violation, type RuleInput, type RuleContext, type Rule, type Violation } from './ruleContext';
import { integer, text } from './normalForm';
import { countOf } from '../../../util/countOf';

/** Account limit rules for creating or updating any stream. */
export const accountRules: readonly Rule[] = [checkMaxStreamBytes, checkMaxConsumers, checkReservedBytes];

/** Account limit rules that apply only when a stream is created. */
export const accountCreateRules: readonly Rule[] = [checkReplicaTier, checkStreamCount];

/** Returns the account limits for streams with this replica count, or undefined if they are unknown. */
function limitsOf({ account }: RuleContext, replicas: bigint): AccountLimits | undefined {
  return account?.tiers === undefined ? account?.limits : account.tiers[tierOf(replicas)];
}

/** Returns the account limits for a consumer, which can have fewer replicas than its stream. */
export function limitsOfConsumer(server: RuleContext, consumer: JsonObject): AccountLimits | undefined {
  const { account, stream, version } = server;
  if (stream === undefined) return account?.tiers === undefined ? account?.limits : undefined;
  return limitsOf(server, replicasOfConsumer(consumer, stream, version));
}

/** Counts the consumers in `others` that fall under the same account limits as this consumer. */
export function countConsumersInTier(server: RuleContext, consumer: JsonObject, others: readonly JsonObject[]): number {
  const { account, stream, version } = server;
  if (account?.tiers === undefined || stream === undefined) return others.length;
  const replicas = replicasOfConsumer(consumer, stream, version);
  return others.filter((other) => replicasOfConsumer(other, stream, version) === replicas).length;
}

/** Returns the replica count that selects a consumer's tier. Servers up to 2.9 use the stream's. */
function replicasOfConsumer(consumer: JsonObject, stream: JsonObject, version: string): bigint {
  const [own, max] = [integer(consumer, 'num_replicas'), integer(stream, 'num_replicas') || 1n];
  if (!isAtLeast(version, 10) || own > max) return max;
  const isEphemeral = text(consumer, 'durable_name') === '' && text(stream, 'retention') !== 'workqueue';
  return own || (isEphemeral && text(stream, 'retention') !== 'interest' ? 1n : max);
}

function tierOf(replicas: bigint): string {
  return `R${replicas}`;
}

/**
 * Returns a note for a change to a replica count that has no tier, because only the server can decide whether it is
 * allowed.
 */
export function tierNote(field: string, replicas: unknown, { account }: RuleContext): string | undefined {
  if (account?.tiers === undefined || field !== 'num_replicas' || tierOf(BigInt(Number(replicas))) in account.tiers)
    return undefined;
  return 'The account has no limits defined for this replica count, so the server may reject the change.';
}

function checkReplicaTier({ desired, server }: RuleInput): Violation | undefined {
  const { replicas } = reservationOf(desired);
  const { tiers = {} } = server.account ?? {};
  const activeTiers = Object.entries(tiers).filter(([, limits]) => limits.maxMemory !== 0 || limits.maxStorage !== 0);
  // If one tier has lost its limits, the server may omit another tier that still has limits.
  if (activeTiers.length === 0 || activeTiers.length < Object.keys(tiers).length || tierOf(replicas) in tiers)
    return undefined;
  const names = activeTiers.map(([name]) => name.slice(1)).sort();
  return violation(
    'num_replicas',
    `The account allows a replica count of ${names.join(' or ')}, not ${replicas} (10120). Change num_replicas.`,
  );
}

function checkStreamCount({ desired, server }: RuleInput): Violation | undefined {
  const { replicas } = reservationOf(desired);
  const max = Number(limitsOf(server, replicas)?.maxStreams ?? 0);
  if (max <= 0 || otherReservations(desired, server).reduce((sum, other) => sum + other.streams, 0) < max)
    return undefined;
  const which = server.account?.tiers === undefined ? '' : ` in tier ${tierOf(replicas)}`;
  return violation(
    'name',
    `The account has reached its limit of ${countOf(max, 'stream')}${which} (10027). ` +
      `Raise the limit, or delete a stream.`,
  );
}

/** Returns the reservations of the other streams that fall under the same limits. */
function otherReservations(desired: JsonObject, { account, streams }: RuleContext): Reservations[] {
  const { replicas } = reservationOf(desired);
  const others = streams.reservedWithout(text(desired, 'name'));
  return account?.tiers === undefined ? others : others.filter((other) => other.replicas === replicas);
}

function checkMaxStreamBytes({ desired, server }: RuleInput): Violation | undefined {
  const { inMemory, replicas } = reservationOf(desired);
  const limits = limitsOf(server, replicas);
  if (limits === undefined) return undefined;
  const bytes = integer(desired, 'max_bytes');
  if (limits.maxBytesRequired && bytes <= 0n)
    return violation('max_bytes', 'The account requires a size limit on every stream (10113). Set max_bytes.');
  const max = BigInt(inMemory ? limits.maxMemoryStreamBytes : limits.maxStorageStreamBytes);
  if (max <= 0n || bytes <= max) return undefined;
  return violation('max_bytes', `The account limits max_bytes to ${max} for this type of stream (10122). Lower it.`);
}

function checkMaxConsumers({ desired, server }: RuleInput): Violation | undefined {
  const max = BigInt(limitsOf(server, reservationOf(desired).replicas)?.maxConsumers ?? 0);
  if (max <= 0n || integer(desired, 'max_consumers') <= max) return undefined;
  return violation(
    'max_consumers',
    `The account allows at most ${countOf(max, 'consumer')} per stream (10026). Lower max_consumers.`,
  );
}

/**
 * Checks the account's memory or storage limit. A stream reserves `max_bytes` for each replica. A stream without
 * `max_bytes` needs one byte when it is created.
 */
function checkReservedBytes({ desired, live, server }: RuleInput): Violation | undefined {
  const { inMemory, replicas, bytes } = reservationOf(desired);
  const limits = limitsOf(server, replicas);
  if (limits === undefined || isUncheckedTierChange(live, replicas, server)) return undefined;
  const max = BigInt(inMemory ? limits.maxMemory : limits.maxStorage);
  if (max < 0n) return undefined;
  const others = otherReservations(desired, server)
    .filter((other) => other.inMemory === inMemory)
    .reduce((sum, other) => sum + other.bytes * countedReplicas(other.replicas, replicas, server), 0n);
  const own = live === undefined && bytes === 0n ? 1n : bytes * countedReplicas(replicas, replicas, server);
  if (others + own <= max) return undefined;
  const [what, code] = inMemory ? ['memory', 10028] : ['storage', 10047];
  return violation(
    'max_bytes num_replicas storage',
    `Not enough ${what}: the account's limit is ${formatBytes(Number(max))}, and other streams reserve ` +
      `${formatBytes(Number(others))} with max_bytes (${code}). Lower max_bytes, or raise the limit.`,
  );
}

/**
 * Returns whether the server skips the check. Before 2.14.5, a stream that moves to another tier by changing its
 * replica count can exceed that tier's limits.
 */
function isUncheckedTierChange(
  live: JsonObject | undefined,
  replicas: bigint,
  { account, version }: RuleContext,
): boolean {
  if (account?.tiers === undefined || live === undefined || isAtLeast(version, 14, 5)) return false;
  return reservationOf(live).replicas !== replicas;
}

/**
 * Returns how many replicas count toward a reservation. From 2.11 to 2.14.4, a cluster counts other streams with this
 * stream's replica count, so only the lower of the two is certain. Since 2.10, tier limits apply to a single replica.
 */
function countedReplicas(replicas: bigint, own: bigint, { account, clustered, version }: RuleContext): bigint {
  if (account?.tiers !== undefined) return isAtLeast(version, 10) ? 1n : replicas;
  const certain = !clustered || !isAtLeast(version, 11) || isAtLeast(version, 14, 5);
  return certain || replicas < own ? replicas : own;
}
