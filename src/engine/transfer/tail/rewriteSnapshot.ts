import { forEachMessage, type MessageBatches, type MessageRecord } from '../../archive/messages/messageSource';
import { createArchiveVerifier } from '../../archive/open';
import { consumerPrefix, stateEntryName } from '../../archive/v2/natsArchive';
import { EntryWriter } from '../../archive/write/entryWriter';
import { writeBackupJson } from '../../backupSet/read/backupJson';
import { openArchiveFile, type ArchiveSink } from '../../backupSet/write/openArchiveFile';
import { removeSnapshot } from '../../backupSet/write/removeSnapshot';
import { createKeyForFile } from '../../encryption/fileKeys';
import { toPlainError } from '../../errors';
import type { ArchiveSummary, JsonObject } from '../../model';
import { numberOf, objectOf } from '../../nats/api/replies';
import { isBackupConsumerName } from '../../nats/connection/readOnly';
import { throwIfAborted } from '../../util/async/abort';
import { parseJson, stringifyJson } from '../../util/json/losslessJson';
import type { SnapshotRewriteResult, SnapshotToRewrite } from '../threads/transferTasks';

/** An archive that is written and verified, but still has its temporary name. */
export interface RewrittenSnapshot {
  file: ArchiveSink;
  summary: ArchiveSummary;
  /** The state for `backup.json`. */
  state: JsonObject;
}

/**
 * Writes an archive with the consumers of `original`, the given messages, and the state fields that were measured for
 * those messages. The temporary consumers of backups are omitted. An encrypted archive gets a new key.
 */
export async function rewriteSnapshot(
  { stream, state, folder, encryption, recordsSequences, readerCount }: SnapshotToRewrite,
  original: MessageBatches,
  messages: MessageBatches,
  measuredState: JsonObject,
): Promise<RewrittenSnapshot> {
  const updateState = (original: JsonObject): JsonObject => ({
    ...original,
    ...measuredState,
    consumer_count: Math.max(0, numberOf(original['consumer_count']) - readerCount),
  });
  const verifier = createArchiveVerifier({ stream, recordsSequences });
  const file = await openArchiveFile(folder, { key: await createKeyForFile(encryption) });
  try {
    const writer = new EntryWriter((chunk) => {
      verifier.write(chunk);
      file.write(chunk);
    });
    for await (const batch of original) {
      const metadataEntries = batch.filter(({ seq }) => seq === 0n);
      for (const entry of metadataEntries) {
        if (entry.subjectKey === stateEntryName) writer.add(changeJson(entry, updateState));
        else if (!isBackupConsumerName(entry.subjectKey.slice(consumerPrefix.length))) writer.add(entry);
      }
      if (metadataEntries.length < batch.length) break;
    }
    await forEachMessage(messages, (message) => writer.add(message));
    writer.end();
    file.end();
    return { file, summary: verifier.end(), state: updateState(state) };
  } catch (error) {
    file.abort();
    throw error;
  }
}

function changeJson(entry: MessageRecord, change: (json: JsonObject) => JsonObject): MessageRecord {
  const json = objectOf(parseJson(new TextDecoder().decode(entry.body)));
  return entry.with({ body: Buffer.from(stringifyJson(change(json))) });
}

/**
 * Replaces a snapshot's files with the archive that `build` returns, if any. A failure of `build` leaves the snapshot
 * unchanged and is returned as `error`.
 *
 * @throws BackupError `cancelled`; `diskFull` or `fileAccess` if the snapshot's files could not be replaced, which
 * leaves the folder unusable
 */
export async function replaceSnapshot(
  task: SnapshotToRewrite,
  signal: AbortSignal,
  build: () => Promise<RewrittenSnapshot | undefined>,
): Promise<SnapshotRewriteResult> {
  let archive: RewrittenSnapshot | undefined;
  try {
    archive = await build();
  } catch (error) {
    throwIfAborted(signal, `The backup of stream ${task.stream}`);
    return { error: toPlainError(error) };
  }
  if (archive === undefined) return {};
  try {
    await removeSnapshot(task.archivePath);
    const backupJson = { config: task.config, state: archive.state };
    const { sequences } = archive.summary;
    const files = [await archive.file.finish('v2'), writeBackupJson(task.folder, backupJson, { sequences })];
    return { rewritten: { summary: archive.summary, files } };
  } finally {
    archive.file.abort();
  }
}
