import { basename, dirname } from 'node:path';
import {
  formatBytes,
  groupDigits,
  type AccountInfo,
  type ConsumerInfo,
  type Integer,
  type StreamConfig,
  type StreamInfo,
} from '../../engine';
import { countOf, phrase } from './format';
import { t } from './l10n';

/** What a stream is, beyond a plain one. */
export type StreamKind = 'keyValue' | 'objects' | 'mirror' | 'sourced' | 'memory' | 'plain';

export function kindOf(config: StreamConfig): StreamKind {
  if (config.name.startsWith('KV_')) return 'keyValue';
  if (config.name.startsWith('OBJ_')) return 'objects';
  if (config.mirror) return 'mirror';
  if (config.sources && config.sources.length > 0) return 'sourced';
  return config.storage === 'memory' ? 'memory' : 'plain';
}

/** The same in words, for those who do not see an icon. */
export const streamKindNames: Readonly<Record<StreamKind, string>> = {
  keyValue: t('KV bucket'),
  objects: t('object bucket'),
  mirror: t('mirror'),
  sourced: t('sourced stream'),
  memory: t('stream in memory'),
  plain: t('stream'),
};

/** `12,345 messages · 1.2 GiB · R3`: what a narrow view has room for; one replica needs no word. */
export function describeStream({ config, state }: StreamInfo): string {
  const { num_replicas: replicas = 1 } = config;
  return phrase(countOf(state.messages, 'message'), formatBytes(state.bytes), replicas > 1 ? `R${replicas}` : '');
}

/** `pull · 5 pending · 2 unacknowledged` */
export function describeConsumer(consumer: ConsumerInfo): string {
  return phrase(consumer.config['deliver_subject'] ? t('push') : t('pull'), describeBacklog(consumer));
}

/** `5 pending · 2 unacknowledged · ephemeral` */
export function describeBacklog({ config, position }: ConsumerInfo): string {
  return phrase(
    t('{0} pending', groupDigits(position.pending ?? 0)),
    position.ackPending > 0 ? t('{0} unacknowledged', groupDigits(position.ackPending)) : '',
    position.redelivered > 0 ? t('{0} redelivered', groupDigits(position.redelivered)) : '',
    config.durable_name === undefined ? t('ephemeral') : '',
  );
}

/** `file 1.2 GiB of 10 GiB · memory 5 MiB · 3 streams · 5 consumers`: what runs out first is not what a narrow view cuts. */
export function describeAccount(account: AccountInfo): string {
  const { limits, memory } = account;
  return phrase(
    t('file {0}', bytesOfLimit(account.storage, limits.maxStorage)),
    memory > 0 || limited(limits.maxMemory) ? t('memory {0}', bytesOfLimit(memory, limits.maxMemory)) : '',
    countOfLimit(account.streams, limits.maxStreams, (count) => countOf(count, 'stream')),
    countOfLimit(account.consumers, limits.maxConsumers, (count) => countOf(count, 'consumer')),
  );
}

/** The largest part of a limit that is used, 0 to 1; 0 without limits. */
export function fullness({ memory, storage, streams, consumers, limits }: AccountInfo): number {
  const parts: [number, Integer][] = [
    [memory, limits.maxMemory],
    [storage, limits.maxStorage],
    [streams, limits.maxStreams],
    [consumers, limits.maxConsumers],
  ];
  return Math.max(0, ...parts.map(([used, limit]) => (limited(limit) ? used / Number(limit) : 0)));
}

/** `1.2 GiB of 10 GiB`; without a limit the use alone. */
export function bytesOfLimit(used: number, limit: Integer): string {
  return limited(limit) ? t('{0} of {1}', formatBytes(used), formatBytes(Number(limit))) : formatBytes(used);
}

function countOfLimit(used: number, limit: Integer, counted: (count: number) => string): string {
  if (!limited(limit)) return counted(used);
  return t('{0} of {1}', groupDigits(used), counted(Number(limit)));
}

/** The server says -1 for no limit; 0 comes from servers that have none set. */
function limited(limit: Integer): boolean {
  return limit > 0;
}

/** `config` in a context's folder is named for the context, any other folder for itself. */
export function nameOfConfigurationFolder(path: string): string {
  const name = basename(path);
  return name === 'config' || name === 'undo' ? nameOfContextFolder(dirname(path)) : name;
}

/** `a:b` of `a%3Ab`, as the name of a context's folder is escaped. */
export function nameOfContextFolder(path: string): string {
  const name = basename(path);
  try {
    return decodeURIComponent(name);
  } catch {
    return name;
  }
}
