import type { ArchiveSummary, StreamState } from '../../../model';
import { countOf } from '../../../util/text/format';
import { countRemovedMessages, hasLostLastSequence } from '../../source/announcedState';
import type { LimitRemoval } from './limitRemovals';

/**
 * Returns warnings for an archive that is intact but does not reproduce the original stream exactly.
 *
 * @param announced The stream state that the server reported when it created the archive.
 * @param removals The messages that the stream's limits will remove again during the restore.
 */
export function buildStateMismatchWarnings(
  summary: ArchiveSummary,
  announced: StreamState,
  removals: readonly LimitRemoval[],
): string[] {
  const removed = removals.reduce((max, { messages }) => Math.max(max, messages), 0);
  const reappearing = countRemovedMessages(summary, announced) - removed;
  return [
    ...(reappearing <= 0
      ? []
      : [
          `${countOf(reappearing, 'message')} removed before the backup will reappear, because the original server did not ` +
            `record which messages were removed.`,
        ]),
    ...(hasLostLastSequence(summary, announced)
      ? [
          `The stream was at sequence ${announced.lastSeq} but will continue after ${summary.lastSeq}, because the original ` +
            `server did not save the sequences of its removed messages.`,
        ]
      : []),
  ];
}
