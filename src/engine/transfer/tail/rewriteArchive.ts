import { createArchiveVerifier } from '../../archive/open';
import type { MessageRecord } from '../../archive/messages/messageRecord';
import { forEachMessage, type MessageBatches } from '../../archive/messages/messageSource';
import { stateEntryName } from '../../archive/v2/natsArchive';
import { EntryWriter } from '../../archive/write/entryWriter';
import { openArchiveFile, type ArchiveSink } from '../../backupSet/write/openArchiveFile';
import { createKeyForFile } from '../../encryption/fileKeys';
import type { ArchiveSummary, JsonObject } from '../../model';
import { objectOf } from '../../nats/api/replies';
import { parseJson, stringifyJson } from '../../util/json/losslessJson';
import type { TailTask } from '../threads/transferTasks';

/** An archive that is written and verified, but still has its temporary name. */
export interface RewrittenArchive {
  file: ArchiveSink;
  summary: ArchiveSummary;
  /** The state for `backup.json`. */
  state: JsonObject;
}

/**
 * Writes an archive with the consumers of `original`, the given messages, and the state fields that were measured for
 * those messages. An encrypted archive gets a new key.
 */
export async function rewriteArchive(
  { stream, state, folder, encryption, recordsSequences }: TailTask,
  original: MessageBatches,
  messages: MessageBatches,
  measuredState: JsonObject,
): Promise<RewrittenArchive> {
  const verifier = createArchiveVerifier({ stream, recordsSequences });
  const file = await openArchiveFile(folder, { key: await createKeyForFile(encryption) });
  try {
    const writer = new EntryWriter((chunk) => {
      verifier.write(chunk);
      file.write(chunk);
    });
    for await (const batch of original) {
      const metadataEntries = batch.filter(({ seq }) => seq === 0n);
      for (const entry of metadataEntries)
        writer.add(entry.subjectKey === stateEntryName ? mergeJsonFields(entry, measuredState) : entry);
      if (metadataEntries.length < batch.length) break;
    }
    await forEachMessage(messages, (message) => writer.add(message));
    writer.end();
    file.end();
    return { file, summary: verifier.end(), state: { ...state, ...measuredState } };
  } catch (error) {
    file.abort();
    throw error;
  }
}

function mergeJsonFields(entry: MessageRecord, fields: JsonObject): MessageRecord {
  const json = objectOf(parseJson(new TextDecoder().decode(entry.body)));
  return entry.with({ body: Buffer.from(stringifyJson({ ...json, ...fields })) });
}
