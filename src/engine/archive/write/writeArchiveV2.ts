import type { JsonObject } from '../../model';
import { stringifyJson } from '../../util/json/losslessJson';
import { highestSequence } from '../bytes/limits';
import { forEachMessage, MessageRecord, type SequenceBounds } from '../messages/messageSource';
import type { ReusableBlock } from '../messages/reusableBlocks';
import { encodeConsumerStateJson } from '../v2/consumerStateJson';
import { consumerPrefix, stateEntryName } from '../v2/natsArchive';
import { EntryWriter } from './entryWriter';
import { ContentTally, type StreamContent, type WriteBytes } from './streamContent';

/**
 * Writes a V2 archive, and returns the stream state for its `backup.json`. Reads the messages twice, because the state
 * and the consumers depend on the messages but precede them. The second pass copies the reusable blocks.
 */
export async function writeArchiveV2(content: StreamContent, write: WriteBytes): Promise<JsonObject> {
  const parts = splitAtBlocks(content);
  const tally = new ContentTally(content, content.config.storage);
  // A block provides neither its subjects nor its size in memory, nor the time of the first message.
  const canSkipBlocks = content.subjectCount !== undefined && content.config.storage !== 'memory';
  for (const part of parts) {
    if ('copyTo' in part && canSkipBlocks && !tally.isEmpty) tally.addBlock(part);
    else for await (const batch of content.messages(part)) tally.add(batch);
  }
  const state = { ...tally.buildState(), consumer_count: content.consumers.length };
  const writer = new EntryWriter(write);
  writer.add(createJsonEntry(stateEntryName, state));
  for (const { name, config, state: consumerState } of tally.buildConsumers()) {
    writer.add(createJsonEntry(consumerPrefix + name, { config, state: encodeConsumerStateJson(consumerState) }));
  }
  for (const part of parts) {
    if ('copyTo' in part) await writer.copyBlock(part);
    else await forEachMessage(content.messages(part), (message) => writer.add(message));
  }
  writer.end();
  return state;
}

/** Returns the reusable blocks and the ranges around them, in sequence order. */
function splitAtBlocks({ reusableBlocks = [] }: StreamContent): (ReusableBlock | SequenceBounds)[] {
  const parts: (ReusableBlock | SequenceBounds)[] = [];
  let firstSeq = 0n;
  for (const block of reusableBlocks) {
    if (block.format !== 'v2') continue;
    parts.push({ firstSeq, lastSeq: block.firstSeq - 1n }, block);
    firstSeq = block.lastSeq + 1n;
  }
  return [...parts, { firstSeq, lastSeq: highestSequence }];
}

function createJsonEntry(name: string, json: JsonObject): MessageRecord {
  const subject = Buffer.from(name);
  const headers = Buffer.alloc(0);
  const body = Buffer.from(stringifyJson(json));
  return MessageRecord.from({ seq: 0n, nanoseconds: BigInt(Date.now()) * 1_000_000n, subject, headers, body });
}
