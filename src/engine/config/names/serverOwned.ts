import type { JsonObject } from '../../model';

/**
 * Returns whether the server created this consumer to feed a mirror or a sourcing stream. On a work queue or interest
 * stream, such a consumer is durable (2.14+). A consumer that a user created and named in `sources[].consumer` is not
 * included.
 */
export function isSourcingConsumer(config: JsonObject): boolean {
  const name = config['durable_name'] ?? config['name'];
  return config['sourcing'] === true && typeof name === 'string' && isSourcingConsumerName(name);
}

/** Returns whether a user created this consumer for a mirror or a source to name. Nothing else uses its ack policy (2.14+). */
export function isUsersFollowerConsumer(config: JsonObject): boolean {
  return config['ack_policy'] === 'flow_control' && !isSourcingConsumer(config);
}

export function isSourcingConsumerName(name: string): boolean {
  return /^JS_(SRC|MIRROR)_/.test(name);
}

/**
 * Returns whether the server created this consumer for MQTT: for a session's subscription, for its QoS 2 releases, or
 * for retained messages. A session depends on its consumers, so a restore must keep them.
 */
function isMqttConsumer({ deliver_subject: subject }: JsonObject): boolean {
  return typeof subject === 'string' && /^\$MQTT\.(sub|deliver\.pubrel)\./.test(subject);
}

/**
 * Returns whether the server creates, changes and deletes this consumer on its own. Such a consumer is not part of the
 * user's configuration, so it has no file and appears in no drift report or configuration plan.
 */
export function isServerOwnedConsumer(config: JsonObject): boolean {
  return isSourcingConsumer(config) || isMqttConsumer(config);
}

/** Returns whether a consumer is durable and part of the user's configuration. */
export function isUsersDurableConsumer(config: JsonObject): boolean {
  return config['durable_name'] !== undefined && !isServerOwnedConsumer(config);
}
