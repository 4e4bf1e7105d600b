import type { AccountLimits, JsonObject } from '../../../model';
import { formatBytes } from '../../../util/formatBytes';
import { isAtLeast } from '../../../util/serverVersion';
import { reservationOf, type Reservations } from './accountStreams';
import { violation, type Judged, type JudgedServer, type Rule, type Violation } from './judgedServer';
import { integer, text } from './normalForm';
import { countOf } from '../../../util/countOf';

/** Account limit rules for creating or updating any stream. */
export const accountRules: readonly Rule[] = [largestStream, consumersOfStream, reservedBytes];

/** Account limit rules that apply only when a stream is created. */
export const accountCreateRules: readonly Rule[] = [replicasWithLimits, streamCount];

/** Returns the account limits for streams with this replica count, or undefined if they are unknown. */
function limitsOf({ account }: JudgedServer, replicas: bigint): AccountLimits | undefined {
  return account?.tiers === undefined ? account?.limits : account.tiers[tierOf(replicas)];
}

/** Returns the account limits for a consumer, which can have fewer replicas than its stream. */
export function limitsOfConsumer(server: JudgedServer, consumer: JsonObject): AccountLimits | undefined {
  const { account, stream, version } = server;
  if (stream === undefined) return account?.tiers === undefined ? account?.limits : undefined;
  return limitsOf(server, replicasOfConsumer(consumer, stream, version));
}

/** Counts the consumers in `others` that fall under the same account limits as this consumer. */
export function countedWith(server: JudgedServer, consumer: JsonObject, others: readonly JsonObject[]): number {
  const { account, stream, version } = server;
  if (account?.tiers === undefined || stream === undefined) return others.length;
  const replicas = replicasOfConsumer(consumer, stream, version);
  return others.filter((other) => replicasOfConsumer(other, stream, version) === replicas).length;
}

/** Returns the replica count that selects a consumer's tier. Servers up to 2.9 use the stream's. */
function replicasOfConsumer(consumer: JsonObject, stream: JsonObject, version: string): bigint {
  const [own, most] = [integer(consumer, 'num_replicas'), integer(stream, 'num_replicas') || 1n];
  if (!isAtLeast(version, 10) || own > most) return most;
  const isEphemeral = text(consumer, 'durable_name') === '' && text(stream, 'retention') !== 'workqueue';
  return own || (isEphemeral && text(stream, 'retention') !== 'interest' ? 1n : most);
}

function tierOf(replicas: bigint): string {
  return `R${replicas}`;
}

/**
 * Returns a note for a change to a replica count that has no tier, because only the server can decide whether it is
 * allowed.
 */
export function tierNote(field: string, replicas: unknown, { account }: JudgedServer): string | undefined {
  if (account?.tiers === undefined || field !== 'num_replicas' || tierOf(BigInt(Number(replicas))) in account.tiers)
    return undefined;
  return 'The account has no limits defined for this replica count, so the server may reject the change.';
}

function replicasWithLimits({ wanted, server }: Judged): Violation | undefined {
  const { replicas } = reservationOf(wanted);
  const { tiers = {} } = server.account ?? {};
  const held = Object.entries(tiers).filter(([, limits]) => limits.maxMemory !== 0 || limits.maxStorage !== 0);
  // If one tier has lost its limits, the server may omit another tier that still has limits.
  if (held.length === 0 || held.length < Object.keys(tiers).length || tierOf(replicas) in tiers) return undefined;
  const names = held.map(([name]) => name.slice(1)).sort();
  return violation(
    'num_replicas',
    `The account allows a replica count of ${names.join(' or ')}, not ${replicas} (10120). Change num_replicas.`,
  );
}

function streamCount({ wanted, server }: Judged): Violation | undefined {
  const { replicas } = reservationOf(wanted);
  const most = Number(limitsOf(server, replicas)?.maxStreams ?? 0);
  if (most <= 0 || othersOf(wanted, server).reduce((sum, other) => sum + other.streams, 0) < most) return undefined;
  const which = server.account?.tiers === undefined ? '' : ` in tier ${tierOf(replicas)}`;
  return violation(
    'name',
    `The account has reached its limit of ${countOf(most, 'stream')}${which} (10027). ` +
      `Raise the limit, or delete a stream.`,
  );
}

/** Returns the reservations of the other streams that fall under the same limits. */
function othersOf(wanted: JsonObject, { account, streams }: JudgedServer): Reservations[] {
  const { replicas } = reservationOf(wanted);
  const others = streams.reservedWithout(text(wanted, 'name'));
  return account?.tiers === undefined ? others : others.filter((other) => other.replicas === replicas);
}

function largestStream({ wanted, server }: Judged): Violation | undefined {
  const { inMemory, replicas } = reservationOf(wanted);
  const limits = limitsOf(server, replicas);
  if (limits === undefined) return undefined;
  const bytes = integer(wanted, 'max_bytes');
  if (limits.maxBytesRequired && bytes <= 0n)
    return violation('max_bytes', 'The account requires a size limit on every stream (10113). Set max_bytes.');
  const most = BigInt(inMemory ? limits.maxMemoryStreamBytes : limits.maxStorageStreamBytes);
  if (most <= 0n || bytes <= most) return undefined;
  return violation('max_bytes', `The account limits max_bytes to ${most} for this type of stream (10122). Lower it.`);
}

function consumersOfStream({ wanted, server }: Judged): Violation | undefined {
  const most = BigInt(limitsOf(server, reservationOf(wanted).replicas)?.maxConsumers ?? 0);
  if (most <= 0n || integer(wanted, 'max_consumers') <= most) return undefined;
  return violation(
    'max_consumers',
    `The account allows at most ${countOf(most, 'consumer')} per stream (10026). Lower max_consumers.`,
  );
}

/**
 * Checks the account's memory or storage limit. A stream reserves `max_bytes` for each replica. A stream without
 * `max_bytes` needs one byte when it is created.
 */
function reservedBytes({ wanted, live, server }: Judged): Violation | undefined {
  const { inMemory, replicas, bytes } = reservationOf(wanted);
  const limits = limitsOf(server, replicas);
  if (limits === undefined || entersUncounted(live, replicas, server)) return undefined;
  const most = BigInt(inMemory ? limits.maxMemory : limits.maxStorage);
  if (most < 0n) return undefined;
  const others = othersOf(wanted, server)
    .filter((other) => other.inMemory === inMemory)
    .reduce((sum, other) => sum + other.bytes * countedReplicas(other.replicas, replicas, server), 0n);
  const own = live === undefined && bytes === 0n ? 1n : bytes * countedReplicas(replicas, replicas, server);
  if (others + own <= most) return undefined;
  const [what, code] = inMemory ? ['memory', 10028] : ['storage', 10047];
  return violation(
    'max_bytes num_replicas storage',
    `Not enough ${what}: the account's limit is ${formatBytes(Number(most))}, and other streams reserve ` +
      `${formatBytes(Number(others))} with max_bytes (${code}). Lower max_bytes, or raise the limit.`,
  );
}

/**
 * Returns whether the server skips the check. Before 2.14.5, a stream that moves to another tier by changing its
 * replica count can exceed that tier's limits.
 */
function entersUncounted(live: JsonObject | undefined, replicas: bigint, { account, version }: JudgedServer): boolean {
  if (account?.tiers === undefined || live === undefined || isAtLeast(version, 14, 5)) return false;
  return reservationOf(live).replicas !== replicas;
}

/**
 * Returns how many replicas count toward a reservation. From 2.11 to 2.14.4, a cluster counts other streams with this
 * stream's replica count, so only the lower of the two is certain. Since 2.10, tier limits apply to a single replica.
 */
function countedReplicas(replicas: bigint, own: bigint, { account, clustered, version }: JudgedServer): bigint {
  if (account?.tiers !== undefined) return isAtLeast(version, 10) ? 1n : replicas;
  const certain = !clustered || !isAtLeast(version, 11) || isAtLeast(version, 14, 5);
  return certain || replicas < own ? replicas : own;
}
