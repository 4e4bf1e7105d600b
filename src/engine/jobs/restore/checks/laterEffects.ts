import { isFieldSupported } from '../../../config/fields/serverFields';
import { fieldsOf } from '../../../config/fields/knownFields';
import { isUsersDurableConsumer } from '../../../config/names/serverOwned';
import { integerField, objectField, stringField } from '../../../config/verdict/server/normalForm';
import type { ConsumerSnapshot } from '../../../model';
import { countOf } from '../../../util/text/countOf';
import { formatDuration } from '../../../util/text/formatDuration';
import type { StreamToRestore, TargetServer } from './targetServer';

/** Returns warnings about messages and durable consumers that expire or stay paused after the restore. */
export function describeLaterEffects(stream: StreamToRestore, server: Pick<TargetServer, 'now' | 'rules'>): string[] {
  const { config, summary, missingConsumers } = stream;
  const consumers = [...summary.consumers, ...missingConsumers].filter((each) => isUsersDurableConsumer(each.config));
  const canPause = isFieldSupported(fieldsOf('consumer')['pause_until'], server.rules.version);
  return [
    ...describeExpiringMessages(stream),
    ...describeExpiringConsumers(
      consumers,
      integerField(objectField(config, 'consumer_limits') ?? {}, 'inactive_threshold'),
    ),
    ...(canPause ? describePausedConsumers(consumers, server.now) : []),
  ];
}

function describeExpiringMessages({ config, summary: { expiring } }: StreamToRestore): string[] {
  if (expiring === undefined || config['allow_msg_ttl'] !== true) return [];
  return [
    `A message's own TTL (Nats-TTL) counts from when it was first stored, so up to ${countOf(expiring, 'message')} ` +
      `may expire during or after the restore.`,
  ];
}

/** @param inherited The threshold of the stream's `consumer_limits`, which applies to consumers without their own. */
function describeExpiringConsumers(consumers: readonly ConsumerSnapshot[], inherited: bigint): string[] {
  const [first, ...others] = consumers
    .map(({ name, config }) => ({ name, threshold: integerField(config, 'inactive_threshold') || inherited }))
    .filter(({ threshold }) => threshold > 0n)
    .sort((a, b) => Number(a.threshold - b.threshold));
  if (first === undefined) return [];
  return [
    `The server deletes consumer ${first.name} and its position if no client uses it within ` +
      `${formatDuration(first.threshold)} of the restore (inactive_threshold).${describeOthers(others, 'can also expire')}`,
  ];
}

function describePausedConsumers(consumers: readonly ConsumerSnapshot[], now: Date): string[] {
  const [first, ...others] = consumers.filter(({ config }) => new Date(stringField(config, 'pause_until')) > now);
  if (first === undefined) return [];
  return [
    `Consumer ${first.name} is paused until ${stringField(first.config, 'pause_until')}, and delivers nothing before ` +
      `then.${describeOthers(others, 'will also be paused')}`,
  ];
}

function describeOthers({ length }: readonly unknown[], predicate: string): string {
  return length === 0 ? '' : ` ${countOf(length, 'other consumer')} ${predicate}.`;
}
