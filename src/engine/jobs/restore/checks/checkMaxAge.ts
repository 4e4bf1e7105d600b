import { BackupError } from '../../../errors';
import type { StreamConfig, StreamState } from '../../../model';
import { formatDuration } from '../../../util/formatDuration';

/**
 * Rejects a backup whose messages are all older than `max_age`, because the server would delete them as soon as they
 * are restored.
 *
 * @throws BackupError `archiveMismatch`
 */
export function checkMaxAge(config: StreamConfig, { lastTime }: Pick<StreamState, 'lastTime'>, now: Date): void {
  const maxAge = BigInt(config.max_age ?? 0);
  if (maxAge <= 0n || !isBefore(lastTime, now.getTime() - Number(maxAge / 1_000_000n))) return;
  const text =
    `Stream ${config.name}: the server would delete all messages immediately, because max_age is ${formatDuration(maxAge)} ` +
    `and the newest message is from ${lastTime}. Restore it with a longer max_age, or with max_age 0.`;
  throw new BackupError('archiveMismatch', text, { option: 'config' });
}

/** Returns whether `time` is set and earlier than `milliseconds`. Go's zero time counts as unset. */
function isBefore(time: string, milliseconds: number): boolean {
  return time !== '' && !time.startsWith('0001-') && Date.parse(time) < milliseconds;
}
