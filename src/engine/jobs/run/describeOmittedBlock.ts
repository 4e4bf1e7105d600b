import type { ArchiveSummary } from '../../model';
import { countOf } from '../../util/countOf';

/** Returns a sentence about the messages that the server skipped in a snapshot, or undefined if none are known. */
export function describeOmittedBlock(
  stream: string,
  { blockGap }: Pick<ArchiveSummary, 'blockGap'>,
): string | undefined {
  if (blockGap?.omitted === undefined) return undefined;
  const { messages, firstSeq, lastSeq } = blockGap.omitted;
  return (
    `The backup of stream ${stream} is missing ${countOf(messages, 'message')} with sequences from ${firstSeq} to ` +
    `${lastSeq}, which the server skipped in its snapshot.`
  );
}
