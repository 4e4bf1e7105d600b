import type { ConsumerConfig } from '../model';

/**
 * Returns the deliver subject that a push consumer gets in an inactive stream, or undefined for a pull consumer. A consumer
 * delivers only while a client subscribes to exactly its subject. The original subject is kept as a suffix, so that the user
 * can reactivate the consumer.
 */
export function inactiveDeliverSubjectOf(
  stream: string,
  { deliver_subject: subject }: ConsumerConfig,
): string | undefined {
  return typeof subject === 'string' && subject !== '' ? `_INACTIVE.${stream}.${subject}` : undefined;
}
