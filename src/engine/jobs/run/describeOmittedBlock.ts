import type { ArchiveSummary } from '../../model';
import { countOf } from '../../util/countOf';

/** Returns a warning about the messages that the server skipped in a V1 snapshot, if any are known. */
export function describeOmittedBlock({ stream, blockGap }: ArchiveSummary): string[] {
  if (blockGap?.omitted === undefined) return [];
  const { messages, firstSeq, lastSeq } = blockGap.omitted;
  return [
    `The backup of stream ${stream} is missing ${countOf(messages, 'message')} with sequences from ${firstSeq} to ` +
      `${lastSeq}, which the server skipped in its snapshot.`,
  ];
}
