/**
 * An event store replays a stream up to its last sequence, and appends on the condition that this sequence is that of its last
 * message. It is blocked while the sequence has no message.
 */
import type { StreamConfig } from '../../../../model';
import { bucketOf } from '../../../../util/bucketNames';
import { describeEmptyEndRemedies, unblockingAdvice, type PlanWarning } from '../../../run/planNotes';
import { isAutoNextSequence } from '../../rewrite/nextSequence';
import type { PlannedStream, RestoreRequest } from '../restorePlan';

/**
 * Returns whether a cut or a merge may end at its last message, so that later sequences are used again.
 *
 * @param followed The names of the streams that have followers. A follower would silently miss the messages in those sequences.
 */
export function mayEndAtLastMessage(config: StreamConfig, followed: ReadonlySet<string>): boolean {
  return mayBeEventStore(config) && !followed.has(config.name);
}

/** Adds a note to a stream whose last sequence the restore leaves without a message. */
export function withEmptyEndNote(
  planned: PlannedStream,
  { nextSequence }: RestoreRequest,
  followed: ReadonlySet<string>,
): PlannedStream {
  const { upload, action, merge } = planned;
  if (!upload?.rewritten?.endsInGap || action === 'refused' || !mayBeEventStore(upload.config)) return planned;
  const { config, summary, rewritten } = upload;
  const { dropped, changes } = rewritten;
  const isFollowed = followed.has(config.name);
  const isCut = merge !== undefined || dropped > 0;
  const canEndEarlier = !isCut || (summary.messages > 0 && (merge ?? changes.filter?.until) !== undefined);
  const effect = `Sequence ${summary.lastSeq} will have no message, so a replay to the end waits, and an append after the last message gets error 10071.`;
  const reason = isFollowed && isCut ? ' The stream keeps that sequence, because it has followers.' : '';
  const text = `${effect}${reason} ${unblockingAdvice}.`;
  // A follower would silently miss the messages in reused sequences, so the plan does not suggest that.
  const note: PlanWarning =
    canEndEarlier && !isFollowed && isAutoNextSequence(nextSequence)
      ? { kind: 'emptyEnd', text: `${effect} ${describeEmptyEndRemedies()}` }
      : nextSequence === 'backup'
        ? text
        : { kind: 'keptEmptyEnd', text };
  return { ...planned, warnings: [...planned.warnings, note] };
}

/** A queue has gaps anyway, a bucket gets a last entry, and the sequences of a mirror belong to its origin. */
function mayBeEventStore({ name, retention = 'limits', mirror }: StreamConfig): boolean {
  return retention === 'limits' && mirror === undefined && bucketOf(name) === undefined;
}
