import type { VerifiedBackup } from '../../results/recoveryResults';
import { countOf } from '../../util/text/countOf';
import { joinNames } from '../../util/text/joinNames';

const maxListedBackups = 3;

/** Returns the sentences about a stream that was reset: the evidence, its backups and what the user can do. */
export function describeReset(backup: VerifiedBackup): string {
  const advice = backup.isDamaged
    ? ' Verify that backup to see what is left, or accept the loss.'
    : ` Restore the backup from ${describeBackup(backup)}, or accept the loss.`;
  return `The stream lost data: ${backup.reset?.reason}.${describeDamage(backup)}${advice}${describeOtherResets(backup)}`;
}

/** Returns the sentences about a damaged backup from before a reset, with a leading space, or an empty string. */
export function describeDamage(backup: VerifiedBackup | undefined): string {
  if (!backup?.isDamaged) return '';
  return ` It has no good backup from before the loss. The last one, from ${describeBackup(backup)}, is damaged or unverified.`;
}

/** Returns the sentences about a stream's other open resets, with a leading space, or an empty string. */
export function describeOtherResets({ reset }: VerifiedBackup): string {
  if (reset === undefined || reset.count === 1) return '';
  const { count, others = [] } = reset;
  const listed = others.slice(0, maxListedBackups).map(describeBackup);
  const more = others.length > listed.length ? [`${others.length - listed.length} more`] : [];
  const withoutBackup = count - 1 - others.length;
  return (
    ` It lost data ${count} times.` +
    (others.length === 0 ? '' : ` Backups from before the other losses: ${joinNames([...listed, ...more])}.`) +
    (withoutBackup === 0
      ? ''
      : ` There is no good backup from before ${withoutBackup === 1 ? '1 other loss' : `${withoutBackup} other losses`}.`)
  );
}

function describeBackup({ takenAt, messages }: VerifiedBackup): string {
  return `${takenAt} with ${countOf(messages, 'message')}`;
}
