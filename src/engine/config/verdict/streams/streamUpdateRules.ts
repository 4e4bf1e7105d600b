import { isAtLeast } from '../../../util/serverVersion';
import { violation, type RuleInput, type Rule, type Violation } from '../server/ruleContext';
import { integer, object, text } from '../server/normalForm';
import { rulesFromUpdateTable } from '../server/updateRows';
import { restoreInstead } from '../server/updateTable';

/** Rules for updating an existing stream: the version-dependent update table, plus rules that it cannot express. */
export const streamUpdateRules: readonly Rule[] = [
  ...rulesFromUpdateTable('stream'),
  checkWorkQueueRetention,
  checkConsumerLimits,
];

function checkWorkQueueRetention({ live, desired }: RuleInput): Violation | undefined {
  if ((live?.['retention'] === 'workqueue') === (desired['retention'] === 'workqueue')) return undefined;
  return violation('retention', `The server cannot change retention to or from "workqueue". ${restoreInstead}`);
}

/**
 * Checks that changed `consumer_limits` are not below the values of existing consumers (2.10+). If either limit
 * changes, both are checked.
 */
function checkConsumerLimits(input: RuleInput): Violation[] {
  const { live, desired, server } = input;
  const limits = object(desired, 'consumer_limits');
  if (limits === undefined || !isAtLeast(server.version, 10)) return [];
  const before = object(live ?? {}, 'consumer_limits') ?? {};
  const fields = ['max_ack_pending', 'inactive_threshold'];
  const changed = fields.some(
    (field) => integer(limits, field) > 0n && integer(limits, field) !== integer(before, field),
  );
  if (!changed) return [];
  return fields.flatMap((field) => {
    const limit = integer(limits, field);
    const above = (server.consumers ?? []).filter((consumer) => limit > 0n && integer(consumer, field) > limit);
    if (above.length === 0) return [];
    const names = above.map((consumer) => text(consumer, 'durable_name') || text(consumer, 'name')).join(', ');
    return violation(
      `consumer_limits.${field} consumer_limits`,
      `${field} exceeds ${limit} on ${above.length === 1 ? 'consumer' : 'consumers'} ${names}. ` +
        `Lower that value first, or raise the limit.`,
    );
  });
}
