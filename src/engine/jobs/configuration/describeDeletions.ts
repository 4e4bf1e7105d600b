import type { AppliedDeletion, MessagesAtStake, PlannedDeletion } from '../../results/configurationResults';
import { countOf } from '../../util/text/format';
import { toFindings, type Finding } from '../run/assessment';
import { describeName } from './plan/requestedDeletions';

/** Returns the lines of a plan's deletions. */
export function describePlannedDeletions(deletions: readonly PlannedDeletion[]): string[] {
  return deletions.flatMap((deletion) => {
    const { action, isFirst, deletes, warnings } = deletion;
    const name = describeName(deletion);
    if (action === 'absent') return `  already deleted: ${name}`;
    if (action === 'refused')
      return [
        `  cannot delete ${name}, because another change is not applied`,
        ...warnings.map((note) => `    ${note}`),
      ];
    const notes = [
      ...(deletes ? [`Deletes ${formatMessageCount(deletes)}: ${deletes.reason}`] : []),
      ...(isFirst ? ['It is deleted first, because another change needs its subjects or its capacity.'] : []),
      ...warnings,
    ];
    return [`  delete ${name}`, ...notes.map((note) => `    ${note}`)];
  });
}

/** States what a successful deletion has removed, and where that is saved. */
export function describeAppliedDeletion(deletion: AppliedDeletion): Finding[] {
  const { deleted, savedIn, steps, warnings, error } = deletion;
  if (error !== undefined) return [];
  const opening = `Deleted ${describeName(deletion)}${deleted ? `, with ${formatMessageCount(deleted)}` : ''}.`;
  const outlook: Finding =
    savedIn === undefined
      ? { severity: 'warning', text: `${opening} That cannot be undone, unless an earlier backup has it.` }
      : { severity: 'note', text: `${opening} Its safety backup is ${savedIn}`, steps };
  return [...toFindings('warning', warnings), outlook];
}

/** Formats a count that may be an upper bound, such as `up to 20 messages`. */
export function formatMessageCount({ messages, exact }: Pick<MessagesAtStake, 'messages' | 'exact'>): string {
  return `${exact ? '' : 'up to '}${countOf(messages, 'message')}`;
}
