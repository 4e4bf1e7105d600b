import { listBackupsBeforeResets } from '../../../catalog/queries/recoveryBackups';
import type { StreamRepair, VerifiedBackup } from '../../../results/recoveryResults';
import { countOf, joinFirstNames } from '../../../util/text/format';

const maxListedBackups = 3;

/** Returns the sentences about a stream that was reset: the evidence, its backups and what the user can do. */
export function describeReset(backup: VerifiedBackup, repair?: StreamRepair): string {
  if (repair?.mismatch) return repair.why;
  if (repair?.backup !== undefined && !backup.isDamaged)
    return `${repair.why} The backup to use is from ${describeBackup(repair.backup)}.${describeRepairMirror(repair)}${describeOpenLosses(backup, repair.backup)}`;
  const advice = backup.isDamaged
    ? ' Verify that backup to see what is left, or accept the loss.'
    : ` Restore the backup from ${describeBackup(backup)}, or accept the loss.`;
  return `The stream lost data: ${backup.reset?.reason}.${describeDamage(backup)}${advice}${describeOpenLosses(backup, backup)}`;
}

/** Returns the name of the mirror whose later messages a repair brings back, if there is one. */
export function findRepairMirror(repair: StreamRepair | undefined): string | undefined {
  return repair?.mirror?.obstacle === undefined ? repair?.mirror?.name : undefined;
}

/** Returns a sentence about that mirror, with a leading space, or an empty string. */
export function describeRepairMirror(repair: StreamRepair | undefined): string {
  const mirror = findRepairMirror(repair);
  return mirror === undefined ? '' : ` A repair also brings back the later messages that mirror ${mirror} has.`;
}

/** Returns the sentences about a damaged backup from before a reset, with a leading space, or an empty string. */
export function describeDamage(backup: VerifiedBackup | undefined): string {
  if (!backup?.isDamaged) return '';
  return ` It has no good backup from before the loss. The last one, from ${describeBackup(backup)}, is damaged or unverified.`;
}

/** Returns the sentences about the losses that `chosen` does not repair, with a leading space, or an empty string. */
export function describeOpenLosses(recorded: VerifiedBackup | undefined, chosen: VerifiedBackup): string {
  if (recorded?.reset === undefined) return '';
  const { count, others = [] } = recorded.reset;
  const unused = listBackupsBeforeResets(recorded).filter(
    ({ directory, salvaged }) => ![directory, salvaged?.directory].includes(chosen.directory),
  );
  const listed = joinFirstNames(unused.map(describeBackup), maxListedBackups);
  const withoutBackup = count - 1 - others.length;
  return (
    (count === 1 ? '' : ` It lost data ${count} times.`) +
    (unused.length === 0 ? '' : ` Backups from before the other losses: ${listed}.`) +
    (withoutBackup === 0
      ? ''
      : ` There is no good backup from before ${withoutBackup === 1 ? '1 other loss' : `${withoutBackup} other losses`}.`)
  );
}

function describeBackup({ startedAt, messages }: VerifiedBackup): string {
  return `${startedAt} with ${countOf(messages, 'message')}`;
}
