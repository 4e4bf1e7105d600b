import { subjectsOverlap } from '../../names/subjects';
import { isAtLeast } from '../../../util/serverVersion';
import { violation, type RuleInput, type Violation } from '../server/ruleContext';
import { text, texts } from '../server/normalForm';

/**
 * Checks a new consumer of a work queue stream: its acknowledgment policy, its deliver policy, and that its filters do
 * not overlap those of other consumers.
 */
export function checkWorkQueueConsumer({ wanted, server }: RuleInput): Violation | undefined {
  if (server.stream?.['retention'] !== 'workqueue') return undefined;
  const policy = text(wanted, 'ack_policy');
  if (policy !== 'explicit' && policy !== 'flow_control') {
    return violation(
      'ack_policy',
      'A consumer on a work queue stream must acknowledge every message (10098). Set ack_policy to "explicit".',
    );
  }
  if (wanted['deliver_policy'] !== 'all') {
    return violation(
      'deliver_policy',
      'A consumer on a work queue stream must start with the first message (10101). Set deliver_policy to "all".',
    );
  }
  return checkFilterOverlap(wanted, server);
}

/**
 * Checks an updated work queue consumer for overlapping filters. Servers before 2.10 and clusters skip this check on
 * update, and all servers skip it for a consumer without filters.
 */
export function checkWorkQueueConsumerUpdate({ wanted, server }: RuleInput): Violation | undefined {
  if (server.clustered || server.stream?.['retention'] !== 'workqueue') return undefined;
  if (filtersOf(wanted).length === 0 || !isAtLeast(server.version, 10)) return undefined;
  return checkFilterOverlap(wanted, server);
}

function checkFilterOverlap(
  wanted: RuleInput['wanted'],
  { consumers = [] }: RuleInput['server'],
): Violation | undefined {
  const own = filtersOf(wanted);
  for (const other of consumers) {
    const theirs = filtersOf(other);
    const shared =
      own.length === 0 || theirs.length === 0 || own.some((a) => theirs.some((b) => subjectsOverlap(a, b)));
    if (!shared) continue;
    const name = text(other, 'durable_name') || text(other, 'name');
    return violation(
      texts(wanted, 'filter_subjects').length > 0 ? 'filter_subjects' : 'filter_subject',
      `This consumer overlaps consumer ${name}, which is not allowed on a work queue stream ` +
        `(${own.length === 0 ? 10099 : 10100}). Change one of their filters.`,
    );
  }
  return undefined;
}

/** Returns a consumer's filter subjects. An empty array means all subjects of the stream. */
export function filtersOf(consumer: RuleInput['wanted']): string[] {
  const several = texts(consumer, 'filter_subjects');
  const single = text(consumer, 'filter_subject');
  return several.length > 0 ? several : single === '' ? [] : [single];
}
