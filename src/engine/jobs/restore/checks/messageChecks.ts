import { integerField } from '../../../config/verdict/server/normalForm';
import { BackupError } from '../../../errors';
import { formatBytes } from '../../../util/formatBytes';
import { findNotRestorableReason } from '../../run/notRestorable';
import type { StreamToRestore, TargetServer } from './targetServer';

/**
 * Checks for individual messages that would abort the restore of a V2 archive after all earlier messages are already
 * stored. V1 archives need no check, because servers accept their blocks as they are.
 *
 * @throws BackupError `notSupported`
 */
export function checkMessages({ config, summary }: StreamToRestore, { maxPayload }: TargetServer): void {
  const { format, largest } = summary;
  if (format !== 'v2') return;
  const createRejection = (text: string, option?: string) =>
    new BackupError('notSupported', `Stream ${config.name}: ${text}`, option === undefined ? {} : { option });
  const reason = findNotRestorableReason(summary);
  if (reason !== undefined) throw createRejection(reason);
  if (largest === undefined) return;
  const size = `message ${largest.seq} is ${formatBytes(largest.size)} (${largest.size} bytes)`;
  const maxMessageSize = integerField(config, 'max_msg_size');
  if (maxMessageSize > 0n && BigInt(largest.size) > maxMessageSize) {
    const advice = `Restore the stream with a max_msg_size of ${largest.size} or more.`;
    throw createRejection(`${size}, but the stream's max_msg_size is ${maxMessageSize}. ${advice}`, 'config');
  }
  if (maxPayload !== undefined && largest.size > maxPayload) {
    const advice = `Set max_payload to ${largest.size} or more in the server's configuration.`;
    throw createRejection(`${size}, but the server accepts at most ${maxPayload} bytes (max_payload). ${advice}`);
  }
}
