import type { ArchiveSummary, StreamState } from '../../../model';
import { forgetsSequences, removedOnesIn } from '../../run/announced';
import type { Removal } from './limitRemovals';
import { countOf } from '../../../util/countOf';

/**
 * Returns warnings for an archive that is intact but does not reproduce the original stream exactly.
 *
 * @param announced The stream state that the server reported when it created the archive.
 * @param removals The messages that the stream's limits will remove again during the restore.
 */
export function announcedWarnings(
  summary: ArchiveSummary,
  announced: StreamState,
  removals: readonly Removal[],
): string[] {
  const removed = removals.reduce((most, { messages }) => Math.max(most, messages), 0);
  const back = removedOnesIn(summary, announced) - removed;
  return [
    ...(back <= 0
      ? []
      : [
          `${countOf(back, 'message')} had been removed before the backup, and ${back === 1 ? 'comes' : 'come'} back: its ` +
            `server did not save which ones.`,
        ]),
    ...(forgetsSequences(summary, announced)
      ? [
          `The stream was at sequence ${announced.lastSeq}, and goes on after ${summary.lastSeq}: its server did not save ` +
            `sequences whose messages nobody was interested in.`,
        ]
      : []),
  ];
}
