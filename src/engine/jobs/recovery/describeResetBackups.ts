import { listBackupsBeforeResets } from '../../catalog/queries/recoveryBackups';
import type { StreamRepair, VerifiedBackup } from '../../results/recoveryResults';
import { countOf } from '../../util/text/countOf';
import { joinFirstNames, joinNames } from '../../util/text/joinNames';

const maxListedBackups = 3;

/** Returns the sentences about a stream that was reset: the evidence, its backups and what the user can do. */
export function describeReset(backup: VerifiedBackup, repair?: StreamRepair): string {
  if (repair?.backup !== undefined && !backup.isDamaged)
    return `${repair.why} The backup to use is from ${describeBackup(repair.backup)}.${describeOpenLosses(backup, repair.backup)}`;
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
function describeOtherResets({ reset }: VerifiedBackup): string {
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

/** Returns a sentence about the losses that `chosen` does not repair, with a leading space, or an empty string. */
export function describeOpenLosses(recorded: VerifiedBackup | undefined, chosen: VerifiedBackup): string {
  const others = listBackupsBeforeResets(recorded).filter(
    ({ directory, salvaged, messages }) => messages > 0 && ![directory, salvaged?.directory].includes(chosen.directory),
  );
  const listed = joinFirstNames(others.map(describeBackup), maxListedBackups);
  return others.length === 0 ? '' : ` Backups from before its other losses: ${listed}.`;
}

function describeBackup({ takenAt, messages }: VerifiedBackup): string {
  return `${takenAt} with ${countOf(messages, 'message')}`;
}
