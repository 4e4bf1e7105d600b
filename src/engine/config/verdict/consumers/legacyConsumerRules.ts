import { effectiveSubjects } from '../../names/subjects';
import { isAtLeast } from '../../../util/serverVersion';
import { violation, type RuleInput, type Violation } from '../server/ruleContext';
import { feedsOf } from '../../names/feeds';
import { integer, object, text } from '../server/normalForm';
import { isLiteral, isSubset, isValidSubject } from '../server/subjectChecks';

/** Checks that `max_deliver` exceeds the number of backoff delays, as servers before 2.10 require. */
export function checkLegacyBackoff({ desired, server }: RuleInput): Violation | undefined {
  const delays = Array.isArray(desired['backoff']) ? desired['backoff'].length : 0;
  if (isAtLeast(server.version, 10) || delays === 0 || integer(desired, 'max_deliver') > BigInt(delays))
    return undefined;
  return violation(
    'backoff max_deliver',
    `Servers before 2.10 require max_deliver to exceed the number of backoff delays, which is ${delays} (10116). ` +
      `Increase max_deliver.`,
  );
}

/** Checks that the filter matches a subject of the stream or of its origins, as servers before 2.10 require. */
export function checkLegacyFilter({ desired, server: { version, stream, streams } }: RuleInput): Violation | undefined {
  const filter = text(desired, 'filter_subject');
  if (isAtLeast(version, 10) || filter === '' || stream === undefined) return undefined;
  const feeds = feedsOf(stream);
  if (feeds.some((feed) => object(feed, 'external') !== undefined)) return undefined;
  const origins = feeds.map((feed) => streams.find(text(feed, 'name')));
  const subjects = [stream, ...origins.filter((each) => each !== undefined)].flatMap(effectiveSubjects);
  const matches = (subject: string) => isSubset(filter, subject) || (!isLiteral(filter) && isSubset(subject, filter));
  if (isValidSubject(filter) && subjects.some(matches)) return undefined;
  return violation(
    'filter_subject',
    `Filter ${filter} does not match any of the stream's subjects, so servers before 2.10 reject it (10093). ` +
      `Correct the filter.`,
  );
}
