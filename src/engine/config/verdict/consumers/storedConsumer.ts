import type { ConsumerConfig, JsonObject } from '../../../model';
import { isServerPatchAtLeast, isServerVersionAtLeast } from '../../../util/serverVersion';
import { fieldsOf } from '../../fields/knownFields';
import { limitsOfConsumer } from '../server/accountRules';
import type { RuleContext } from '../server/ruleContext';
import { integerField, toNormalForm, objectField, stringField } from '../server/normalForm';
import type { FieldOverride, StoredConfiguration } from '../streams/storedStream';

/** Shortest and default heartbeat interval in nanoseconds if `ack_policy` is `flow_control`. */
export const minFlowControlHeartbeatNanos = 1_000_000_000;
/** Longest heartbeat interval in nanoseconds if `ack_policy` is `flow_control`. */
export const maxFlowControlHeartbeatNanos = 60_000_000_000;

/**
 * Predicts the consumer configuration that the server stores, including all values that it fills in.
 *
 * @param live Current configuration on the server. Undefined if the consumer is being created.
 */
export function predictStoredConsumer(
  desired: JsonObject,
  live: ConsumerConfig | undefined,
  server: RuleContext,
): StoredConfiguration {
  const config: JsonObject = toNormalForm('consumer', desired);
  clampNegativeValues(config, server.version);
  const overrides = [
    ...applyDurableName(config, server.version),
    ...applyFirstBackoff(config),
    ...keepLivePauseUntil(config, live, server.version),
    ...applyFlowControl(config, server.version),
  ];
  applyStreamLimits(config, server);
  fillDefaults(config, Number(limitsOfConsumer(server, config)?.maxAckPending ?? 0));
  return { checked: config, config, overrides };
}

/** Normalizes a consumer configuration and fills in the defaults that depend on its other fields. */
export function withConsumerDefaults(given: JsonObject): JsonObject {
  const config: JsonObject = toNormalForm('consumer', given);
  fillDefaults(config);
  return config;
}

/**
 * Fills in the server's defaults for unset consumer fields, modifying `config` in place.
 *
 * @param maxAckPending The account's `max_ack_pending` limit, which can be lower than the default. 0 means no limit.
 */
function fillDefaults(config: JsonObject, maxAckPending = 0): void {
  const fill = (field: string, applies: boolean, max = 0) => {
    const { usual: serverDefault = 0 } = fieldsOf('consumer')[field] ?? {};
    if (applies && integerField(config, field) === 0n)
      config[field] = max > 0 && max < serverDefault ? max : serverDefault;
  };
  const policy = stringField(config, 'ack_policy');
  fill('max_waiting', stringField(config, 'deliver_subject') === '');
  fill('ack_wait', policy === 'explicit' || policy === 'all');
  fill('max_ack_pending', policy !== 'none', maxAckPending);
  fill('priority_timeout', config['priority_policy'] === 'pinned_client');
}

/** Replaces negative values with 0, as servers 2.12 and later do. */
function clampNegativeValues(config: JsonObject, version: string): void {
  if (!isServerVersionAtLeast(version, 12)) return;
  const fields = 'max_waiting max_batch max_expires max_bytes idle_heartbeat inactive_threshold priority_timeout';
  for (const field of fields.split(' ')) if (integerField(config, field) < 0n) config[field] = 0;
}

/** Sets `name` to `durable_name`, as servers 2.12 and later do when they create or update a durable consumer. */
function applyDurableName(config: JsonObject, version: string): FieldOverride[] {
  const durable = stringField(config, 'durable_name');
  if (durable === '' || stringField(config, 'name') === durable || !isServerVersionAtLeast(version, 12)) return [];
  config['name'] = durable;
  return [{ field: 'name', reason: 'The server sets name to the value of durable_name.' }];
}

function applyFirstBackoff(config: JsonObject): FieldOverride[] {
  const { backoff } = config;
  const first = Array.isArray(backoff) ? backoff[0] : undefined;
  if ((typeof first !== 'number' && typeof first !== 'bigint') || integerField(config, 'ack_wait') === BigInt(first))
    return [];
  config['ack_wait'] = first;
  return [{ field: 'ack_wait', reason: 'The server sets ack_wait to the first backoff delay.' }];
}

/**
 * Keeps the live `pause_until`. Pausing and resuming are separate requests, and an update does not affect them (2.11+).
 */
function keepLivePauseUntil(config: JsonObject, live: ConsumerConfig | undefined, version: string): FieldOverride[] {
  if (live === undefined || !isServerVersionAtLeast(version, 11)) return [];
  const livePauseUntil = toNormalForm('consumer', live)['pause_until'] ?? null;
  if (config['pause_until'] === livePauseUntil) return [];
  config['pause_until'] = livePauseUntil;
  const reason = 'An update cannot pause or resume a consumer. Use "nats consumer pause" or "nats consumer resume".';
  return [{ field: 'pause_until', reason }];
}

/** Sets the fields that `ack_policy: flow_control` implies. Before 2.14.11 and 2.15.4, the heartbeat is always 1 s. */
function applyFlowControl(config: JsonObject, version: string): FieldOverride[] {
  if (config['ack_policy'] !== 'flow_control') return [];
  const keepsHeartbeat =
    integerField(config, 'idle_heartbeat') !== 0n && isServerPatchAtLeast(version, [14, 11], [15, 4]);
  const forcedValues = { flow_control: true, ...(!keepsHeartbeat && { idle_heartbeat: minFlowControlHeartbeatNanos }) };
  return Object.entries(forcedValues).flatMap(([field, value]) => {
    if (config[field] === value) return [];
    config[field] = value;
    return [{ field, reason: `The server sets ${field} to ${value} because ack_policy is "flow_control".` }];
  });
}

/** Applies the stream's `consumer_limits` as the consumer's defaults, as servers 2.10 and later do. */
function applyStreamLimits(config: JsonObject, { stream, version }: RuleContext): void {
  const limits = stream === undefined ? undefined : objectField(stream, 'consumer_limits');
  if (limits === undefined || !isServerVersionAtLeast(version, 10)) return;
  for (const field of ['max_ack_pending', 'inactive_threshold']) {
    if (integerField(config, field) === 0n) config[field] = limits[field] ?? 0;
  }
}
