import { BackupError } from '../../../errors';
import type { StreamConfig, StreamState } from '../../../model';
import { formatDuration } from '../../../util/formatDuration';

/**
 * Rejects a backup whose messages are all older than `max_age`, because the server would delete them as soon as they
 * are restored.
 *
 * @throws BackupError `archiveMismatch`
 */
export function checkAge(config: StreamConfig, { lastTime }: Pick<StreamState, 'lastTime'>, now: Date): void {
  const age = BigInt(config.max_age ?? 0);
  if (age <= 0n || !isBefore(lastTime, now.getTime() - Number(age / 1_000_000n))) return;
  const text =
    `Stream ${config.name}: max_age is ${formatDuration(age)} and its newest message is of ${lastTime}, so the server ` +
    `would drop all of them at once. Restore it with a configuration whose max_age is longer, or 0.`;
  throw new BackupError('archiveMismatch', text, { option: 'config' });
}

/** Returns whether `time` is set and earlier than `milliseconds`. Go's zero time counts as unset. */
function isBefore(time: string, milliseconds: number): boolean {
  return time !== '' && !time.startsWith('0001-') && Date.parse(time) < milliseconds;
}
