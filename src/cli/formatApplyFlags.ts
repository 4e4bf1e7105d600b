import type { NextStep } from '../engine';
import { fileSelection, placement, recipients } from './commandSpec';
import { commandTable } from './commandTable';
import type { FlagName, FlagValues } from './flags';
import { formatFlag, namesOf, repeatFlags } from './formatFlags';
import type { Invocation } from './readArguments';

/** The flags that a command without safety backups omits, or gets in the same way as every other command. */
const safetyFlags: readonly FlagName[] = ['backup-first', 'safety-directory', 'identity', 'as-of', ...recipients];

/** Returns the flags that apply the plan of a dry run. */
export function formatApplyFlags(step: NextStep & { kind: 'applyPlan' }, { flags }: Invocation): string[] {
  const deletions = flags.delete?.filter((name) => !step.exclude?.includes(name.split('/')[0] ?? ''));
  return [
    ...repeatFlags(flags, [...fileSelection, 'recreate', ...placement]),
    ...formatFlag('update-streams', !step.skipsUpdates),
    ...formatFlag('delete', deletions),
    ...formatFlag('exclude', step.exclude),
    ...formatFlag('no-backup-first', step.withoutBackup),
    ...formatFlag('confirm', step.confirm),
    '--yes',
  ];
}

/** Returns the words that repeat an apply or a restore without safety backups. */
export function repeatWithoutBackup(invocation: Invocation): string[] {
  return repeatCommand(invocation, { 'no-backup-first': true });
}

/** Returns the words that repeat a command with some other flags. */
export function repeatCommand({ command, source, flags }: Invocation, changes: FlagValues): string[] {
  const changed = namesOf(changes);
  const own = commandTable[command].flags.filter((name) => !safetyFlags.includes(name) && !changed.includes(name));
  return [
    command,
    ...(source === undefined ? [] : [source]),
    ...repeatFlags(flags, own),
    ...repeatFlags(changes, changed),
  ];
}

/** Has a command repeat only the keys that the invocation has, so that a safety backup, if it takes one, is encrypted in the same way. */
export function keepKeys({ flags, variables }: Invocation): { archives?: 'reads' | 'writes' } {
  if ((flags.identity ?? variables.identity) !== undefined) return { archives: 'reads' };
  return recipients.some((name) => flags[name] !== undefined) ? { archives: 'writes' } : {};
}
