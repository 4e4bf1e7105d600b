import { archiveDamagedError, archiveTruncatedError } from '../bytes/archiveErrors';
import { S2Decoder } from '../s2/s2Stream';
import { natsArchiveMagic } from '../v2/natsArchive';
import { BatchCollector, type MessageRecord } from './messageSource';
import { createRecordReader } from './recordReader';

/**
 * Decodes a verified V2 archive without an index, one compressed chunk at a time. `state.json` and the consumers are
 * included, as records with sequence 0 whose subject is the entry's name.
 *
 * @throws BackupError `archiveDamaged`, `archiveTruncated`, `limitExceeded`, and whatever `chunks` throws
 */
export async function* readEntries(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<MessageRecord[], void> {
  const collector = new BatchCollector(false);
  const seen = { magic: '', endMarker: false };
  const reader = createRecordReader('v2', 'complete', (record) => {
    if (seen.endMarker) throw archiveDamagedError('there are bytes after its end marker');
    seen.endMarker = (record.seqHigh | record.seqLow | record.subjectSize) === 0;
    if (!seen.endMarker) collector.add(record);
  });
  const decoder = new S2Decoder((plain) => {
    const content = collector.copyChunk(plain);
    const magicPart = content.toString('latin1', 0, natsArchiveMagic.length - seen.magic.length);
    seen.magic += magicPart;
    if (!natsArchiveMagic.startsWith(seen.magic))
      throw archiveDamagedError(`it does not begin with ${natsArchiveMagic}`);
    reader.write(content.subarray(magicPart.length));
  });
  for await (const chunk of chunks) {
    for (let position = 0; position < chunk.length;) {
      position = decoder.writeChunk(chunk, position);
      const batch = collector.takeBatch();
      if (batch.length > 0) yield batch;
    }
  }
  decoder.end();
  if (!seen.endMarker) throw archiveTruncatedError('it has no end marker');
}
