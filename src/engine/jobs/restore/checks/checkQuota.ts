import { tierNameOf } from '../../../config/verdict/server/accountRules';
import { BackupError } from '../../../errors';
import type { StreamConfig } from '../../../model';
import { serverCodes } from '../../../nats/api/apiRequest';
import { formatBytes } from '../../../util/text/format';
import { hasDueInactiveTtls } from './limitRemovals';
import { listUploadVariants, reservedBytesOf, type UploadVariant } from './listUploadVariants';
import { computeStoredBytes, estimateGapBytes, type SizedStream } from './storedBytes';
import type { StreamToRestore, TargetServer } from './targetServer';

/** Allowance for the files of a V1 archive that hold no messages. */
const v1MetadataBytes = 16 * 1024;

/** The account limit that applies to a stream. Byte counts include all replicas. */
interface Quota {
  /** Negative if unlimited. */
  limit: number;
  /** Bytes in use, including those of the streams that the plan restores earlier. */
  used: number;
  /** Name of the limit tier, if the account has tiered limits. */
  tier?: string;
  isMaxBytesRequired: boolean;
}

/**
 * Checks that the account has enough storage for the stream. The server's own limits need a `SpaceProbe`.
 *
 * @returns The ways to upload the stream that the account allows, the preferred one first.
 * @throws BackupError `serverError`
 */
export function checkQuota(stream: SizedStream, server: TargetServer): UploadVariant[] {
  const { name, storage } = stream.config;
  const quota = findQuota(stream.config, server);
  const variants = listUploadVariants(stream, server.rules, quota?.isMaxBytesRequired === true);
  if (quota === undefined || quota.limit < 0) return variants;
  const { limit, used, tier } = quota;
  const { storageType, code } = storageTermsOf(stream.config);
  const storageLabel = tier === undefined ? storageType : `${storageType} in tier ${tier}`;
  const streamBytes = computeStoredBytes(stream)[storage === 'memory' ? 'memory' : 'file'];
  const createRejection = (text: string) =>
    new BackupError('serverError', `Stream ${name} ${text}`, { serverCode: code });
  if (limit === 0)
    throw createRejection(`needs ${storageLabel}, and the account has no ${storageLabel}. Raise the account's limit.`);
  if (used + streamBytes > limit) {
    const usageText = `the account uses ${formatBytes(used)} of ${formatBytes(limit)}`;
    const advice =
      server.clustered && server.unresponsiveStreams.size > 0
        ? 'The bytes of a lost server still count, so raise the limit first.'
        : 'Free space or raise the limit.';
    throw createRejection(`needs ${formatBytes(streamBytes)} of ${storageLabel}; ${usageText}. ${advice}`);
  }
  const replicas = stream.config.num_replicas || 1;
  const reserved = computeOtherReservations(stream.config, server, quota);
  // The configuration rules check the stream's final `max_bytes`.
  const fitting = variants.filter(({ uploadBytes }) => uploadBytes === 0 || reserved + uploadBytes * replicas <= limit);
  // The extra byte of `updateReservesExtraByte` does not count against the account, but a probe for it would.
  const maxPeakBytes = Math.max(reservedBytesOf(stream.config), Math.floor((limit - reserved) / replicas));
  if (fitting.length > 0)
    return fitting.map((each) => ({ ...each, peakBytes: Math.min(each.peakBytes, maxPeakBytes) }));
  const needed = Math.min(...variants.map(({ uploadBytes }) => uploadBytes)) * replicas;
  throw createRejection(
    `needs ${formatBytes(needed)} of ${storageLabel} during the restore, in addition to the ${formatBytes(reserved)} that other ` +
      `streams reserve with max_bytes. The account limit is ${formatBytes(limit)}. Raise it${reserved > 0 ? ', or lower max_bytes of another stream' : ''}.`,
  );
}

/** Returns the ways to upload a V1 copy of a V2 archive that the account allows. The size of the copy is an estimate. */
export function listV1Variants(stream: StreamToRestore, server: TargetServer): UploadVariant[] {
  const { config, summary } = stream;
  if (summary.format !== 'v2' || config.storage === 'memory') return [];
  // A standalone server starts a V1 upload before it has loaded all consumers, so it can remove the messages of the last ones.
  if (config.retention === 'interest' && !server.clustered && !hasDueInactiveTtls(summary, config)) return [];
  const uncompressedBytes =
    Math.max(summary.uncompressedBytes, summary.bytes) + estimateGapBytes(summary) + v1MetadataBytes;
  try {
    return checkQuota({ ...stream, summary: { ...summary, format: 'v1', uncompressedBytes } }, server);
  } catch {
    return [];
  }
}

/** Returns the name of a stream's storage type, the server's setting for its size, and the `err_code` for a lack of it. */
export function storageTermsOf({ storage }: StreamConfig): { storageType: string; setting: string; code: number } {
  return storage === 'memory'
    ? { storageType: 'memory', setting: 'max_memory_store', code: serverCodes.insufficientMemory }
    : { storageType: 'file storage', setting: 'max_file_store', code: serverCodes.insufficientStorage };
}

/** Returns undefined if the account has no limit tier for the stream, which the configuration rules report. */
export function findQuota(
  config: StreamConfig,
  { account, plannedBytes, rules }: Pick<TargetServer, 'account' | 'plannedBytes' | 'rules'>,
): Quota | undefined {
  const [limitKey, usageKey, plannedKey] =
    config.storage === 'memory'
      ? (['maxMemory', 'memory', 'memory'] as const)
      : (['maxStorage', 'storage', 'file'] as const);
  if (account.tiers === undefined)
    return {
      limit: Number(account.limits[limitKey]),
      used: account[usageKey] + plannedBytes[plannedKey],
      isMaxBytesRequired: account.limits.maxBytesRequired,
    };
  const replicas = config.num_replicas || 1;
  const tier = tierNameOf(replicas);
  const limits = account.tiers[tier];
  if (limits === undefined) return undefined;
  const used = (account.tierUsage?.[tier]?.[usageKey] ?? 0) + (plannedBytes.byTier?.[tier]?.[plannedKey] ?? 0);
  return {
    limit: Number(limits[limitKey]) * (rules.tierLimitsArePerReplica ? replicas : 1),
    used,
    tier,
    isMaxBytesRequired: limits.maxBytesRequired,
  };
}

/** Returns the bytes that the other streams reserve of the same account limit. */
function computeOtherReservations(config: StreamConfig, { streams }: TargetServer, { tier }: Quota): number {
  const inMemory = config.storage === 'memory';
  const others = streams
    .reservedWithout(config.name)
    .filter((each) => each.inMemory === inMemory && (tier === undefined || tierNameOf(each.replicas) === tier));
  return others.reduce((sum, { bytes, replicas }) => sum + Number(bytes * replicas), 0);
}
