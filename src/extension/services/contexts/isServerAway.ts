import type { BackupError } from '../../../engine';

/** Whether nobody answered: that may be otherwise a moment later, without anybody changing the context. */
export function isServerAway({ code }: BackupError): boolean {
  return code === 'connectionRefused' || code === 'connectionLost' || code === 'timeout';
}
