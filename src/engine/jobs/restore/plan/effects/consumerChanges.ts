import type { ConsumerInfo, ConsumerListing, ConsumerPosition, ConsumerSnapshot } from '../../../../model';
import { minBigint } from '../../../../util/bigintBounds';
import { countOf, formatFirstNames } from '../../../../util/text/format';
import type { PlannedUpload } from '../restorePlan';
import type { PlanNote, PlanWarning } from '../../../run/planNotes';

/** Maximum number of consumers that one warning names. */
const maxListedConsumers = 5;

/**
 * Returns the plan's warnings about how a replace affects the consumers of the existing stream, the number of
 * consumers that it moves or deletes, and how many of those it rewinds and deletes.
 *
 * @param hasReusedSequences Whether the same sequence refers to different messages in the stream and in the backup.
 */
export function describeConsumerChanges(
  { consumers, missing }: ConsumerListing,
  { summary, source, rewritten }: PlannedUpload,
  hasReusedSequences: boolean,
): { warnings: PlanWarning[]; count: number; rewoundCount: number; deletedCount: number } {
  // A filter removes dropped messages from the pending ones, which is not a move of the consumer.
  const archived = [...summary.consumers, ...(rewritten?.original.consumers ?? [])];
  const { lastSeq } = rewritten?.original ?? summary;
  // Sequences that the restore skips have no messages to deliver.
  const archive = { ...summary, lastSeq };
  const saved = new Map([...archived, ...source.missingConsumers].map((each) => [each.name, each]));
  const deleted = [...consumers.map(({ name }) => name), ...missing].filter((name) => !saved.has(name));
  const moves = consumers.flatMap((live) => {
    const backedUp = saved.get(live.name);
    if (backedUp === undefined) return [];
    return hasReusedSequences
      ? describeConsumerReset(live, backedUp, archive)
      : describeAckFloorMove(live, backedUp, archive);
  });
  // A consumer that skips messages must not be among those that are only counted.
  moves.sort((a, b) => Number(b.warning.kind === 'skipped') - Number(a.warning.kind === 'skipped'));
  const unlisted = moves.slice(maxListedConsumers).map(({ warning }) => warning);
  const others: PlanNote = {
    kind: unlisted.find(({ kind }) => kind !== 'detail')?.kind ?? 'detail',
    text: `The position of ${countOf(unlisted.length, 'more consumer')} changes too.`,
    consumers: unlisted.flatMap((note) => note.consumers ?? []),
  };
  const warnings = [
    ...moves.slice(0, maxListedConsumers).map(({ warning }) => warning),
    ...(unlisted.length > 0 ? [others] : []),
    ...(missing.length > 0
      ? [
          `The stream cannot be backed up or replaced unless these consumers respond before the restore starts: ${formatFirstNames(missing, maxListedConsumers)}.`,
        ]
      : []),
    ...(deleted.length > 0
      ? [
          {
            kind: 'consumersDeleted' as const,
            text: `Consumers that are not in the backup will be deleted: ${formatFirstNames(deleted, maxListedConsumers)}.`,
          },
        ]
      : []),
  ];
  return {
    warnings,
    count: moves.length + deleted.length,
    rewoundCount: moves.filter(({ isRewind }) => isRewind).length,
    deletedCount: deleted.length,
  };
}

interface ConsumerMove {
  warning: PlanNote;
  /** Whether the consumer moves back, so that it can deliver acknowledged messages again. */
  isRewind: boolean;
}

type Archive = PlannedUpload['summary'];

function describeAckFloorMove(
  { name, position }: ConsumerInfo,
  backedUp: ConsumerSnapshot,
  archive: Archive,
): ConsumerMove[] {
  const saved = backedUp.position;
  const from = position.ackFloor.stream;
  const to = saved.ackFloor.stream;
  const move = `from ack floor ${from} to ${to}`;
  if (from < to) {
    const skipped = countMessagesBetween(archive, from, to);
    if (skipped === 0) return [];
    const text = `Consumer ${name} moves forward ${move} and skips up to ${countOf(skipped, 'unacknowledged message')}.`;
    return [{ warning: { kind: 'skipped', text }, isRewind: false }];
  }
  const repeated = countMessagesBetween(archive, to, highestAckedSequenceOf(position));
  const consumers = [{ name, count: repeated }];
  if (from === to) {
    const isSame = position.delivered.stream === saved.delivered.stream && position.ackPending === saved.ackPending;
    if (isSame || repeated === 0) return [];
    const effect = `up to ${countOf(repeated, 'acknowledged message')} above it will be delivered again`;
    return [
      {
        warning: { kind: 'rewound', text: `Consumer ${name} keeps ack floor ${to}, but ${effect}.`, consumers },
        isRewind: true,
      },
    ];
  }
  const effect = repeated === 0 ? '' : `: up to ${countOf(repeated, 'acknowledged message')} will be delivered again`;
  return [
    {
      warning: {
        kind: repeated > 0 ? 'rewound' : 'detail',
        text: `Consumer ${name} moves back ${move}${effect}.`,
        consumers,
      },
      isRewind: true,
    },
  ];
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
): ConsumerMove[] {
  const to = backedUp.position.ackFloor.stream;
  const pending = countMessagesBetween(archive, to, archive.lastSeq);
  const effect = pending === 0 ? '' : `: up to ${countOf(pending, 'message')} of the backup may be delivered again`;
  const text = `Consumer ${name} is reset from ack floor ${position.ackFloor.stream} to ${to}${effect}.`;
  const consumers = [{ name, count: pending }];
  return [
    { warning: { kind: pending > 0 ? 'reset' : 'detail', text, consumers }, isRewind: to < position.ackFloor.stream },
  ];
}

/** Returns an upper bound for the archive's messages with a sequence above `after` and up to `last`. */
function countMessagesBetween({ messages, firstSeq, lastSeq }: Archive, after: bigint, last: bigint): number {
  const range = minBigint(last, lastSeq) - (after < firstSeq ? firstSeq - 1n : after);
  return Math.max(0, Math.min(messages, Number(range)));
}
