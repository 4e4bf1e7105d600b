import { withRestoreMark } from '../../../config/fields/marks';
import type { TemporaryValue } from '../../../config/fields/temporaryValue';
import { isSourcingConsumer } from '../../../config/names/serverOwned';
import { defaultMaxConsumers } from '../../../config/verdict/consumers/consumerLimitRules';
import type { StreamConfig } from '../../../model';
import type { ServerRules } from '../../../nats/api/serverRules';
import { countOf } from '../../../util/text/format';
import { exceedsTotalBeforeSubjectLimit, mayIgnoreTtls } from './limitRemovals';
import type { StreamToRestore, TargetServer } from './targetServer';

/** A limit that has another value during the upload, because the server would otherwise reject or lose part of the backup. */
export interface RelaxedLimit extends TemporaryValue {
  /** Clause that continues "because". */
  reason: string;
}

export const subjectLimitReason =
  'the server would otherwise count the messages that max_msgs_per_subject removes, and remove others in their place';

/**
 * Returns the limits that a stream needs relaxed for its upload. A live stream keeps its larger messages and its extra
 * consumers if a limit is lowered, but a restore applies the limit to them. `listUploadVariants` decides on `max_bytes`,
 * and `chooseUploadMethod` on the retention.
 */
export function findRelaxedLimits(
  { config, summary, missingConsumers }: Omit<StreamToRestore, 'state'>,
  { rules }: Pick<TargetServer, 'rules'>,
): RelaxedLimit[] {
  const limits: RelaxedLimit[] = [];
  const raise = (field: RelaxedLimit['field'], needed: number, reason: string, relaxed = needed) => {
    const planned = Number(config[field] ?? 0);
    if (planned > 0 && planned < needed) limits.push({ field, relaxed, planned, reason });
  };
  const { format, largest } = summary;
  if (format === 'v2' && largest !== undefined)
    raise('max_msg_size', largest.size, `message ${largest.seq} is larger than the limit`);
  const { length: count } = [...summary.consumers, ...missingConsumers].filter(
    (each) => !isSourcingConsumer(each.config),
  );
  // A server rejects a limit above the account's, but applies its own default to a stream without a limit.
  if (rules.canUpdateMaxConsumers)
    raise('max_consumers', count, `it has ${countOf(count, 'consumer')}`, count > defaultMaxConsumers ? count : -1);
  const { max_age: maxAge = 0 } = config;
  if (maxAge > 0 && mayIgnoreTtls(summary, config)) {
    const reason = 'the server would otherwise remove old messages with "Nats-TTL: never"';
    limits.push({ field: 'max_age', relaxed: 0, planned: maxAge, reason });
  }
  if (exceedsTotalBeforeSubjectLimit('max_msgs', { summary, sent: config, rules }))
    limits.push({ field: 'max_msgs', relaxed: -1, planned: config.max_msgs ?? -1, reason: subjectLimitReason });
  return limits;
}

export function withRelaxedLimits(
  config: StreamConfig,
  limits: readonly RelaxedLimit[],
  rules: ServerRules,
  consumers?: readonly string[],
): StreamConfig {
  if (limits.length === 0) return config;
  // A cluster up to 2.12.3 stores a restored configuration without defaults, and would then reject the update that sets
  // the limits back as a change of `max_consumers`.
  const complete = { max_consumers: -1, ...config };
  if (rules.supportsClosedUpload) return withRestoreMark(complete, limits, consumers);
  return { ...complete, ...Object.fromEntries(limits.map(({ field, relaxed }) => [field, relaxed])) };
}

export function describeRelaxedLimit({ field, relaxed, planned, reason }: RelaxedLimit): string {
  return `The stream is uploaded with ${field} ${relaxed}, because ${reason}. The restore then sets ${field} back to ${planned}.`;
}

/** Returns the next step after a failed upload that may have left a stream with a relaxed limit. */
export function describeLimitToReset(stream: string, { field, relaxed, planned }: RelaxedLimit): string {
  return `If you keep stream ${stream}, set its ${field} to ${planned}. It was ${relaxed} for the upload.`;
}
