import { createArchiveVerifier } from '../../archive/open';
import type { MessageRecord } from '../../archive/messages/messageRecord';
import { forEachMessage, type MessageBatches } from '../../archive/messages/messageSource';
import { consumerPrefix, stateEntryName } from '../../archive/v2/natsArchive';
import { EntryWriter } from '../../archive/write/entryWriter';
import { openArchiveFile, type ArchiveSink } from '../../backupSet/write/openArchiveFile';
import { createKeyForFile } from '../../encryption/fileKeys';
import type { ArchiveSummary, JsonObject } from '../../model';
import { numberOf, objectOf } from '../../nats/api/replies';
import { isBackupConsumerName } from '../../nats/connection/readOnly';
import { parseJson, stringifyJson } from '../../util/json/losslessJson';
import type { SnapshotToRewrite } from '../threads/transferTasks';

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
