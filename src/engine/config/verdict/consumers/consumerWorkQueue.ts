import { isServerPatchAtLeast, isServerVersionAtLeast } from '../../../util/serverVersion';
import { filterSubjectsOf } from '../../fields/consumerSettings';
import { filtersOverlap } from '../../names/subjects';
import { stringArrayField, stringField } from '../server/normalForm';
import { createViolation, type RuleInput, type RuleViolation } from '../server/ruleContext';

/**
 * Checks a new consumer of a work queue stream: its acknowledgment policy, its deliver policy, and that its filters do
 * not overlap those of other consumers.
 */
export function checkWorkQueueConsumer({ desired, server }: RuleInput): RuleViolation | undefined {
  if (server.stream?.['retention'] !== 'workqueue' || isExemptFromStreamRules(desired)) return undefined;
  const policy = stringField(desired, 'ack_policy');
  if (policy !== 'explicit' && policy !== 'flow_control') {
    return createViolation(
      'ack_policy',
      'A consumer on a work queue stream must acknowledge every message (10098). Set ack_policy to "explicit".',
    );
  }
  if (desired['deliver_policy'] !== 'all') {
    return createViolation(
      'deliver_policy',
      'A consumer on a work queue stream must start with the first message (10101). Set deliver_policy to "all".',
    );
  }
  return checkFilterOverlap(desired, server);
}

/**
 * Checks an updated work queue consumer for overlapping filters. Before 2.14.11 and 2.15.4, only standalone servers
 * since 2.10 check an update, and only if the consumer has filters.
 */
export function checkWorkQueueConsumerUpdate({ desired, server }: RuleInput): RuleViolation | undefined {
  const { stream, version, clustered } = server;
  if (stream?.['retention'] !== 'workqueue') return undefined;
  const isChecked = isServerPatchAtLeast(version, [14, 11], [15, 4])
    ? !isExemptFromStreamRules(desired)
    : !clustered && filterSubjectsOf(desired).length > 0 && isServerVersionAtLeast(version, 10);
  return isChecked ? checkFilterOverlap(desired, server) : undefined;
}

/** Returns whether a consumer feeds another stream, which exempts it from the work queue rules and consumer limits. */
export function isExemptFromStreamRules(consumer: RuleInput['desired']): boolean {
  return consumer['sourcing'] === true;
}

function checkFilterOverlap(
  desired: RuleInput['desired'],
  { consumers = [] }: RuleInput['server'],
): RuleViolation | undefined {
  const desiredFilters = filterSubjectsOf(desired);
  for (const other of consumers) {
    if (isExemptFromStreamRules(other)) continue;
    if (!filtersOverlap(desiredFilters, filterSubjectsOf(other))) continue;
    const name = stringField(other, 'durable_name') || stringField(other, 'name');
    return createViolation(
      stringArrayField(desired, 'filter_subjects').length > 0 ? 'filter_subjects' : 'filter_subject',
      `This consumer's subjects overlap those of consumer ${name}, which is not allowed on a work queue stream ` +
        `(${desiredFilters.length === 0 ? 10099 : 10100}). Change one of their filters.`,
    );
  }
  return undefined;
}
