import { isServerPatchAtLeast, isServerVersionAtLeast } from '../../../util/serverVersion';
import { createViolation, type RuleInput, type ConfigurationRule, type RuleViolation } from '../server/ruleContext';
import { integerField, objectField, stringField } from '../server/normalForm';
import { createFixedFieldViolation, rulesFromUpdateTable } from '../server/rulesFromUpdateTable';
import { recreateStreamAdvice } from '../server/updateTable';

/**
 * Rules for updating an existing stream: those from the version-dependent table of updatable fields, plus rules that
 * the table cannot express.
 */
export const streamUpdateRules: readonly ConfigurationRule[] = [
  ...rulesFromUpdateTable('stream'),
  checkWorkQueueRetention,
  checkConsumerLimits,
];

function checkWorkQueueRetention(input: RuleInput): RuleViolation | undefined {
  const { live, desired } = input;
  if ((live?.['retention'] === 'workqueue') === (desired['retention'] === 'workqueue')) return undefined;
  const restriction = 'The server cannot change retention to or from "workqueue".';
  return createFixedFieldViolation('stream', { field: 'retention', text: recreateStreamAdvice }, restriction, input);
}

/**
 * Checks that changed `consumer_limits` are not below the values of existing consumers (2.10+). If either limit
 * changes, both are checked. Up to 2.12.0 and in 2.14.0, an omitted limit counts as a limit of 0.
 */
function checkConsumerLimits(input: RuleInput): RuleViolation[] {
  const { live, desired, server } = input;
  if (!isServerVersionAtLeast(server.version, 10)) return [];
  const limits = objectField(desired, 'consumer_limits') ?? {};
  const isEnforced = (limit: bigint) => limit > 0n || !isServerPatchAtLeast(server.version, [12, 1], [14, 1]);
  const before = objectField(live ?? {}, 'consumer_limits') ?? {};
  const fields = ['max_ack_pending', 'inactive_threshold'];
  const hasChanged = fields.some(
    (field) => isEnforced(integerField(limits, field)) && integerField(limits, field) !== integerField(before, field),
  );
  if (!hasChanged) return [];
  return fields.flatMap((field) => {
    const limit = integerField(limits, field);
    const consumersOverLimit = (server.consumers ?? []).filter(
      (consumer) => isEnforced(limit) && integerField(consumer, field) > limit,
    );
    if (consumersOverLimit.length === 0) return [];
    const names = consumersOverLimit
      .map((consumer) => stringField(consumer, 'durable_name') || stringField(consumer, 'name'))
      .join(', ');
    const advice =
      limit > 0n
        ? 'Lower that value first, or raise the limit.'
        : `This server treats an omitted limit as 0. Set consumer_limits.${field} too.`;
    return createViolation(
      `consumer_limits.${field} consumer_limits`,
      `${field} exceeds ${limit} on ${consumersOverLimit.length === 1 ? 'consumer' : 'consumers'} ${names}. ${advice}`,
    );
  });
}
