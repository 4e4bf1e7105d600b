import { AckPolicy, headers, type JetStreamManager, type NatsConnection } from 'nats';
import { waitTimeoutMs } from '../waitTimeout';
import { takeSnapshot, type RawArchive } from '../servers/rawArchive';

/** Returns server snapshots of small streams that together cover the features that an archive encodes differently. */
export async function createSampleArchives(nc: NatsConnection): Promise<RawArchive[]> {
  const jsm = await nc.jetstreamManager();
  // Keep one stream, because the server deletes the account folder along with its last stream.
  await jsm.streams.add({ name: 'ALWAYS', subjects: ['always'] });
  await createMixedStream(nc, jsm);
  await createLatestValueStream(nc, jsm);
  await createMultiBlockStream(nc, jsm);
  const archives: RawArchive[] = [];
  for (const name of ['MIXED', 'LATEST', 'BLOCKS']) {
    archives.push(await takeSnapshot(nc, name));
    await jsm.streams.delete(name);
  }
  return archives;
}

/** Creates a stream with headers, empty bodies, deleted messages, an unused consumer and a partly acknowledged one. */
async function createMixedStream(nc: NatsConnection, jsm: JetStreamManager): Promise<void> {
  await jsm.streams.add({ name: 'MIXED', subjects: ['mixed.>'] });
  const js = nc.jetstream();
  for (let id = 1; id <= 24; id++) {
    const messageHeaders = headers();
    messageHeaders.set('Trace', `trace-${id}`);
    await js.publish(
      `mixed.${id % 3}`,
      id % 5 === 0 ? '' : `body ${id}`,
      id % 2 === 0 ? { headers: messageHeaders } : {},
    );
  }
  for (const seq of [1, 7, 8, 24]) await jsm.streams.deleteMessage('MIXED', seq, seq % 2 === 0);
  await jsm.consumers.add('MIXED', { durable_name: 'UNUSED', ack_policy: AckPolicy.Explicit });
  await jsm.consumers.add('MIXED', { durable_name: 'BUSY', ack_policy: AckPolicy.Explicit });
  const batch = await (await js.consumers.get('MIXED', 'BUSY')).fetch({ max_messages: 9, expires: waitTimeoutMs });
  for await (const message of batch) if (message.seq < 4 || message.seq % 2 === 0) await message.ackAck();
}

/** Creates a stream whose older messages were removed by a limit, which leaves no trace in the blocks. */
async function createLatestValueStream(nc: NatsConnection, jsm: JetStreamManager): Promise<void> {
  await jsm.streams.add({ name: 'LATEST', subjects: ['latest.>'], max_msgs_per_subject: 1 });
  for (let id = 1; id <= 30; id++) await nc.jetstream().publish(`latest.${id % 7}`, `value ${id}`);
}

/** Creates a stream with several blocks. A byte limit makes the server use small blocks. */
async function createMultiBlockStream(nc: NatsConnection, jsm: JetStreamManager): Promise<void> {
  await jsm.streams.add({ name: 'BLOCKS', subjects: ['blocks'], max_bytes: 200_000 });
  for (let id = 1; id <= 40; id++) await nc.jetstream().publish('blocks', `${id} `.repeat(1200));
  for (const seq of [3, 20, 21]) await jsm.streams.deleteMessage('BLOCKS', seq, false);
}
