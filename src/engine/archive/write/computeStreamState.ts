import type { JsonObject, StreamConfig } from '../../model';
import { formatNanosecondTime } from '../../util/serverTime';
import { SubjectCounts } from '../bytes/subjectCounts';
import type { ArchiveEntry, EntryBatches } from '../v2/readEntries';

/**
 * Computes the fields of a stream state that depend on the messages, for `state.json` and `backup.json`.
 *
 * @param last The last message that the stream stored, even if it has since been removed. It determines `last_seq`, so
 * that the restored stream does not reuse a sequence.
 */
export async function computeStreamState(
  messages: EntryBatches,
  last: Pick<ArchiveEntry, 'seq' | 'time'>,
  storage: StreamConfig['storage'],
): Promise<JsonObject> {
  const subjects = new SubjectCounts();
  let first: ArchiveEntry | undefined;
  let count = 0;
  let bytes = 0;
  for await (const batch of messages) {
    for (const message of batch) {
      first ??= message;
      count += 1;
      bytes += computeStoredSize(message, storage);
      subjects.add(Buffer.from(message.name, 'latin1'), 0, message.name.length);
    }
  }
  const firstSeq = first?.seq ?? last.seq + 1n;
  return {
    messages: count,
    bytes,
    first_seq: firstSeq,
    first_ts: first === undefined ? '0001-01-01T00:00:00Z' : formatTime(first.time),
    last_seq: last.seq,
    last_ts: formatTime(last.time),
    num_subjects: subjects.size,
    num_deleted: last.seq - firstSeq + 1n - BigInt(count),
  };
}

/**
 * Returns the size of a message as the server counts it against stream limits, including the record overhead of the
 * storage type.
 */
function computeStoredSize({ name, headers, body }: ArchiveEntry, storage: StreamConfig['storage']): number {
  const overhead = storage === 'memory' ? 16 : headers.length > 0 ? 34 : 30;
  return overhead + name.length + headers.length + body.length;
}

/** Formats a timestamp without trailing zeros, as the server does, so that equal times produce equal strings. */
function formatTime(nanoseconds: bigint): string {
  return formatNanosecondTime(nanoseconds).replace(/\.?0*Z$/, 'Z');
}
