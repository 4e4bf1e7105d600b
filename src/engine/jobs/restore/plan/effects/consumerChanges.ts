import type { ConsumerInfo, ConsumerListing, ConsumerPosition, ConsumerSnapshot } from '../../../../model';
import { countOf } from '../../../../util/text/countOf';
import type { PlannedUpload } from '../restorePlan';

/** Maximum number of consumers that one warning names. */
const maxListedConsumers = 5;

/**
 * Returns the plan's warnings about how a replace affects the consumers of the existing stream, and the number of
 * consumers that it moves or deletes.
 *
 * @param hasReusedSequences Whether the same sequence refers to different messages in the stream and in the backup.
 */
export function describeConsumerChanges(
  { consumers, missing }: ConsumerListing,
  { summary, source, rewritten }: PlannedUpload,
  hasReusedSequences: boolean,
): { warnings: string[]; count: number } {
  // A filter removes dropped messages from the pending ones, which is not a move of the consumer.
  const { consumers: archived } = rewritten?.original ?? summary;
  const saved = new Map([...archived, ...source.missingConsumers].map((each) => [each.name, each]));
  const deleted = [...consumers.map(({ name }) => name), ...missing].filter((name) => !saved.has(name));
  const moves = consumers.flatMap((live) => {
    const backedUp = saved.get(live.name);
    if (backedUp === undefined) return [];
    return hasReusedSequences
      ? describeConsumerReset(live, backedUp, summary)
      : describeAckFloorMove(live, backedUp, summary);
  });
  const unlistedCount = moves.length - maxListedConsumers;
  const warnings = [
    ...moves.slice(0, maxListedConsumers),
    ...(unlistedCount > 0 ? [`The position of ${countOf(unlistedCount, 'more consumer')} changes too.`] : []),
    ...(missing.length > 0
      ? [
          `The stream cannot be backed up or replaced unless these consumers respond before the restore starts: ${formatNameList(missing)}.`,
        ]
      : []),
    ...(deleted.length > 0
      ? [`Consumers that are not in the backup will be deleted: ${formatNameList(deleted)}.`]
      : []),
  ];
  return { warnings, count: moves.length + deleted.length };
}

type Archive = PlannedUpload['summary'];

function describeAckFloorMove(
  { name, position }: ConsumerInfo,
  backedUp: ConsumerSnapshot,
  archive: Archive,
): string[] {
  const saved = backedUp.position;
  const from = position.ackFloor.stream;
  const to = saved.ackFloor.stream;
  const move = `from ack floor ${from} to ${to}`;
  if (from < to) {
    const skipped = countMessagesBetween(archive, from, to);
    if (skipped === 0) return [];
    return [`Consumer ${name} moves forward ${move} and skips up to ${countOf(skipped, 'unacknowledged message')}.`];
  }
  const repeated = countMessagesBetween(archive, to, highestAckedSequenceOf(position));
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
function highestAckedSequenceOf({ delivered, ackFloor, ackPending }: ConsumerPosition): bigint {
  return delivered.consumer - ackFloor.consumer > ackPending ? delivered.stream : ackFloor.stream;
}

/**
 * Describes a consumer's reset on a stream that reused sequences. The live ack floor refers to different messages, so
 * any of the backup's unacknowledged messages may already have been processed.
 */
function describeConsumerReset(
  { name, position }: ConsumerInfo,
  backedUp: ConsumerSnapshot,
  archive: Archive,
): string[] {
  const to = backedUp.position.ackFloor.stream;
  const pending = countMessagesBetween(archive, to, archive.lastSeq);
  const effect = pending === 0 ? '' : `: up to ${countOf(pending, 'message')} of the backup may be delivered again`;
  return [`Consumer ${name} is reset from ack floor ${position.ackFloor.stream} to ${to}${effect}.`];
}

/** Returns an upper bound for the archive's messages with a sequence above `after` and up to `last`. */
function countMessagesBetween({ messages, firstSeq, lastSeq }: Archive, after: bigint, last: bigint): number {
  const range = (last < lastSeq ? last : lastSeq) - (after < firstSeq ? firstSeq - 1n : after);
  return Math.max(0, Math.min(messages, Number(range)));
}

function formatNameList(names: readonly string[]): string {
  const named = names.slice(0, maxListedConsumers).join(', ');
  return names.length > maxListedConsumers ? `${named} and ${names.length - maxListedConsumers} more` : named;
}
