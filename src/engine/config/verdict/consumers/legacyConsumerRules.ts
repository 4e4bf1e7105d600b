import { effectiveSubjects } from '../../names/subjects';
import { isServerVersionAtLeast } from '../../../util/serverVersion';
import { createViolation, type RuleInput, type RuleViolation } from '../server/ruleContext';
import { mirrorAndSourcesOf } from '../../names/origins';
import { integerField, objectField, stringField } from '../server/normalForm';
import { isLiteralSubject, isSubjectSubset, isValidSubject } from '../server/subjectChecks';

/** Checks that `max_deliver` exceeds the number of backoff delays, as servers before 2.10 require. */
export function checkLegacyBackoff({ desired, server }: RuleInput): RuleViolation | undefined {
  const backoffCount = Array.isArray(desired['backoff']) ? desired['backoff'].length : 0;
  if (
    isServerVersionAtLeast(server.version, 10) ||
    backoffCount === 0 ||
    integerField(desired, 'max_deliver') > BigInt(backoffCount)
  )
    return undefined;
  return createViolation(
    'backoff max_deliver',
    `Servers before 2.10 require max_deliver to exceed the number of backoff delays, which is ${backoffCount} (10116). ` +
      `Increase max_deliver.`,
  );
}

/** Checks that the filter matches a subject of the stream or of its origins, as servers before 2.10 require. */
export function checkLegacyFilter({
  desired,
  server: { version, stream, streams },
}: RuleInput): RuleViolation | undefined {
  const filter = stringField(desired, 'filter_subject');
  if (isServerVersionAtLeast(version, 10) || filter === '' || stream === undefined) return undefined;
  const mirrorAndSources = mirrorAndSourcesOf(stream);
  if (mirrorAndSources.some((mirrorOrSource) => objectField(mirrorOrSource, 'external') !== undefined))
    return undefined;
  const origins = mirrorAndSources.map((mirrorOrSource) => streams.find(stringField(mirrorOrSource, 'name')));
  const subjects = [stream, ...origins.filter((each) => each !== undefined)].flatMap(effectiveSubjects);
  const matches = (subject: string) =>
    isSubjectSubset(filter, subject) || (!isLiteralSubject(filter) && isSubjectSubset(subject, filter));
  if (isValidSubject(filter) && subjects.some(matches)) return undefined;
  return createViolation(
    'filter_subject',
    `Filter ${filter} does not match any of the stream's subjects, so servers before 2.10 reject it (10093). ` +
      `Correct the filter.`,
  );
}
