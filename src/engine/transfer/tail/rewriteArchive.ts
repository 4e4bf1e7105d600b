import { createArchiveVerifier } from '../../archive/open';
import type { ArchiveEntry, EntryBatches } from '../../archive/v2/readEntries';
import { writeArchiveV2 } from '../../archive/write/writeArchiveV2';
import { openArchiveFile, type ArchiveSink } from '../../backupSet/write/openArchiveFile';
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
 * those messages.
 */
export async function rewriteArchive(
  { stream, state, folder }: TailTask,
  original: EntryBatches,
  messages: EntryBatches,
  measuredState: JsonObject,
): Promise<RewrittenArchive> {
  async function* entries(): AsyncGenerator<readonly ArchiveEntry[], void> {
    for await (const batch of original) {
      const metadataEntries = batch.filter(({ seq }) => seq === 0n);
      yield metadataEntries.map((entry) =>
        entry.name === 'state.json' ? mergeJsonFields(entry, measuredState) : entry,
      );
      if (metadataEntries.length < batch.length) break;
    }
    yield* messages;
  }
  const verifier = createArchiveVerifier({ stream });
  const file = openArchiveFile(folder);
  try {
    for await (const chunk of writeArchiveV2(entries())) {
      verifier.write(chunk);
      file.write(chunk);
    }
    return { file, summary: verifier.end(), state: { ...state, ...measuredState } };
  } catch (error) {
    file.abort();
    throw error;
  }
}

function mergeJsonFields(entry: ArchiveEntry, fields: JsonObject): ArchiveEntry {
  const json = objectOf(parseJson(new TextDecoder().decode(entry.body)));
  return { ...entry, body: Buffer.from(stringifyJson({ ...json, ...fields })) };
}
