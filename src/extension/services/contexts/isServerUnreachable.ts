import type { BackupError } from '../../../engine';

/**
 * Returns whether an error means that the server is unreachable, which can resolve without any change to the context.
 */
export function isServerUnreachable({ code }: BackupError): boolean {
  return code === 'connectionRefused' || code === 'connectionLost' || code === 'timeout';
}
