import type { BackupError, ErrorCode } from '../../errors';

/** What came is not whole, or is not what was announced. */
const spoilt = new Set<ErrorCode>(['archiveTruncated', 'archiveDamaged', 'archiveMismatch']);

/**
 * Whether the same snapshot may well succeed when it is asked for again. Servers up to 2.14 give one up because something
 * happened to the stream: a consumer was deleted (2.14.9), a limit removed messages (2.9.10). Where nobody answers, the link
 * or the disk fails, or the server refuses, it would end as before.
 */
export function isWorthAnother({ code, serverCode }: BackupError): boolean {
  return spoilt.has(code) || (code === 'serverError' && serverCode === undefined);
}

/** From 2.15 on, a clustered server abandons the whole snapshot if one consumer does not answer. The error has no code. */
export function isConsumerUnreachable({ message }: BackupError): boolean {
  return message.includes('failed to get consumer state');
}
