import { integerField } from '../../../config/verdict/server/normalForm';
import { BackupError } from '../../../errors';
import { formatBytes } from '../../../util/formatBytes';
import { computeStoredBytes } from './storedBytes';
import type { StreamToRestore, TargetServer } from './targetServer';

/**
 * Checks that the account has enough storage for the stream. Ignores the server's own limits. Accounts with tiered
 * limits do not report their usage, so the check is left to the server for them.
 *
 * @throws BackupError `serverError`
 */
export function checkQuota(stream: StreamToRestore, server: TargetServer): void {
  const { account, plannedBytes: planned } = server;
  if (account.tiers !== undefined) return;
  const { name, storage } = stream.config;
  const requiredBytes = computeStoredBytes(stream);
  const [storageLabel, code, maxBytes, used, streamBytes] =
    storage === 'memory'
      ? (['memory', 10028, account.limits.maxMemory, account.memory + planned.memory, requiredBytes.memory] as const)
      : ([
          'file storage',
          10047,
          account.limits.maxStorage,
          account.storage + planned.file,
          requiredBytes.file,
        ] as const);
  const createRejection = (text: string) =>
    new BackupError('serverError', `Stream ${name} ${text}`, { serverCode: code });
  const limit = Number(maxBytes);
  if (limit < 0) return;
  if (limit === 0)
    throw createRejection(`needs ${storageLabel}, and the account has no ${storageLabel}. Raise the account's limit.`);
  if (used + streamBytes > limit) {
    const usageText = `the account uses ${formatBytes(used)} of ${formatBytes(limit)}`;
    throw createRejection(
      `needs ${formatBytes(streamBytes)} of ${storageLabel}; ${usageText}. Free space or raise the limit.`,
    );
  }
  const reserved = computeReservedBytes(stream, server);
  if (reserved + streamBytes <= limit) return;
  throw createRejection(
    `needs ${formatBytes(streamBytes)} of ${storageLabel} during the restore, in addition to the ${formatBytes(reserved)} that ` +
      `streams reserve with max_bytes. The account limit is ${formatBytes(limit)}. Lower max_bytes, or raise the limit.`,
  );
}

/**
 * Returns the reserved bytes that count against the account's limit during the restore, in addition to the restored
 * messages.
 */
function computeReservedBytes({ config, summary }: StreamToRestore, { rules, streams }: TargetServer): number {
  const inMemory = config.storage === 'memory';
  const others = streams.reservedWithout(config.name).filter((each) => each.inMemory === inMemory);
  const reserved = others.reduce((sum, { bytes, replicas }) => sum + Number(bytes * replicas), 0);
  if (summary.format === 'v2') return reserved;
  if (!rules.restoreCountsMaxBytes) return 0;
  const streamBytes = integerField(config, 'max_bytes');
  return reserved + (streamBytes > 0n ? Number(streamBytes) * (config.num_replicas ?? 1) : 0);
}
