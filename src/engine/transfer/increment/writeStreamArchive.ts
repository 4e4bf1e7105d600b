import { isCountInDoubt } from '../../archive/bytes/entryTally';
import { buildOutline } from '../../archive/bytes/outlineBuilder';
import type { MessageSource } from '../../archive/messages/messageSource';
import { createArchiveVerifier } from '../../archive/open';
import { lastMessageOf } from '../../archive/write/streamContent';
import { writeArchiveV2 } from '../../archive/write/writeArchiveV2';
import { incrementJsonName } from '../../backupSet/layout/layout';
import { writeBackupJson } from '../../backupSet/read/backupJson';
import { openArchiveFile } from '../../backupSet/write/openArchiveFile';
import { createKeyForFile } from '../../encryption/fileKeys';
import { BackupError } from '../../errors';
import type { ArchiveSummary, StoredSequences } from '../../model';
import { clipRanges, containsRange, countSequences } from '../../util/sequenceRanges';
import type { ReadStreamTask, StreamArchiveWritten } from '../threads/incrementTasks';
import { Declined } from './findAnchor';
import type { Moment } from './spoolNewMessages';

/** Maximum number of checkpoints of an increment. The newest ones are kept. */
const maxCheckpoints = 64;

/**
 * Writes and verifies the archive and the JSON file of a stream that was read through a consumer.
 *
 * @param messages The messages of the moment above the sequence `after`.
 * @throws Declined; BackupError `diskFull`, `fileAccess`
 */
export async function writeStreamArchive(
  task: ReadStreamTask,
  moment: Moment,
  after: number,
  messages: MessageSource,
): Promise<StreamArchiveWritten> {
  const { stream, folder, parent, consumers } = task;
  const { config, created, takenAt } = moment;
  const last = lastMessageOf(moment.state);
  const ahead = consumers.find(({ state: { delivered } }) => delivered.consumer > 0n && delivered.stream > last.seq);
  if (ahead !== undefined) throw new Declined(`Consumer ${ahead.name} is ahead of the stream.`);
  // An increment has no other source for the byte count. Server 2.9.10 seems to let it wrap below zero after purges.
  if (parent !== undefined && !Number.isSafeInteger(moment.state.bytes))
    throw new Declined('The server reports an invalid size for the stream.');
  const earlierEntries = parent?.entries && {
    entries: parent.entries,
    ranges: clipRanges(moment.ranges, 0, after),
    keepsHistory: config.max_msgs_per_subject !== 1,
  };
  const verifier = createArchiveVerifier({ stream, earlierEntries, recordsSequences: task.recordsSequences });
  const file = await openArchiveFile(folder, { key: await createKeyForFile(task.encryption), shouldFlush: false });
  try {
    const archiveState = await writeArchiveV2({ config, messages, last, consumers }, (bytes) => {
      verifier.write(bytes);
      file.write(bytes);
    });
    const summary = { ...verifier.end(), outline: buildOutline(moment.ranges) };
    const expectedCount = countSequences(clipRanges(moment.ranges, after + 1));
    if (summary.messages !== expectedCount) {
      const text = `The archive of stream ${stream} has ${summary.messages} instead of ${expectedCount} messages.`;
      throw new BackupError('internal', text);
    }
    if (summary.entries !== undefined && isCountInDoubt(summary.entries))
      throw new Declined('Many entries of the bucket were deleted, and only a full backup can count the rest.');
    const state = parent === undefined ? archiveState : { ...moment.stateJson, consumer_count: consumers.length };
    const json =
      parent === undefined
        ? { sequences: summary.sequences }
        : { sequences: continueSequences(parent, moment, after, summary), name: incrementJsonName };
    const files = [
      await file.finish(parent === undefined ? 'v2' : 'increment'),
      writeBackupJson(folder, { config, state }, { ...json, shouldFlush: false }),
    ];
    return { summary, after, config, state, created, takenAt, files };
  } finally {
    file.abort();
  }
}

function continueSequences(
  parent: StoredSequences,
  { ranges }: Moment,
  after: number,
  { sequences, entries }: ArchiveSummary,
): StoredSequences {
  const inherited = parent.checkpoints.filter(([seq]) => seq <= after && containsRange(ranges, seq));
  return {
    ranges,
    checkpoints: [...inherited, ...(sequences?.checkpoints ?? [])].slice(-maxCheckpoints),
    ...(entries && { entries }),
  };
}
