import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { AckPolicy, headers, RetentionPolicy, StorageType, type JetStreamManager } from 'nats';
import type { ConsumerInfo, NatsConnection, StreamConfig, StreamInfo } from 'nats';
import { S2Decoder } from '../../../src/engine/archive/s2/s2Stream';
import type { ArchiveSummary, ConsumerSnapshot } from '../../../src/engine/model';
import { eachServerTiered } from '../../support/servers/eachServer';
import { runNatsCliOrThrow } from '../../support/servers/natsCli';
import { connectTestClient } from '../../support/servers/testClient';
import { useTempDir } from '../../support/disk/tempDir';
import { hasArchiveV2 } from '../../support/servers/tools';
import { getVerificationErrorCode, verify } from '../../unit/archive/verify';

/** Creates a stream that exercises one case of the archive format. */
type CreateStream = (nc: NatsConnection, jsm: JetStreamManager) => Promise<void>;

async function publish(nc: NatsConnection, subject: (i: number) => string, count: number, body?: Uint8Array) {
  const js = nc.jetstream();
  for (let i = 1; i <= count; i += 200) {
    const batch = Array.from({ length: Math.min(200, count - i + 1) }, (_, k) => i + k);
    await Promise.all(batch.map((n) => js.publish(subject(n), body ?? `message ${n}`)));
  }
}

/** Returns a partly compressible body: runs of text mixed with pseudorandom bytes. */
function createLargeBody(size: number): Buffer {
  return Buffer.from(Uint8Array.from({ length: size }, (_, i) => (i % 7 < 4 ? 97 : Math.imul(i, 2654435761) >>> 24)));
}

async function addStream(jsm: JetStreamManager, name: string, overrides: Partial<StreamConfig> = {}): Promise<void> {
  await jsm.streams.add({ name, subjects: [`${name}.>`], ...overrides });
}

const streamFactories: Record<string, CreateStream> = {
  EMPTY: (_, jsm) => addStream(jsm, 'EMPTY'),
  async HEADERS(nc, jsm) {
    await addStream(jsm, 'HEADERS');
    const messageHeaders = headers();
    messageHeaders.append('Kind', 'one');
    messageHeaders.append('Kind', 'two');
    const js = nc.jetstream();
    for (let i = 0; i < 300; i++) await js.publish('HEADERS.x', i % 3 === 0 ? '' : 'body', { headers: messageHeaders });
  },
  async DELETED(nc, jsm) {
    await addStream(jsm, 'DELETED');
    await publish(nc, () => 'DELETED.x', 500);
    for (const seq of [1, 2, 7, 100, 101, 499, 500]) await jsm.streams.deleteMessage('DELETED', seq, false);
  },
  async ERASED(nc, jsm) {
    await addStream(jsm, 'ERASED');
    await publish(nc, () => 'ERASED.x', 500);
    for (const seq of [1, 2, 7, 100, 101, 499, 500]) await jsm.streams.deleteMessage('ERASED', seq, true);
  },
  async PURGED(nc, jsm) {
    await addStream(jsm, 'PURGED');
    await publish(nc, () => 'PURGED.x', 50);
    await jsm.streams.purge('PURGED');
  },
  async PURGED_UP_TO(nc, jsm) {
    await addStream(jsm, 'PURGED_UP_TO');
    await publish(nc, (i) => `PURGED_UP_TO.${i % 3}`, 50);
    await jsm.streams.purge('PURGED_UP_TO', { filter: 'PURGED_UP_TO.1' });
    await jsm.streams.purge('PURGED_UP_TO', { seq: 20 });
    await publish(nc, () => 'PURGED_UP_TO.x', 5);
  },
  async KV_BUCKET(nc) {
    const bucket = await nc.jetstream().views.kv('BUCKET', { history: 2 });
    for (let i = 0; i < 200; i++) await bucket.put(`key${i % 7}`, `value ${i}`);
    await bucket.delete('key3');
    await bucket.purge('key4');
  },
  async LATEST(nc, jsm) {
    await addStream(jsm, 'LATEST', { max_msgs_per_subject: 1 });
    for (let i = 0; i < 3; i++) await publish(nc, (n) => `LATEST.${n % 400}`, 900);
  },
  async LIMITED(nc, jsm) {
    await addStream(jsm, 'LIMITED', { max_msgs: 100, max_bytes: 1_000_000 });
    await publish(nc, () => 'LIMITED.x', 3000, createLargeBody(3000));
  },
  async LARGE(nc, jsm) {
    await addStream(jsm, 'LARGE');
    await publish(nc, () => 'LARGE.x', 6000, createLargeBody(5000));
    for (const seq of [1, 2, 3, 50, 1500, 3000, 5999]) await jsm.streams.deleteMessage('LARGE', seq, false);
  },
  async QUEUE(nc, jsm) {
    await addStream(jsm, 'QUEUE', { retention: RetentionPolicy.Workqueue });
    await publish(nc, () => 'QUEUE.x', 200);
    await jsm.consumers.add('QUEUE', { durable_name: 'W', ack_policy: AckPolicy.Explicit });
    const fetchedMessages = await (await nc.jetstream().consumers.get('QUEUE', 'W')).fetch({ max_messages: 60 });
    for await (const message of fetchedMessages) if (message.seq % 5 !== 0) await message.ackAck();
  },
  async CONSUMERS(nc, jsm) {
    await addStream(jsm, 'CONSUMERS');
    await publish(nc, (i) => `CONSUMERS.${i % 2}`, 300);
    const explicit = { ack_policy: AckPolicy.Explicit };
    await jsm.consumers.add('CONSUMERS', { durable_name: 'UNUSED', ...explicit });
    await jsm.consumers.add('CONSUMERS', { durable_name: 'odd=name,with:\'"#', ...explicit });
    await jsm.consumers.add('CONSUMERS', { durable_name: 'NEW', filter_subject: 'CONSUMERS.1', ...explicit });
    await jsm.consumers.add('CONSUMERS', { durable_name: 'ALL', ack_policy: AckPolicy.All });
    await jsm.consumers.add('CONSUMERS', { name: 'passing', inactive_threshold: 600e9, ...explicit });
    const js = nc.jetstream();
    for (const name of ['NEW', 'ALL', 'passing']) {
      const fetchedMessages = await (await js.consumers.get('CONSUMERS', name)).fetch({ max_messages: 40 });
      for await (const message of fetchedMessages) {
        if (message.seq % 3 === 0) await message.ackAck();
        else if (message.seq % 10 === 1 && message.info.redeliveryCount === 1) message.nak(3600_000);
      }
    }
    const redelivered = await (await js.consumers.get('CONSUMERS', 'NEW')).fetch({ max_messages: 5 });
    for await (const message of redelivered) message.working();
    await nc.flush();
  },
};

eachServerTiered('snapshot archives', (server, version) => {
  const temp = useTempDir();
  const format = hasArchiveV2(version) ? 'v2' : 'v1';
  let nc: NatsConnection;
  let jsm: JetStreamManager;

  const cli = (...args: string[]) => runNatsCliOrThrow(['--server', server().url, ...args]);

  async function backUpWithCli(stream: string, folder = stream): Promise<Buffer> {
    await cli('backup', 'stream', stream, temp(folder), '--no-progress');
    return readArchiveInFolder(temp(folder));
  }

  before(async () => {
    nc = await connectTestClient({ servers: server().url });
    jsm = await nc.jetstreamManager();
    // The server removes the account's folder when its last stream is deleted, and creating a stream at that moment
    // fails. This stream keeps the folder in place.
    await addStream(jsm, 'ALWAYS');
  });

  after(async () => await nc.close());

  afterEach(async () => {
    for (const stream of await jsm.streams.names().next()) if (stream !== 'ALWAYS') await jsm.streams.delete(stream);
  });

  for (const [stream, createStream] of Object.entries(streamFactories)) {
    it(`match the state of stream ${stream} both before the backup and after a restore`, async () => {
      await createStream(nc, jsm);
      const live = await readStreamState(jsm, stream);
      const archive = await backUpWithCli(stream);
      const summary = await verify(archive, { stream, slice: 100_000 });
      assert.equal(summary.format, format);
      assert.equal(summary.exact, true);
      assert.deepEqual(summary.consumers.map(({ name }) => name).sort(), live.consumers.map(({ name }) => name).sort());
      for (const consumer of live.consumers) assertConsumerMatches(summary, consumer);
      assertStateMatches(summary, live.info);
      if (format === 'v1') assert.equal(summary.stream, stream);
      if (format === 'v1') assert.equal(summary.config?.['max_msgs'], live.info.config.max_msgs);

      await jsm.streams.delete(stream);
      await cli('backup', 'restore', 'stream', temp(stream), '--no-progress');
      const restored = await readStreamState(jsm, stream);
      assertStateMatches(summary, restored.info);
      for (const consumer of restored.consumers) assertConsumerMatches(summary, consumer);
    });
  }

  it('fail verification if they are truncated or their content is changed @quick', async () => {
    await streamFactories['CONSUMERS']!(nc, jsm);
    const archive = await backUpWithCli('CONSUMERS');
    for (let size = 0; size < archive.length; size += 1 + (archive.length >> 6)) {
      assert.equal(await getVerificationErrorCode(archive.subarray(0, size)), 'archiveTruncated', `${size} bytes`);
    }
    const decompressed = decompress(archive);
    for (let at = 0; at < archive.length; at += 1 + (archive.length >> 6)) {
      const changed = Buffer.from(archive);
      changed[at]! ^= 0x55;
      // A changed byte can still decode to the same content, in which case the archive is valid.
      if ((await getVerificationErrorCode(changed)) === undefined)
        assert.deepEqual(decompress(changed), decompressed, `byte ${at}`);
    }
  });

  it('pass verification if messages are published and deleted during the snapshot @versions', async () => {
    // nats-server 2.9 aborts a snapshot if an entire message block is removed during the snapshot, so `max_msgs` is not
    // set on that version.
    await addStream(jsm, 'LIVE', version.startsWith('2.9.') ? {} : { max_msgs: 4000 });
    await publish(nc, () => 'LIVE.x', 4000, createLargeBody(3000));
    const stopWriting = new AbortController();
    const writing = (async () => {
      for (let seq = 2000; !stopWriting.signal.aborted; seq++) {
        await publish(nc, () => 'LIVE.y', 10, createLargeBody(500));
        // The delete can fail: nats-server 2.9 rejects it during a snapshot, and the limit may have removed the message
        // already.
        await jsm.streams.deleteMessage('LIVE', seq, seq % 2 === 0).catch(() => false);
      }
    })();
    try {
      for (let i = 0; i < 5; i++) {
        const before = (await jsm.streams.info('LIVE')).state;
        const summary = await verify(await backUpWithCli('LIVE', `live${i}`), { stream: 'LIVE' });
        assert.ok(summary.lastSeq >= BigInt(before.last_seq), `${summary.lastSeq} >= ${before.last_seq}`);
        assert.ok(summary.messages > 3000, `${summary.messages} messages`);
      }
    } finally {
      stopWriting.abort();
      await writing;
    }
  });

  if (format === 'v2') {
    it('can be read for streams with memory storage', async () => {
      await addStream(jsm, 'MEMORY', { storage: StorageType.Memory });
      await publish(nc, (i) => `MEMORY.${i}`, 100);
      await jsm.consumers.add('MEMORY', { durable_name: 'C', ack_policy: AckPolicy.Explicit, mem_storage: true });
      const { messages, lastSeq, consumers } = await verify(await backUpWithCli('MEMORY'));
      assert.deepEqual([messages, lastSeq, consumers.length], [100, 100n, 1]);
    });

    it('can be read if the NATS CLI edited or recorded them', async () => {
      await streamFactories['CONSUMERS']!(nc, jsm);
      await backUpWithCli('CONSUMERS');
      await cli('backup', 'edit', temp('CONSUMERS'), temp('edited'), '--first-seq', '11', '--subject', 'CONSUMERS.1');
      await cli('backup', 'edit', temp('CONSUMERS'), temp('obfuscated'), '--obfuscate');
      await cli('sub', '--backup', temp('recorded'), '--stream', 'CONSUMERS', '--start-sequence', '1', '--count', '20');
      for (const [folder, consumers] of [
        ['edited', 5],
        ['obfuscated', 5],
        ['recorded', 0],
      ] as const) {
        const info = JSON.parse(await cli('backup', 'info', temp(folder), '--json')) as Record<string, unknown>;
        const summary = await verify(readArchiveInFolder(temp(folder)));
        assert.deepEqual(
          [summary.messages, Number(summary.firstSeq), summary.consumers.length],
          [info['messages'], info['first_seq'], consumers],
          folder,
        );
      }
    });
  }
});

function readArchiveInFolder(folder: string): Buffer {
  const file = readdirSync(folder).find((name) => name.startsWith('stream.'));
  return readFileSync(join(folder, file ?? 'no archive'));
}

function decompress(archive: Uint8Array): Buffer {
  const parts: Buffer[] = [];
  const decoder = new S2Decoder((bytes) => parts.push(Buffer.from(bytes)));
  decoder.write(archive);
  decoder.end();
  return Buffer.concat(parts);
}

async function readStreamState(
  jsm: JetStreamManager,
  stream: string,
): Promise<{ info: StreamInfo; consumers: ConsumerInfo[] }> {
  const consumers: ConsumerInfo[] = [];
  for await (const consumer of jsm.consumers.list(stream)) consumers.push(consumer);
  return { info: await jsm.streams.info(stream), consumers };
}

function assertStateMatches(summary: ArchiveSummary, { state }: StreamInfo): void {
  const { messages, bytes, firstSeq, lastSeq } = summary;
  // The first sequence of an unused stream is 0 or 1, depending on the server version and how the stream was created.
  const first = lastSeq === 0n && state.first_seq === 1 ? 0 : state.first_seq;
  assert.deepEqual(
    { messages, bytes, firstSeq, lastSeq },
    { messages: state.messages, bytes: state.bytes, firstSeq: BigInt(first), lastSeq: BigInt(state.last_seq) },
  );
}

function assertConsumerMatches(summary: ArchiveSummary, info: ConsumerInfo): void {
  const found: ConsumerSnapshot | undefined = summary.consumers.find(({ name }) => name === info.name);
  const toSequencePair = ({ consumer_seq, stream_seq }: { consumer_seq: number; stream_seq: number }) => ({
    consumer: BigInt(consumer_seq),
    stream: BigInt(stream_seq),
  });
  assert.deepEqual(
    found?.position,
    {
      delivered: toSequencePair(info.delivered),
      ackFloor: toSequencePair(info.ack_floor),
      ackPending: info.num_ack_pending,
      redelivered: info.num_redelivered,
    },
    info.name,
  );
}
