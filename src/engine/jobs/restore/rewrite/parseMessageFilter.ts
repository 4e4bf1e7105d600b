import { BackupError } from '../../../errors';
import type { MessageFilter } from '../../../model';
import { parseMessagePosition } from '../../../util/parseMessagePosition';
import { toUtcTime } from '../../../util/parseUserTime';
import { isSubjectFilter } from '../../../util/subjectFilter';
import { optionName } from '../../../util/userTerms';

/** Maximum number of subjects in a filter. Every message is tested against each of them. */
const maxFilterSubjects = 1000;

/**
 * Parses the filter options of a restore.
 *
 * @param until A sequence, or a time as {@link parseMessagePosition} accepts it.
 * @param names The names of the two options, for error messages.
 * @returns Undefined if neither option is set.
 * @throws BackupError `invalidOption`
 */
export function parseMessageFilter(
  until: string | undefined,
  subjects: readonly string[] | undefined,
  names: { until: string; subjects: string },
): MessageFilter | undefined {
  if (until === undefined && subjects === undefined) return undefined;
  const position = until === undefined ? undefined : parseMessagePosition(until.trim());
  if (until !== undefined && position === undefined) {
    const expected = 'a sequence, or a time such as 2026-03-01T10:00:00Z, "2026-03-01 10:00" (local time) or "2h ago"';
    throw invalidOptionError(names.until, `must be ${expected}, not ${JSON.stringify(until)}`);
  }
  if (subjects !== undefined && (subjects.length === 0 || subjects.length > maxFilterSubjects))
    throw invalidOptionError(names.subjects, `must have 1 to ${maxFilterSubjects} subjects`);
  const invalid = subjects?.find((subject) => !isSubjectFilter(subject));
  if (invalid !== undefined)
    throw invalidOptionError(
      names.subjects,
      `must be a subject such as orders.eu.>, without spaces or empty tokens and with > only as the last token, not ${JSON.stringify(invalid)}`,
    );
  return { ...(position && { until: position }), ...(subjects && { subjects: [...subjects] }) };
}

function invalidOptionError(option: string, problem: string): BackupError {
  return new BackupError('invalidOption', `The option ${optionName(option)} ${problem}.`, { option });
}

/** Returns the conditions of a filter as a phrase, such as "up to sequence 10 on orders.eu.>". */
export function describeMessageFilter({ until, subjects }: MessageFilter): string {
  return [
    ...(until === undefined ? [] : ['seq' in until ? `up to sequence ${until.seq}` : `up to ${toUtcTime(until.time)}`]),
    ...(subjects === undefined ? [] : [`on ${subjects.join(', ')}`]),
  ].join(' ');
}

/** Says that a restore ends before an atomic batch, if it does. */
export function describeSplitBatch(batchStart: bigint | string | undefined): string[] {
  if (batchStart === undefined) return [];
  return [
    `The restore would end inside an atomic batch, so the whole batch is left out, from sequence ${batchStart} on.`,
  ];
}
