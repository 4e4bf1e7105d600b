import { tierNameOf } from '../../../config/verdict/server/accountRules';
import { integerField } from '../../../config/verdict/server/normalForm';
import { BackupError } from '../../../errors';
import type { StreamConfig } from '../../../model';
import { formatBytes } from '../../../util/text/formatBytes';
import { computeStoredBytes } from './storedBytes';
import type { StreamToRestore, TargetServer } from './targetServer';

/** The account limit that applies to a stream. Byte counts include all replicas. */
interface Quota {
  /** Negative if unlimited. */
  limit: number;
  /** Bytes in use, including those of the streams that the plan restores earlier. */
  used: number;
  /** Name of the limit tier, if the account has tiered limits. */
  tier?: string;
}

/**
 * Checks that the account has enough storage for the stream. Ignores the server's own limits, which clients cannot read.
 *
 * @throws BackupError `serverError`
 */
export function checkQuota(stream: StreamToRestore, server: TargetServer): void {
  const { name, storage } = stream.config;
  const quota = findQuota(stream.config, server);
  if (quota === undefined || quota.limit < 0) return;
  const { limit, used, tier } = quota;
  const [storageType, code] = storage === 'memory' ? ['memory', 10028] : ['file storage', 10047];
  const storageLabel = tier === undefined ? storageType : `${storageType} in tier ${tier}`;
  const streamBytes = computeStoredBytes(stream)[storage === 'memory' ? 'memory' : 'file'];
  const createRejection = (text: string) =>
    new BackupError('serverError', `Stream ${name} ${text}`, { serverCode: code });
  if (limit === 0)
    throw createRejection(`needs ${storageLabel}, and the account has no ${storageLabel}. Raise the account's limit.`);
  if (used + streamBytes > limit) {
    const usageText = `the account uses ${formatBytes(used)} of ${formatBytes(limit)}`;
    throw createRejection(
      `needs ${formatBytes(streamBytes)} of ${storageLabel}; ${usageText}. Free space or raise the limit.`,
    );
  }
  const reserved = computeReservedBytes(stream, server, quota);
  if (reserved + streamBytes <= limit) return;
  throw createRejection(
    `needs ${formatBytes(streamBytes)} of ${storageLabel} during the restore, in addition to the ${formatBytes(reserved)} that ` +
      `streams reserve with max_bytes. The account limit is ${formatBytes(limit)}. Lower max_bytes, or raise the limit.`,
  );
}

/** Returns undefined if the account has no limit tier for the stream, which the configuration rules report. */
function findQuota(config: StreamConfig, { account, plannedBytes, rules }: TargetServer): Quota | undefined {
  const [limitKey, usageKey, plannedKey] =
    config.storage === 'memory'
      ? (['maxMemory', 'memory', 'memory'] as const)
      : (['maxStorage', 'storage', 'file'] as const);
  if (account.tiers === undefined)
    return { limit: Number(account.limits[limitKey]), used: account[usageKey] + plannedBytes[plannedKey] };
  const replicas = config.num_replicas || 1;
  const tier = tierNameOf(replicas);
  const limits = account.tiers[tier];
  if (limits === undefined) return undefined;
  const used = (account.tierUsage?.[tier]?.[usageKey] ?? 0) + (plannedBytes.byTier?.[tier]?.[plannedKey] ?? 0);
  return { limit: Number(limits[limitKey]) * (rules.tierLimitsArePerReplica ? replicas : 1), used, tier };
}

/**
 * Returns the reserved bytes that count against the account's limit during the restore, in addition to the restored
 * messages.
 */
function computeReservedBytes(
  { config, summary }: StreamToRestore,
  { rules, streams }: TargetServer,
  { tier }: Quota,
): number {
  const inMemory = config.storage === 'memory';
  const others = streams
    .reservedWithout(config.name)
    .filter((each) => each.inMemory === inMemory && (tier === undefined || tierNameOf(each.replicas) === tier));
  const reserved = others.reduce((sum, { bytes, replicas }) => sum + Number(bytes * replicas), 0);
  if (summary.format === 'v2') return reserved;
  if (!rules.restoreCountsMaxBytes) return 0;
  const streamBytes = integerField(config, 'max_bytes');
  return reserved + (streamBytes > 0n ? Number(streamBytes) * (config.num_replicas ?? 1) : 0);
}
