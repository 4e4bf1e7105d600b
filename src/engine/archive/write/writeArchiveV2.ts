import type { JsonObject } from '../../model';
import { stringifyJson } from '../../util/json/losslessJson';
import { MessageRecord } from '../messages/messageRecord';
import { encodeConsumerStateJson } from '../v2/consumerStateJson';
import { consumerPrefix, stateEntryName } from '../v2/natsArchive';
import { ContentTally } from './contentTally';
import { EntryWriter } from './entryWriter';
import type { StreamContent, WriteBytes } from './streamContent';

/**
 * Writes a V2 archive, and returns the stream state for its `backup.json`. Reads the messages twice, because the state
 * and the consumers depend on the messages but precede them.
 */
export async function writeArchiveV2(content: StreamContent, write: WriteBytes): Promise<JsonObject> {
  const tally = new ContentTally(content, content.config.storage);
  for await (const batch of content.messages()) tally.add(batch);
  const state = { ...tally.buildState(), consumer_count: content.consumers.length };
  const writer = new EntryWriter(write);
  writer.add(createJsonEntry(stateEntryName, state));
  for (const { name, config, state: consumerState } of tally.buildConsumers()) {
    writer.add(createJsonEntry(consumerPrefix + name, { config, state: encodeConsumerStateJson(consumerState) }));
  }
  for await (const batch of content.messages()) for (const message of batch) writer.add(message);
  writer.end();
  return state;
}

function createJsonEntry(name: string, json: JsonObject): MessageRecord {
  const subject = Buffer.from(name);
  const headers = Buffer.alloc(0);
  const body = Buffer.from(stringifyJson(json));
  return MessageRecord.from({ seq: 0n, nanoseconds: BigInt(Date.now()) * 1_000_000n, subject, headers, body });
}
