import type { StreamConfig } from '../../model';
import { maxBigint } from '../../util/bigintBounds';
import { readMessageHeaders } from '../../util/messageHeaders';
import { requireWithinLimit } from '../bytes/limits';
import { filterMessages, forEachMessage, type MessageRecord, type MessageSource } from '../messages/messageSource';

/**
 * Maximum number of distinct subjects among the newer messages of a merge. The merge uses about 150 bytes of memory for
 * each of these subjects, and none for the subjects of older messages.
 */
const maxNewerSubjects = 500_000;

/** Sequence thresholds below which messages are superseded by the newer messages of a merge. */
interface Removals {
  /**
   * Sequence of the last rollup of the whole stream, which removed all earlier messages. 0 if there was no such rollup.
   */
  allBelow: bigint;
  /**
   * For each subject that a newer message affects, the sequence below which its messages were removed, or 0 if only the
   * per-subject limit applies.
   */
  bySubject: Map<string, bigint>;
}

/**
 * Appends newer messages to older ones and drops what they supersede through rollups and the per-subject limit. A restore
 * does not replay rollups, so a purged KV key would otherwise get its old values back.
 *
 * @throws BackupError `limitExceeded`
 */
export async function mergeMessages(
  config: StreamConfig,
  older: MessageSource,
  newer: MessageSource,
): Promise<MessageSource> {
  const maxPerSubject = Number(config['max_msgs_per_subject'] ?? 0);
  const { allBelow, bySubject } = await findRemovals(config, maxPerSubject, newer);
  async function* readUnsupersededMessages(): AsyncGenerator<MessageRecord[], void> {
    const isKept = (message: MessageRecord): boolean => {
      const keptFrom = maxBigint(allBelow, bySubject.get(message.subjectKey) ?? 0n);
      return keptFrom === 0n || message.seq >= keptFrom;
    };
    yield* filterMessages(older(), isKept);
    yield* filterMessages(newer(), isKept);
  }
  if (maxPerSubject <= 1) return readUnsupersededMessages;

  const counts = new Map<string, number>();
  await forEachMessage(readUnsupersededMessages(), ({ subjectKey: name }) => {
    if (bySubject.has(name)) counts.set(name, (counts.get(name) ?? 0) + 1);
  });
  return () => {
    const remainingCounts = new Map(counts);
    return filterMessages(readUnsupersededMessages(), ({ subjectKey: name }) => {
      const count = remainingCounts.get(name) ?? 0;
      if (count > maxPerSubject) remainingCounts.set(name, count - 1);
      return count <= maxPerSubject;
    });
  };
}

async function findRemovals(config: StreamConfig, maxPerSubject: number, newer: MessageSource): Promise<Removals> {
  const removals: Removals = { allBelow: 0n, bySubject: new Map() };
  const { bySubject } = removals;
  await forEachMessage(newer(), ({ subjectKey: name, seq, headers: block }) => {
    // If a header occurs twice, use its first value, as the server does.
    const headers = new Map(readMessageHeaders(block).reverse());
    const rollup = config['allow_rollup_hdrs'] === true ? headers.get('Nats-Rollup')?.toLowerCase() : undefined;
    if (rollup === 'all') removals.allBelow = seq;
    bySubject.set(name, rollup === 'sub' || maxPerSubject === 1 ? seq : (bySubject.get(name) ?? 0n));
    // The last message of a schedule removes the schedule, which would otherwise fire again after a restore.
    const schedule = headers.get('Nats-Schedule-Next') === 'purge' ? headers.get('Nats-Scheduler') : undefined;
    if (schedule !== undefined && config['allow_msg_schedules'] === true) {
      bySubject.set(Buffer.from(schedule).toString('latin1'), seq);
    }
    requireWithinLimit(bySubject.size, maxNewerSubjects, 'the number of changed subjects');
  });
  return removals;
}
