/** The tail is the part of a mirror that continues a backup: the messages that its origin stored after the backup, and has lost. */
import { sequenceOf, timestampOf } from '../messages/messageSource';
import { findMessage } from '../messages/withWholeBatches';
import { isSameMessage } from './compareHistories';
import { MessageSelection, type MergeInput } from './mergeInput';
import { pairMessages } from './pairMessages';

/** Number of sequences at the end of a backup in which a shared message is looked for first. */
const recentSequences = 1000;

export interface MirrorTail {
  messages: MessageSelection;
  /** Time of the last message in nanoseconds since the Unix epoch. */
  endTime: bigint;
  /** Whether the mirror has copied the stream that was backed up. Undefined if no shared sequence shows that. */
  isSameStream: boolean | undefined;
}

/**
 * Selects the mirror's messages that follow the backup and precede the first newer live message. A mirror keeps sequences
 * and times, but also continues with an origin that was recreated or rewound, so both must fit.
 */
export async function selectMirrorTail(backup: MergeInput, live: MergeInput, mirror: MergeInput): Promise<MirrorTail> {
  const newer = await findMessage(live.read(), (message) => timestampOf(message) > backup.endTime);
  const liveStart = newer ? timestampOf(newer) : Infinity;
  const messages = new MessageSelection();
  let endTime = 0n;
  await findMessage(mirror.read(backup.lastSeq + 1), (message) => {
    const time = timestampOf(message);
    if (time > backup.endTime && time < liveStart) {
      messages.add(message);
      endTime = message.nanoseconds;
    }
    return time >= liveStart;
  });
  const compareWithLive = async () => {
    if (newer) {
      const isSame = await compareShared(live, mirror, sequenceOf(newer), 'first');
      // A stream that has started again also differs from its own mirror.
      const hasRestarted = sequenceOf(newer) <= Math.max(1, backup.lastSeq);
      return isSame === false && hasRestarted ? undefined : isSame;
    }
    // A restore can continue the sequences without a message at their end.
    const hasSameEnd = messages.last === live.lastSeq && live.endTime > backup.endTime;
    return hasSameEnd ? Number(endTime) === live.endTime : undefined;
  };
  const isSameStream =
    (await compareShared(backup, mirror, backup.lastSeq - recentSequences, 'last')) ??
    (await compareShared(backup, mirror, 0, 'last')) ??
    (await compareWithLive());
  return { messages, endTime, isSameStream };
}

/** Returns whether the first or last sequence from `start` on that both have is the same message. Undefined if they share none. */
async function compareShared(
  own: MergeInput,
  mirror: MergeInput,
  start: number,
  which: 'first' | 'last',
): Promise<boolean | undefined> {
  const first = Math.max(0, start);
  let isSame: boolean | undefined;
  for await (const pairs of pairMessages(own.read(first, mirror.lastSeq), mirror.read(first, own.lastSeq)))
    for (const [a, b] of pairs) {
      if (a && b) isSame = isSameMessage(a, b);
      if (isSame !== undefined && which === 'first') return isSame;
    }
  return isSame;
}
