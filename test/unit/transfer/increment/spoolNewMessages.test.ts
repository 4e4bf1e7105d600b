import assert from 'node:assert/strict';
import { mock } from 'node:test';
import type { ServerConnection } from '../../../../src/engine/nats/connection/serverConnection';
import { readLiveSequences } from '../../../../src/engine/nats/messages/readLiveSequences';
import { TemporaryConsumer } from '../../../../src/engine/nats/stream/temporaryConsumer';
import { spoolNewMessages, type SpoolRequest } from '../../../../src/engine/transfer/increment/spoolNewMessages';

/** The leader's reply for a stream in which message 4 has replaced message 2. */
const streamInfo = {
  config: { name: 'S' },
  state: { messages: 3, bytes: 300, first_seq: 1, last_seq: 4 },
  cluster: { name: 'C', leader: 'leader', replicas: [{ name: 'follower' }] },
};

/** A connection whose `max_payload` is too small for a list of the gaps. */
const connection = {
  info: { maxPayload: 1 },
  apiSubject: () => '',
  request: () => Promise.resolve(Buffer.from(JSON.stringify(streamInfo))),
} as unknown as ServerConnection;

/** Creates a consumer that delivers one batch of sequences for each read. A real replica cannot be made to lag exactly. */
function createConsumer(server: string, ...batches: number[][]) {
  const toMessage = (seq: number) => ({
    seq: BigInt(seq),
    nanoseconds: 1n,
    subject: Buffer.from('s'),
    headers: Buffer.alloc(0),
    body: Buffer.alloc(0),
  });
  return {
    server,
    read: () => Promise.resolve((batches.shift() ?? []).map(toMessage)),
    delete: () => Promise.resolve(true),
  };
}

describe('spoolNewMessages', () => {
  afterEach(() => mock.restoreAll());

  it("does not take a lagging replica's messages for the leader's because their number is equal", async () => {
    // The follower receives message 4 only after the first moment.
    const consumers = [createConsumer('follower', [1, 2, 3], [], [], [4]), createConsumer('leader', [1, 3, 4])];
    mock.method(TemporaryConsumer, 'create', () => Promise.resolve(consumers.shift()));
    const { ranges } = await spoolNewMessages({
      task: { stream: 'S' },
      connection,
      initial: await readLiveSequences(connection, 'S'),
      isScanned: false,
      file: { write: () => undefined, end: () => undefined },
      onProgress: () => undefined,
      signal: new AbortController().signal,
    } as unknown as SpoolRequest);
    assert.deepEqual(ranges, [
      [1, 1],
      [3, 4],
    ]);
  });
});
