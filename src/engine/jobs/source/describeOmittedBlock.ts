import type { ArchiveSummary, MissingMessages } from '../../model';
import { countOf } from '../../util/text/format';

/** Returns one warning about all messages that the index of a V1 archive lists but its blocks lack, if there are any. */
export function describeOmittedBlock(summary: ArchiveSummary): string[] {
  const sentences = [...describeSkippedBlocks(summary), ...describeTruncatedBlocks(summary)];
  return sentences.length === 0 ? [] : [sentences.join(' ')];
}

export function describeSkippedBlocks({ stream, blockGap }: ArchiveSummary): string[] {
  return describeMissing(stream, blockGap?.omitted, 'skipped in its snapshot');
}

export function describeTruncatedBlocks({ stream, truncated }: ArchiveSummary): string[] {
  return describeMissing(stream, truncated, 'had lost by cutting off a damaged block');
}

function describeMissing(stream: string | undefined, missing: MissingMessages | undefined, cause: string): string[] {
  if (missing === undefined) return [];
  const { messages, firstSeq, lastSeq } = missing;
  return [
    `The backup of stream ${stream} is missing ${countOf(messages, 'message')} with sequences from ${firstSeq} to ` +
      `${lastSeq}, which the server ${cause}.`,
  ];
}
