import { formatChangedValues } from '../../../config/fields/describeField';
import type { BucketComparison } from '../../../results/bucketResults';
import type { BackupState, CompareBackupsResult } from '../../../results/configurationResults';
import { bucketOf, entryNounOf } from '../../../util/bucketNames';
import { countOf } from '../../../util/text/format';
import { createAssessment, toFindings, type Assessment } from '../../run/assessment';

/** The differences between two backups. In `entries`, the second backup takes the place of the server. */
export interface BackupDiff extends CompareBackupsResult {
  /** Present if exactly one bucket is selected, and both backups have it. */
  entries?: BucketComparison;
}

const verbs: Partial<Record<BackupState, string>> = { onlyLeft: 'deleted', onlyRight: 'added', differs: 'changed' };

/** Assesses a comparison of two backups, as changes from the first to the second. Its lines never contain a value of a key. */
export function assessBackupDiff({ compared, problems, entries }: BackupDiff): Assessment {
  const differing = compared.filter(({ state }) => verbs[state] !== undefined);
  const lines = differing.flatMap(({ kind, stream, consumer, state, changes }) => [
    `${verbs[state]} ${consumer === undefined ? `stream ${stream}` : `consumer ${consumer} of ${stream}`}`,
    ...changes.map((change) => `  ${change.field}: ${formatChangedValues(kind, change)}`),
  ]);
  const noun = entries ? entryNounOf(entries.bucket) : '';
  const changedEntries = entries ? entries.added + entries.changed + entries.deleted : 0;
  for (const { change, name } of entries?.differences ?? []) lines.push(`${change} ${noun} ${JSON.stringify(name)}`);
  if (entries?.isTruncated)
    lines.push(`To list the other ${countOf(changedEntries - entries.differences.length, noun)}, add --verbose.`);
  const uncovered = compared.filter(({ state }) => state === 'notInLeft' || state === 'notInRight').length;
  const hasUncomparedEntries = entries === undefined && compared.some(({ stream }) => bucketOf(stream) !== undefined);
  const findings = [
    ...toFindings('warning', lines),
    ...toFindings(
      'note',
      hasUncomparedEntries ? ['To compare the keys or objects of a bucket, name only its stream with --stream.'] : [],
    ),
    ...toFindings(
      'note',
      uncovered > 0
        ? [`Not compared, because only one backup selects them: ${countOf(uncovered, 'configuration')}.`]
        : [],
    ),
    ...toFindings(
      'error',
      problems.map(({ message }) => message),
    ),
  ];
  const entryTotal = entries ? ` and ${changedEntries} of ${countOf(changedEntries + entries.unchanged, noun)}` : '';
  const summary = `The backups differ in ${differing.length} of ${countOf(compared.length - uncovered, 'configuration')}${entryTotal}.`;
  if (problems.length > 0) return createAssessment('incomplete', `The comparison is incomplete. ${summary}`, findings);
  return createAssessment(differing.length + changedEntries === 0 ? 'ok' : 'drifted', summary, findings);
}
