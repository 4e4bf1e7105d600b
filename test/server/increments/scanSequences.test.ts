import assert from 'node:assert/strict';
import { connect } from 'node:net';
import { connectServer } from '../../../src/engine/nats/connection/connect';
import { readStreamMoment } from '../../../src/engine/nats/messages/readLiveSequences';
import { Declined } from '../../../src/engine/transfer/increment/findAnchor';
import { scanSequences } from '../../../src/engine/transfer/increment/scanSequences';
import { plainSettings } from '../../support/engine/engineRun';
import { useChain } from '../../support/engine/useChain';
import { eventually } from '../../support/eventually';
import { eachServer } from '../../support/servers/eachServer';
import { createBigStream } from '../../support/streams/bigStream';

eachServer('a scan of the live sequences', (server) => {
  const { request, publish, backUp, observe, replaceFrom } = useChain(() => server().url);

  /** Scans a stream whose messages up to `lastRemoved` are removed after the server has reported its state. */
  async function scanAfterRemoval(stream: string, lastRemoved: number) {
    const connection = await connectServer(plainSettings(server().url), { purpose: 'transfer' });
    try {
      return await scanSequences({
        connection,
        previous: await readStreamMoment(connection, stream),
        onMoment: async () => void (await request(`STREAM.PURGE.${stream}`, { seq: lastRemoved + 1 })),
        signal: new AbortController().signal,
      });
    } finally {
      await connection.close();
    }
  }

  /** Publishes to LOG over the raw protocol, because no client library sends a header block of one byte. */
  async function publishOneByteHeader(): Promise<void> {
    const { lastSeq } = await observe();
    const socket = connect(server().port, server().host);
    try {
      socket.write('CONNECT {"headers":true,"verbose":false}\r\nHPUB log.odd 1 5\r\nxbody\r\n');
      await eventually(async () => assert.equal((await observe()).lastSeq, lastSeq + 1));
    } finally {
      socket.destroy();
    }
  }

  const isLoss = (error: unknown) => error instanceof Declined && /vanished/.test(error.message);

  it('can be repeated if it misses 99 small messages', async () => {
    await publish(10);
    const { ranges, found } = await scanAfterRemoval('LOG', 99);
    assert.deepEqual({ ranges, found }, { ranges: undefined, found: [[100, 110]] });
  });

  it('gives way to a snapshot if it misses 100 messages', async () => {
    await publish(10);
    await assert.rejects(scanAfterRemoval('LOG', 100), isLoss);
  });

  it('gives way to a snapshot if it misses several messages that amount to 1 MiB', async () => {
    await createBigStream(server().url, { name: 'BIG', megabytes: 2, messageSize: 256 * 1024 });
    await assert.rejects(scanAfterRemoval('BIG', 4), isLoss);
  });

  it('can be repeated however many messages of a memory stream it misses', async () => {
    await createBigStream(server().url, { name: 'CACHE', megabytes: 2, messageSize: 256 * 1024, isInMemory: true });
    const { ranges, found } = await scanAfterRemoval('CACHE', 4);
    assert.deepEqual({ ranges, found }, { ranges: undefined, found: [[5, 8]] });
  });

  it('keeps the server running if a header block is a single byte', async () => {
    await backUp();
    await publishOneByteHeader();
    const { set, stream } = await backUp({ alwaysScansSequences: true });
    assert.doesNotMatch(server().log(), /panic/);
    assert.deepEqual(stream.increment, { messages: 1 }, stream.fullBecause);
    const state = await observe();
    assert.deepEqual(await replaceFrom(set), state);
  });
});
