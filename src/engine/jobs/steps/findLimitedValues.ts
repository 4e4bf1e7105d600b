import { integerField, objectField } from '../../config/verdict/server/normalForm';
import type { JsonObject, StreamConfig } from '../../model';

/**
 * Returns the wanted values of a consumer that it needs before the server accepts its stream's new `consumer_limits`.
 * Undefined if it is within those already.
 */
export function findLimitedValues(live: JsonObject, wanted: JsonObject, stream: StreamConfig): JsonObject | undefined {
  const limits = objectField(stream, 'consumer_limits') ?? {};
  const exceeded = ['max_ack_pending', 'inactive_threshold'].filter(
    (field) => integerField(limits, field) > 0n && integerField(live, field) > integerField(limits, field),
  );
  // A consumer that omits a value would inherit the previous limit.
  const values = exceeded.map((field) => [field, (integerField(wanted, field) > 0n ? wanted : limits)[field]] as const);
  return values.length === 0 ? undefined : Object.fromEntries(values);
}
