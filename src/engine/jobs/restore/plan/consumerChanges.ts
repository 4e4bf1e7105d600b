import type { ConsumerInfo, ConsumerListing, ConsumerPosition, ConsumerSnapshot } from '../../../model';
import { countOf } from '../../../util/countOf';
import type { PlannedUpload } from './restorePlan';

/** Maximum number of consumers that one warning names. */
const maxNamed = 5;

/**
 * Returns the plan's warnings about how a replace affects the consumers of the existing stream.
 *
 * @param hasReusedSequences Whether the same sequence refers to different messages in the stream and in the backup.
 */
export function describeConsumerChanges(
  { consumers, missing }: ConsumerListing,
  { summary, source }: PlannedUpload,
  hasReusedSequences: boolean,
): string[] {
  const saved = new Map([...summary.consumers, ...source.missingConsumers].map((each) => [each.name, each]));
  const deleted = [...consumers.map(({ name }) => name), ...missing].filter((name) => !saved.has(name));
  const moves = consumers.flatMap((live) => {
    const backedUp = saved.get(live.name);
    if (backedUp === undefined) return [];
    return hasReusedSequences ? describeReset(live, backedUp, summary) : describeMove(live, backedUp, summary);
  });
  const more = moves.length - maxNamed;
  return [
    ...moves.slice(0, maxNamed),
    ...(more > 0 ? [`The position of ${countOf(more, 'more consumer')} changes too.`] : []),
    ...(missing.length > 0
      ? [
          `The safety backup, and with it the replace, will fail unless these consumers reply by then: ${listNames(missing)}.`,
        ]
      : []),
    ...(deleted.length > 0 ? [`Consumers that are not in the backup will be deleted: ${listNames(deleted)}.`] : []),
  ];
}

type Archive = PlannedUpload['summary'];

function describeMove({ name, position }: ConsumerInfo, backedUp: ConsumerSnapshot, archive: Archive): string[] {
  const saved = backedUp.position;
  const [from, to] = [position.ackFloor.stream, saved.ackFloor.stream];
  const move = `from ack floor ${from} to ${to}`;
  if (from < to) {
    const skipped = countBetween(archive, from, to);
    if (skipped === 0) return [];
    return [`Consumer ${name} moves forward ${move} and skips up to ${countOf(skipped, 'unacknowledged message')}.`];
  }
  const repeated = countBetween(archive, to, lastAcknowledged(position));
  if (from === to) {
    const isSame = position.delivered.stream === saved.delivered.stream && position.ackPending === saved.ackPending;
    if (isSame || repeated === 0) return [];
    const effect = `up to ${countOf(repeated, 'acknowledged message')} above it will be delivered again`;
    return [`Consumer ${name} keeps ack floor ${to}, but ${effect}.`];
  }
  const effect = repeated === 0 ? '' : `: up to ${countOf(repeated, 'acknowledged message')} will be delivered again`;
  return [`Consumer ${name} moves back ${move}${effect}.`];
}

/**
 * Returns the highest stream sequence that may have been acknowledged. One unacknowledged message holds the ack floor
 * back while later messages are acknowledged.
 */
function lastAcknowledged({ delivered, ackFloor, ackPending }: ConsumerPosition): bigint {
  return delivered.consumer - ackFloor.consumer > ackPending ? delivered.stream : ackFloor.stream;
}

/**
 * Describes a consumer's reset on a stream that reused sequences. The live ack floor refers to different messages, so
 * any of the backup's unacknowledged messages may already have been processed.
 */
function describeReset({ name, position }: ConsumerInfo, backedUp: ConsumerSnapshot, archive: Archive): string[] {
  const to = backedUp.position.ackFloor.stream;
  const pending = countBetween(archive, to, archive.lastSeq);
  const effect = pending === 0 ? '' : `: up to ${countOf(pending, 'message')} of the backup may be delivered again`;
  return [`Consumer ${name} is reset from ack floor ${position.ackFloor.stream} to ${to}${effect}.`];
}

/** Returns an upper bound for the archive's messages with a sequence above `after` and up to `last`. */
function countBetween({ messages, firstSeq, lastSeq }: Archive, after: bigint, last: bigint): number {
  const range = (last < lastSeq ? last : lastSeq) - (after < firstSeq ? firstSeq - 1n : after);
  return Math.max(0, Math.min(messages, Number(range)));
}

function listNames(names: readonly string[]): string {
  const named = names.slice(0, maxNamed).join(', ');
  return names.length > maxNamed ? `${named} and ${names.length - maxNamed} more` : named;
}
