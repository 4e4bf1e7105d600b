import { BackupError } from '../../errors';
import type { ConnectionSettings } from '../../model';

/** Leading tokens of the read-only JetStream API requests. */
const readOnlyRequests: readonly (readonly string[])[] = [
  ['INFO'],
  ['STREAM', 'INFO'],
  ['STREAM', 'LIST'],
  ['STREAM', 'NAMES'],
  ['STREAM', 'MSG', 'GET'],
  ['STREAM', 'SNAPSHOT'],
  ['CONSUMER', 'INFO'],
  ['CONSUMER', 'LIST'],
  ['CONSUMER', 'NAMES'],
  ['DIRECT', 'GET'],
];

/**
 * Prefix for the names of nonexistent streams and consumers in dry-run requests. It is random for each process, so that
 * no real stream or consumer can deliberately be given a matching name.
 */
const unusedNamePrefix = `dry-run-${crypto.randomUUID().slice(0, 8)}-`;

/** Returns a name that no stream or consumer will ever have, so that a request for it has no effect. */
export function generateUnusedName(): string {
  return `${unusedNamePrefix}${crypto.randomUUID()}`;
}

const backupConsumerPrefix = 'jetstream-backup-reader-';

/** Returns a unique name for the temporary consumer with which a backup reads messages. */
export function generateBackupConsumerName(): string {
  return `${backupConsumerPrefix}${crypto.randomUUID()}`;
}

export function isBackupConsumerName(name: string): boolean {
  return name.startsWith(backupConsumerPrefix) && name.length === backupConsumerPrefix.length + 36;
}

/** Returns the consumers that are not the temporary consumer of a backup. */
export function withoutBackupConsumers<T extends { name: string }>(consumers: readonly T[]): T[] {
  return consumers.filter(({ name }) => !isBackupConsumerName(name));
}

/**
 * Rejects a request that could change something in a read-only context. Only requests known to be read-only are
 * allowed.
 *
 * @param tokens Subject tokens of a JetStream API request, without the prefix.
 * @throws BackupError `readOnlyContext`
 */
export function assertReadOnlyRequest(
  { context, allowsBackupConsumer }: Pick<ConnectionSettings, 'context' | 'allowsBackupConsumer'>,
  tokens: readonly string[],
): void {
  if (readOnlyRequests.some((known) => known.every((token, index) => tokens[index] === token))) return;
  if (tokens.some((token) => token.startsWith(unusedNamePrefix))) return;
  if (allowsBackupConsumer === true && tokens[0] === 'CONSUMER' && isBackupConsumerName(tokens.at(-1) ?? '')) return;
  throw readOnlyContextError(context);
}

/**
 * Rejects a write operation on a read-only context before it starts.
 *
 * @throws BackupError `readOnlyContext`
 */
export function assertWritable({ context, readOnly }: ConnectionSettings): void {
  if (readOnly === true) throw readOnlyContextError(context);
}

/** Creates the error for a write to a read-only context, with advice on how to change the setting. */
export function readOnlyContextError(context: string): BackupError {
  const advice = 'Use another context, or remove this one from the user setting "jetstream.readOnlyContexts".';
  return new BackupError('readOnlyContext', `Context "${context}" is read-only, so changes are not allowed. ${advice}`);
}
