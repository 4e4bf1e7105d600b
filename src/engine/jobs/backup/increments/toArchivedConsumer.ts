import type { ArchivedConsumer } from '../../../archive/bytes/consumerState';
import { resumeAfterSequence } from '../../../config/fields/consumerSettings';
import type { ConsumerInfo } from '../../../model';

/**
 * Converts a listed consumer into its archived form. A listing has only the number of unacknowledged messages, so a
 * consumer with such messages is saved at its ack floor: some messages are redelivered, and none is skipped.
 */
export function toArchivedConsumer(consumer: ConsumerInfo): ArchivedConsumer {
  const { name, config, created, position } = consumer;
  const isExact = position.ackPending + position.redelivered === 0;
  const floor = { consumer: position.ackFloor.consumer, stream: resumeAfterSequence(consumer) };
  const { delivered, ackFloor } = isExact ? position : { delivered: floor, ackFloor: floor };
  return { name, config, created, state: { delivered, ackFloor, pending: [], redelivered: [] } };
}
