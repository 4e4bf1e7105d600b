import assert from 'node:assert/strict';
import { setTimeout as delay } from 'node:timers/promises';
import type { StreamConfig } from 'nats';
import { createBigStream } from '../../support/streams/bigStream';
import { eachServer } from '../../support/servers/eachServer';
import { backupRequest, plainSettings, restoreRequest, runBackup, runRestore } from '../../support/engine/engineRun';
import { eventually } from '../../support/eventually';
import { withNatsServer } from '../../support/servers/natsServer';
import { startRelay } from '../../support/servers/network/relay';
import { readStream, withClient } from '../../support/streams/sampleStreams';
import { useTempDir } from '../../support/disk/tempDir';
import { hasArchiveV2, natsServerVersions } from '../../support/servers/tools';

const megabytes = 8;
/** Relay throughput in bytes per second. Keeps the tests short, but lets the publisher write during the backup. */
const relayBytesPerSecond = 6 * 1024 * 1024;

interface Publisher {
  published: () => number;
  stop: () => Promise<void>;
}

/**
 * Publishes messages sequentially, with a short pause, until stopped. Counts the messages that the server acknowledged.
 */
async function startPublisher(url: string, subject: string): Promise<Publisher> {
  let isRunning = true;
  let count = 0;
  const publishLoop = withClient(url, async (nc) => {
    while (isRunning) {
      await nc.jetstream().publish(subject, Buffer.alloc(2048, count % 256));
      count += 1;
      await delay(2);
    }
  });
  await eventually(() => assert.ok(count > 0, 'the publisher must have started'));
  return {
    published: () => count,
    stop: async () => {
      isRunning = false;
      await publishLoop;
    },
  };
}

eachServer('the backup of a stream in use', (server, version) => {
  const folder = useTempDir();

  /**
   * Backs up BIG over a slow connection while a publisher runs. Returns the result and the number of messages published
   * during the backup.
   */
  async function backUpLive(config: Partial<StreamConfig>) {
    await createBigStream(server().url, { name: 'BIG', megabytes });
    if (Object.keys(config).length > 0) await withClient(server().url, (_, jsm) => jsm.streams.update('BIG', config));
    const relay = await startRelay({ target: new URL(server().url).host, bytesPerSecond: relayBytesPerSecond });
    const publisher = await startPublisher(server().url, 'big.live');
    try {
      const before = publisher.published();
      const request = backupRequest(plainSettings(relay.url), folder('backups'), { streams: ['BIG'] });
      const { result } = await runBackup(request);
      return { result, published: publisher.published() - before };
    } finally {
      await publisher.stop();
      await relay.cut();
    }
  }

  /**
   * Asserts that the backup set restores to an empty server with the expected messages. Returns the number of restored
   * messages.
   */
  async function assertRestores(set: string): Promise<number> {
    const original = await readStream(server().url, 'BIG');
    return await withNatsServer({ version }, async (other) => {
      const { plan, result } = await runRestore(restoreRequest(plainSettings(other.url), set));
      const [stream] = result.streams;
      assert.equal(stream?.outcome, 'restored', stream?.error?.message);
      if (plan.streams[0]?.trimmed !== true) assert.deepEqual(stream.differences, []);
      const restored = await readStream(other.url, 'BIG');
      assert.equal(restored.messages.length, stream.actual?.messages);
      // Each restored message must match the original, if the original stream still has it.
      const live = new Map(original.messages.map((message) => [message.seq, message]));
      for (const message of restored.messages) {
        if (live.has(message.seq)) assert.deepEqual(message, live.get(message.seq));
        else assert.ok(message.seq < original.firstSeq, `sequence ${message.seq} is not in the original stream`);
      }
      // On nats-server 2.14, the archive's index can include a message that arrived after its block was read. The
      // restored stream then skips that sequence, so take the last sequence from the restored messages.
      const lastSeq = restored.messages.at(-1)?.seq ?? 0;
      assert.equal(
        restored.messages.length,
        lastSeq - restored.firstSeq + 1,
        'the restored sequences must have no gaps',
      );
      return restored.messages.length;
    });
  }

  afterEach(() => withClient(server().url, (_, jsm) => jsm.streams.delete('BIG')));

  it('is intact if messages are published concurrently', async () => {
    const { result, published } = await backUpLive({});
    assert.ok(published > 0, 'messages must be published during the backup');
    const [stream] = result.streams;
    assert.equal(stream?.outcome, 'backedUp', stream?.error?.message);
    assert.equal(stream.verified, true);
    assert.ok(stream.messages >= (megabytes * 1024) / 32);
    assert.equal(await assertRestores(result.directory ?? ''), stream.messages);
  });

  it('is either intact or fails with an error if a limit removes messages concurrently', async () => {
    const limit = (megabytes * 1024) / 32;
    const { result, published } = await backUpLive({ max_msgs: limit });
    assert.ok(published > 0, 'messages must be published during the backup');
    const [stream] = result.streams;
    if (stream?.outcome === 'backedUp') {
      assert.equal(stream.verified, true);
      // If the archive also contains messages that were removed during the backup, the restore trims the stream to
      // exactly the limit.
      assert.equal(await assertRestores(result.directory ?? ''), Math.min(stream.messages, limit));
      return;
    }
    // Only the oldest server may fail here. It writes the reason for aborting into the archive or, on a busy machine,
    // just truncates the archive.
    assert.equal(version, natsServerVersions[0], stream?.error?.message);
    assert.ok(!hasArchiveV2(version));
    assert.equal(stream?.outcome, 'failed');
    assert.match(stream.error?.code ?? '', /^(archiveDamaged|archiveTruncated|serverError|archiveMismatch)$/);
    assert.match(stream.error?.message ?? '', /BIG/);
    assert.equal(result.directory, undefined, 'nothing is kept');
  });
});
