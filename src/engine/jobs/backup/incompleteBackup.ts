import type { PlainError } from '../../errors';
import type { ArchiveSummary, ConsumerSnapshot } from '../../model';
import type { JetStreamApi } from '../../nats/api/jetstreamApi';
import { joinNames } from '../../util/text/format';
import { describeTruncatedBlocks } from '../source/describeOmittedBlock';

/**
 * Returns the error for a backup that lacks consumers because they did not respond, or undefined if the list is empty.
 */
export function offlineConsumersError(stream: string, consumers: readonly string[]): PlainError | undefined {
  if (consumers.length === 0) return undefined;
  const [noun, pronoun] = consumers.length === 1 ? ['consumer', 'it'] : ['consumers', 'they'];
  const message =
    `The backup of stream ${stream} is missing ${noun} ${joinNames(consumers)}, because ${pronoun} did not respond. ` +
    `Start the offline servers, or delete the ${noun} if those servers are lost, then back up again.`;
  return { code: 'timeout', message };
}

/**
 * Returns the error for consumers whose ack floor has passed unacknowledged messages, or undefined if the list is empty.
 * A purge by subject can cause this (measured on 2.14.9 and 2.15.2, fixed in 2.14.11 and 2.15.4).
 */
export function invalidAckFloorError(stream: string, consumers: readonly string[]): PlainError | undefined {
  if (consumers.length === 0) return undefined;
  const noun = consumers.length === 1 ? 'consumer' : 'consumers';
  const message =
    `A restore of stream ${stream} may not redeliver all unacknowledged messages to ${noun} ${joinNames(consumers)}, ` +
    `because the server has moved the ack floor past them. Acknowledge these messages or delete the ${noun}, then back up again.`;
  return { code: 'serverError', message };
}

/** Returns the error for a snapshot whose index lists messages that the server has lost. */
export function truncatedBlockError(summary: ArchiveSummary): PlainError | undefined {
  const [text] = describeTruncatedBlocks(summary);
  if (text === undefined) return undefined;
  const advice =
    "Check the server's log, and keep the earlier backups. The server lists these messages until the stream next changes.";
  return { code: 'serverError', message: `${text} ${advice}` };
}

/**
 * Returns the listed consumers that have more unacknowledged messages than deliveries above their ack floor. Returns
 * none for a cluster, whose leaders count a pending message before its delivery is committed.
 *
 * @param firstSeq The backup's first sequence. Pending messages below it no longer exist.
 */
export function findConsumersPastPending(
  { clustered }: Pick<JetStreamApi, 'clustered'>,
  consumers: readonly ConsumerSnapshot[],
  firstSeq: bigint,
): string[] {
  const hasPassedPending = ({ position: { delivered, ackFloor, ackPending } }: ConsumerSnapshot) =>
    ackFloor.stream >= firstSeq &&
    ackPending >
      Math.max(0, Number(delivered.stream - ackFloor.stream), Number(delivered.consumer - ackFloor.consumer));
  return clustered ? [] : consumers.filter(hasPassedPending).map(({ name }) => name);
}

/**
 * Combines the errors that make a backup incomplete into one `error` field, which has the code of the first error.
 * Returns an empty object if there are none.
 */
export function mergeIntoErrorField(errors: readonly (PlainError | undefined)[]): { error?: PlainError } {
  const found = errors.filter((error) => error !== undefined);
  const [first] = found;
  return first === undefined ? {} : { error: { ...first, message: found.map(({ message }) => message).join(' ') } };
}
