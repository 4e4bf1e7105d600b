import { isDamageCode, type PlainError } from '../../../errors';
import type { CopyBackupResult, ExtraSetCopy } from '../../../results/runResults';
import { countOf, formatBytes, joinFirstNames } from '../../../util/text/format';
import { createAssessment, toFindings, type Assessment, type Finding } from '../../run/assessment';

/** Assesses a copy. An extra set that is archived or lacks its key is only a warning, because a later run cannot change that. */
export function assessCopy(result: CopyBackupResult): Assessment {
  const { extraSets = [], wasAlreadyCopied, files, bytes, directory } = result;
  const failures = extraSets.flatMap(({ error }) => (error && !isTolerated(error) ? error : []));
  const failure = failures.some(({ code }) => isDamageCode(code)) ? 'damaged' : 'failed';
  const action = wasAlreadyCopied ? 'The copy already exists. Verified' : 'Copied and verified';
  const lack = failures.length === 0 ? '' : `Could not copy ${countOf(failures.length, 'other set')}. `;
  return createAssessment(
    failures.length === 0 ? 'ok' : failure,
    `${lack}${action} ${countOf(files, 'file')} (${formatBytes(bytes)}): ${directory}`,
    [...describeAncestors(result), ...extraSets.flatMap(describeExtraSet)],
  );
}

function isTolerated({ code }: PlainError): boolean {
  return code === 'archived' || code === 'keyRequired';
}

function describeAncestors({ ancestors = [] }: CopyBackupResult): Finding[] {
  return toFindings(
    'note',
    ancestors.map((set) => `Also copied ${set}, which the increments need.`),
  );
}

function describeExtraSet({ source, streams, hasOpenLoss, copy, error }: ExtraSetCopy): Finding[] {
  const names = joinFirstNames(streams, 5);
  const purpose = `which a restore of ${names} needs`;
  if (error !== undefined) {
    // An exclusion would also leave out the only backup from before a loss.
    const step = hasOpenLoss ? 'and repair or accept any open data loss' : 'or omit retired streams with --exclude';
    const advice = isDamageCode(error.code) ? ` To do without that set, back up ${names} again, ${step}.` : '';
    const text = `Could not copy ${source}, ${purpose}. ${error.message}${advice}`;
    return [{ severity: isTolerated(error) ? 'warning' : 'error', text }];
  }
  const text = `${copy.wasAlreadyCopied ? 'The target already has' : 'Also copied'} ${copy.directory}, ${purpose}.`;
  return [...describeAncestors(copy), { severity: 'note', text }];
}
