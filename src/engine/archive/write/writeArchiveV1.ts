import type { JsonObject } from '../../model';
import { hashKeys } from '../bytes/highwayHash';
import { isUint64Greater, splitIntoHalves } from '../bytes/uint64';
import type { MessageRecord } from '../messages/messageRecord';
import { encodeConsumerState } from '../v1/consumerState';
import { BlockWriter } from './blockWriter';
import { CompressedTarWriter } from './compressedTarWriter';
import { ContentTally } from './contentTally';
import type { StreamContent, WriteBytes } from './streamContent';

/**
 * Writes a V1 archive, and returns the stream state for its `backup.json`. The archive has no `index.db`, whose format
 * depends on the server version; the server rebuilds it. V1 describes files, so the stream and its consumers get file
 * storage: a server would ignore the saved messages or position of one that has memory storage.
 *
 * @throws BackupError `limitExceeded` if a file store cannot hold a message.
 */
export async function writeArchiveV1(content: StreamContent, write: WriteBytes): Promise<JsonObject> {
  const { config, created: streamCreated = new Date().toISOString() } = content;
  const tar = new CompressedTarWriter(write);
  tar.writeMeta('', { Created: streamCreated, ...config, storage: 'file' }, hashKeys.stream(config.name));
  const tally = new ContentTally(content, 'file');
  await writeMessages(content, tally, tar);
  for (const { name, config: consumer, created = streamCreated, state } of tally.buildConsumers()) {
    const meta = { Created: created, Name: name, ...consumer, mem_storage: undefined };
    tar.writeMeta(`obs/${name}/`, meta, hashKeys.consumer(config.name, name));
    tar.writeFile(`obs/${name}/o.dat`, encodeConsumerState(state));
  }
  tar.end();
  return { ...tally.buildState(), consumer_count: content.consumers.length };
}

/** Writes the messages as blocks. Copying a reusable block saves the time to hash and compress its messages. */
async function writeMessages(content: StreamContent, tally: ContentTally, tar: CompressedTarWriter): Promise<void> {
  const blocks = new BlockWriter(content.config.name, (path, bytes) => tar.writeFile(path, bytes));
  const reusableBlocks = (content.reusableBlocks ?? []).values();
  let next = reusableBlocks.next().value;
  let copiedUpTo = 0n;
  for await (const batch of content.messages()) {
    tally.add(batch);
    let at = indexAfter(batch, copiedUpTo);
    for (; next !== undefined; next = reusableBlocks.next().value) {
      const start = indexAfter(batch, next.firstSeq - 1n);
      if (start === batch.length) break;
      while (at < start) blocks.add(batch[at++]!);
      if (!blocks.reserve(next)) continue;
      await tar.copyBlock(next);
      copiedUpTo = next.lastSeq;
      at = indexAfter(batch, copiedUpTo);
    }
    while (at < batch.length) blocks.add(batch[at++]!);
  }
  blocks.end(content.last);
}

/** Returns the index of the first message after `seq`, or the length of the batch if there is none. */
function indexAfter(batch: readonly MessageRecord[], seq: bigint): number {
  const [high, low] = splitIntoHalves(seq);
  const index = batch.findIndex(({ seqHigh, seqLow }) => isUint64Greater(seqHigh, seqLow, high, low));
  return index < 0 ? batch.length : index;
}
