import type { JsonObject } from '../../model';
import { hashKeys } from '../bytes/highwayHash';
import { highestSequence } from '../bytes/limits';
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
  for (const consumer of tally.buildConsumers())
    tar.writeConsumer(config.name, { created: streamCreated, ...consumer });
  tar.end();
  return { ...tally.buildState(), consumer_count: content.consumers.length };
}

/** Writes the messages as blocks. Copying a reusable block saves the time to read, hash and compress its messages. */
async function writeMessages(content: StreamContent, tally: ContentTally, tar: CompressedTarWriter): Promise<void> {
  const blocks = new BlockWriter(content.config.name, (path, bytes) => tar.writeFile(path, bytes));
  let nextSeq = 0n;
  const writeUpTo = async (lastSeq: bigint) => {
    for await (const batch of content.messages({ firstSeq: nextSeq, lastSeq })) {
      tally.add(batch);
      for (const message of batch) blocks.add(message);
    }
    nextSeq = lastSeq + 1n;
  };
  for (const block of content.reusableBlocks ?? []) {
    if (block.format !== 'v1') continue;
    await writeUpTo(block.firstSeq - 1n);
    if (!blocks.reserve(block)) continue;
    // The state has the time of the first message.
    if (tally.isEmpty) for await (const batch of content.messages(block)) tally.add(batch);
    else tally.addBlock(block);
    await tar.copyBlock(block);
    nextSeq = block.lastSeq + 1n;
  }
  await writeUpTo(highestSequence);
  blocks.end(content.last);
}
