import type { ConsumerConfig } from '../model';

const inactivePrefix = '_INACTIVE.';

/**
 * Returns the placeholder deliver subject that keeps a restored push consumer inactive, or undefined for a pull
 * consumer. A push consumer delivers only while a client subscribes to exactly its deliver subject. The original
 * subject is kept as a suffix, so that the user can reactivate the consumer.
 */
export function inactiveDeliverSubjectOf(
  stream: string,
  { deliver_subject: subject }: ConsumerConfig,
): string | undefined {
  return typeof subject === 'string' && subject !== '' ? `${inactivePrefix}${stream}.${subject}` : undefined;
}

export function hasInactiveDeliverSubject({ deliver_subject: subject }: ConsumerConfig): boolean {
  return typeof subject === 'string' && subject.startsWith(inactivePrefix);
}
