import { BackupError } from '../../../errors';
import type { ArchiveSummary, StreamConfig } from '../../../model';
import { formatDuration } from '../../../util/text/formatDuration';
import { haveAllExpired, lastTimeOf } from './limitRemovals';

/**
 * Rejects an override of `max_age` that would delete every message of a backup whose own `max_age` keeps some. The
 * likely cause is a wrong unit.
 *
 * @param saved The configuration in the backup.
 * @param now Current time in milliseconds since the Unix epoch.
 * @throws BackupError `invalidOption`
 */
export function checkMaxAge(sent: StreamConfig, saved: StreamConfig, summary: ArchiveSummary, now: number): void {
  if (!haveAllExpired(summary, sent, now) || haveAllExpired(summary, saved, now)) return;
  const text =
    `Stream ${sent.name}: the server would delete all messages immediately, because max_age is ${formatDuration(sent.max_age ?? 0)} ` +
    `and the newest message is from ${lastTimeOf(summary)}. Restore it with a longer max_age, or with max_age 0.`;
  throw new BackupError('invalidOption', text, { option: 'config' });
}
