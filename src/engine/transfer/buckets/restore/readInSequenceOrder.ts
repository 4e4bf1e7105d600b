import type { RawMessage } from '../../../nats/api/storedMessages';
import type { Revision } from '../revisions';
import type { ServerBucket } from '../serverBucket';

/** A run of messages in sequence order. `head` is its next message, once the run has been started. */
interface Cursor {
  seq: bigint;
  head?: RawMessage;
  messages: AsyncIterator<RawMessage, void>;
}

/**
 * Yields the messages of the given revisions and the chunks of their objects in sequence order, as an archive requires.
 * An object's chunks are requested only once their first sequence is reached, so memory depends on how many uploads
 * overlapped and not on the number of objects.
 */
export async function* readInSequenceOrder(
  server: ServerBucket,
  revisions: readonly Revision[],
): AsyncGenerator<RawMessage, void> {
  const requests = revisions
    .map(({ id, entry }) => ({ id, seq: entry.revision }))
    .sort((a, b) => Number(a.seq - b.seq));
  const cursors: Cursor[] = [{ seq: 0n, messages: server.readEntries(requests) }];
  for (const nuid of new Set(
    revisions.flatMap(({ object }) => (object !== undefined && object.size > 0 ? object.nuid : [])),
  )) {
    const subject = server.subjects.chunkSubjectOf(nuid);
    const first = await server.readNext(subject, 1n);
    if (first !== undefined) cursors.push({ seq: first.seq, messages: server.readSubject(subject) });
  }
  // The cursor with the lowest sequence is last.
  cursors.sort((a, b) => Number(b.seq - a.seq));
  for (let cursor = cursors.pop(); cursor !== undefined; cursor = cursors.pop()) {
    if (cursor.head !== undefined) yield cursor.head;
    const { done, value: head } = await cursor.messages.next();
    if (done === true) continue;
    const position = cursors.findLastIndex(({ seq }) => seq > head.seq) + 1;
    cursors.splice(position, 0, { seq: head.seq, head, messages: cursor.messages });
  }
}
