import { isDamageCode, type PlainError } from '../../../errors';
import type { CopyBackupResult, CopySetsResult, ExtraSetCopy } from '../../../results/runResults';
import { countOf, formatBytes, joinFirstNames } from '../../../util/text/format';
import { createAssessment, toFindings, type Assessment, type Finding } from '../../run/assessment';
import type { RunStatus } from '../../run/exitCodes';

/** Assesses a copy. Its status is `ok` only if the target has every extra set. */
export function assessCopy(result: CopyBackupResult): Assessment {
  const { extraSets = [], wasAlreadyCopied, files, bytes, directory } = result;
  const failures = extraSets.flatMap(({ error, isInTarget }) => (error && !isInTarget ? error : []));
  const action = wasAlreadyCopied ? 'The copy already exists. Verified' : 'Copied and verified';
  const lack = failures.length === 0 ? '' : `Could not copy ${countOf(failures.length, 'other set')}. `;
  return createAssessment(
    chooseStatus(failures),
    `${lack}${action} ${countOf(files, 'file')} (${formatBytes(bytes)}): ${directory}`,
    [...describeAncestors(result), ...extraSets.flatMap(describeExtraSet)],
  );
}

function chooseStatus(failures: readonly PlainError[]): RunStatus {
  if (failures.length === 0) return 'ok';
  if (failures.some(({ code }) => isDamageCode(code))) return 'damaged';
  return failures.every(({ code }) => code === 'archived' || code === 'keyRequired') ? 'incomplete' : 'failed';
}

function describeAncestors({ ancestors = [] }: CopyBackupResult): Finding[] {
  return toFindings(
    'note',
    ancestors.map((set) => `Also copied ${set}, which the increments need.`),
  );
}

function describeExtraSet({ source, streams, hasOpenLoss, isInTarget, copy, error }: ExtraSetCopy): Finding[] {
  const names = joinFirstNames(streams, 5);
  const purpose = `which a restore of ${names} needs`;
  if (error !== undefined) {
    if (isInTarget)
      return [
        { severity: 'warning', text: `Could not check the target's copy of ${source}, ${purpose}. ${error.message}` },
      ];
    // An exclusion does not leave out the set from before a loss.
    const step = hasOpenLoss ? 'and repair or accept any open data loss' : 'or omit retired streams with --exclude';
    const advice = isDamageCode(error.code) ? ` To do without that set, back up ${names} again, ${step}.` : '';
    const text = `Could not copy ${source}, ${purpose}. ${error.message}${advice}`;
    return [{ severity: 'error', text }];
  }
  const text = `${copy.wasAlreadyCopied ? 'The target already has' : 'Also copied'} ${copy.directory}, ${purpose}.`;
  return [...describeAncestors(copy), { severity: 'note', text }];
}

/** Assesses a copy of some streams, or of all sets. */
export function assessCopiedSets({ directory, copied, existing, leftBehind, recipients }: CopySetsResult): Assessment {
  const notes = leftBehind && [
    recipients
      ? `The copies are encrypted only to ${joinFirstNames(recipients, 3)}. Change the recipients of your jobs too.`
      : 'The copies have the same keys as their originals.',
    `Not copied: ${[...leftBehind, 'the records of drills and jobs'].join(', ')}.`,
    'To finish a move, switch the jobs to the new location. Then delete the old location and its copies, which are unchanged.',
  ];
  const earlier = existing.length === 0 ? '' : ` (${existing.length} already there)`;
  const summary =
    copied.length === 0
      ? `The target already has the ${countOf(existing.length, 'backup set')}: ${directory}`
      : `Copied and verified ${countOf(copied.length, 'backup set')}${earlier}: ${directory}`;
  return createAssessment('ok', summary, toFindings('note', notes ?? []));
}
