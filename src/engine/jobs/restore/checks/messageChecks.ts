import { BackupError } from '../../../errors';
import { findNotRestorableReason } from '../../source/notRestorable';
import type { StreamToRestore, TargetServer } from './targetServer';

/**
 * Checks for individual messages that would abort the restore of a V2 archive after all earlier messages are already
 * stored. V1 archives need no check, because servers accept their blocks as they are.
 *
 * @throws BackupError `notSupported`
 */
export function checkMessages({ config, summary }: StreamToRestore, { maxPayload }: TargetServer): void {
  const reason = findNotRestorableReason(summary, { config, maxPayload });
  if (reason !== undefined) throw new BackupError('notSupported', `Stream ${config.name}: ${reason}`);
}
