import { subjectsOverlap } from '../../names/subjects';
import { isAtLeast } from '../../../util/serverVersion';
import { violation, type RuleInput, type Violation } from '../server/ruleContext';
import { text, texts } from '../server/normalForm';

/**
 * Checks a new consumer of a work queue stream: its acknowledgment policy, its deliver policy, and that its filters do
 * not overlap those of other consumers.
 */
export function checkWorkQueueConsumer({ desired, server }: RuleInput): Violation | undefined {
  if (server.stream?.['retention'] !== 'workqueue') return undefined;
  const policy = text(desired, 'ack_policy');
  if (policy !== 'explicit' && policy !== 'flow_control') {
    return violation(
      'ack_policy',
      'A consumer on a work queue stream must acknowledge every message (10098). Set ack_policy to "explicit".',
    );
  }
  if (desired['deliver_policy'] !== 'all') {
    return violation(
      'deliver_policy',
      'A consumer on a work queue stream must start with the first message (10101). Set deliver_policy to "all".',
    );
  }
  return checkFilterOverlap(desired, server);
}

/**
 * Checks an updated work queue consumer for overlapping filters. Servers before 2.10 and clusters skip this check on
 * update, and all servers skip it for a consumer without filters.
 */
export function checkWorkQueueConsumerUpdate({ desired, server }: RuleInput): Violation | undefined {
  if (server.clustered || server.stream?.['retention'] !== 'workqueue') return undefined;
  if (filtersOf(desired).length === 0 || !isAtLeast(server.version, 10)) return undefined;
  return checkFilterOverlap(desired, server);
}

function checkFilterOverlap(
  desired: RuleInput['desired'],
  { consumers = [] }: RuleInput['server'],
): Violation | undefined {
  const own = filtersOf(desired);
  for (const other of consumers) {
    const otherFilters = filtersOf(other);
    const shared =
      own.length === 0 || otherFilters.length === 0 || own.some((a) => otherFilters.some((b) => subjectsOverlap(a, b)));
    if (!shared) continue;
    const name = text(other, 'durable_name') || text(other, 'name');
    return violation(
      texts(desired, 'filter_subjects').length > 0 ? 'filter_subjects' : 'filter_subject',
      `This consumer overlaps consumer ${name}, which is not allowed on a work queue stream ` +
        `(${own.length === 0 ? 10099 : 10100}). Change one of their filters.`,
    );
  }
  return undefined;
}

/** Returns a consumer's filter subjects. An empty array means all subjects of the stream. */
export function filtersOf(consumer: RuleInput['desired']): string[] {
  const several = texts(consumer, 'filter_subjects');
  const single = text(consumer, 'filter_subject');
  return several.length > 0 ? several : single === '' ? [] : [single];
}
