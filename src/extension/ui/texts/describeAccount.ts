import { basename, dirname } from 'node:path';
import type { AccountInfo, ConsumerInfo, Integer, StreamConfig } from '../../../engine';
import { formatBytes, groupDigits } from '../../../engine/helpers';
import { countOf, joinWithDots } from '../format';
import { t } from '../l10n';

/** The special role or storage type of a stream, or `plain` if it has none. */
export type StreamKind = 'keyValue' | 'objects' | 'mirror' | 'sourced' | 'memory' | 'plain';

export function streamKindOf(config: StreamConfig): StreamKind {
  if (config.name.startsWith('KV_')) return 'keyValue';
  if (config.name.startsWith('OBJ_')) return 'objects';
  if (config.mirror) return 'mirror';
  if (config.sources && config.sources.length > 0) return 'sourced';
  return config.storage === 'memory' ? 'memory' : 'plain';
}

/** Display names of the stream kinds, for users who cannot see the icon. */
export const streamKindNames: Readonly<Record<StreamKind, string>> = {
  keyValue: t('KV bucket'),
  objects: t('object store'),
  mirror: t('mirror'),
  sourced: t('sourced stream'),
  memory: t('in-memory stream'),
  plain: t('stream'),
};

/** Summarizes a consumer: `pull · 5 pending · 2 unacknowledged`. */
export function describeConsumer({ config, position }: ConsumerInfo): string {
  return joinWithDots(
    config['deliver_subject'] ? t('push') : t('pull'),
    t('{0} pending', groupDigits(position.pending ?? 0)),
    position.ackPending > 0 ? t('{0} unacknowledged', groupDigits(position.ackPending)) : '',
    position.redelivered > 0 ? t('{0} redelivered', groupDigits(position.redelivered)) : '',
    config.durable_name === undefined ? t('ephemeral') : '',
  );
}

/** Summarizes an account's usage: `file 1.2 GiB of 10 GiB · memory 5 MiB · 3 streams · 5 consumers`. */
export function describeAccount(account: AccountInfo): string {
  const { limits, memory } = account;
  return joinWithDots(
    t('file {0}', formatByteUsage(account.storage, limits.maxStorage)),
    memory > 0 || isLimited(limits.maxMemory) ? t('memory {0}', formatByteUsage(memory, limits.maxMemory)) : '',
    formatCountUsage(account.streams, limits.maxStreams, (count) => countOf(count, 'stream')),
    formatCountUsage(account.consumers, limits.maxConsumers, (count) => countOf(count, 'consumer')),
  );
}

/** Returns the highest usage ratio across the account's limits, from 0 to 1. Returns 0 if there are no limits. */
export function maxUsageRatio({ memory, storage, streams, consumers, limits }: AccountInfo): number {
  const parts: [number, Integer][] = [
    [memory, limits.maxMemory],
    [storage, limits.maxStorage],
    [streams, limits.maxStreams],
    [consumers, limits.maxConsumers],
  ];
  return Math.max(0, ...parts.map(([used, limit]) => (isLimited(limit) ? used / Number(limit) : 0)));
}

/** Formats usage as `1.2 GiB of 10 GiB`, or only the usage if there is no limit. */
export function formatByteUsage(used: number, limit: Integer): string {
  return isLimited(limit) ? t('{0} of {1}', formatBytes(used), formatBytes(Number(limit))) : formatBytes(used);
}

export function formatCountUsage(used: number, limit: Integer, formatCount: (count: number) => string): string {
  if (!isLimited(limit)) return formatCount(used);
  return t('{0} of {1}', groupDigits(used), formatCount(Number(limit)));
}

/** Returns whether a limit is in effect. The server reports -1 for unlimited, and 0 if no limit is set. */
function isLimited(limit: Integer): boolean {
  return limit > 0;
}

/**
 * Returns the display name of a configuration folder: the context name for a context's `config` or `undo` folder, and
 * otherwise the folder name.
 */
export function nameOfConfigurationFolder(path: string): string {
  const name = basename(path);
  return name === 'config' || name === 'undo' ? nameOfContextFolder(dirname(path)) : name;
}

/** Returns the context name for a context's folder by unescaping the folder name, so that `a%3Ab` becomes `a:b`. */
export function nameOfContextFolder(path: string): string {
  const name = basename(path);
  try {
    return decodeURIComponent(name);
  } catch {
    return name;
  }
}
