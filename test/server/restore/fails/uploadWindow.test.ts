import assert from 'node:assert/strict';
import { connect, type Msg, type NatsConnection } from 'nats';
import { isBackupError } from '../../../../src/engine/errors';
import { connectServer } from '../../../../src/engine/nats/connection/connect';
import type { ServerConnection } from '../../../../src/engine/nats/connection/serverConnection';
import { parseSubject } from '../../../../src/engine/nats/connection/subject';
import { UploadWindow, type UploadLimit } from '../../../../src/engine/nats/stream/uploadWindow';
import { plainSettings } from '../../../support/engine/engineRun';
import { eventually } from '../../../support/eventually';
import { startNatsServer, type NatsServer } from '../../../support/servers/natsServer';
import { natsServerVersions } from '../../../support/servers/tools';

/** A second client stands in for the restoring server, so that each test controls when chunks are acknowledged. */
describe('UploadWindow', () => {
  const subject = parseSubject('chunks');
  const longTimeoutLimit: UploadLimit = { chunks: 2, bytes: 100, idleTimeoutMs: 60_000 };
  let server: NatsServer;
  let receiver: NatsConnection;
  let connection: ServerConnection;
  let received: Msg[];
  let window: UploadWindow;
  let acknowledgedSizes: number[];

  const openWindow = (limit: UploadLimit) => (window = new UploadWindow(connection, limit, 'Restoring stream S'));
  const send = (bytes: number) => window.send(subject, new Uint8Array(bytes), (size) => acknowledgedSizes.push(size));
  const waitForChunks = (count: number) => eventually(() => assert.equal(received.length, count));
  /** Flushes both connections in order, so that the receiver has every chunk published so far. */
  const flushConnections = async () => {
    await connection.flush();
    await receiver.flush();
  };
  const assertRejectsWith = (run: Promise<unknown>, code: string, text: RegExp) =>
    assert.rejects(run, (error) => isBackupError(error) && error.code === code && text.test(error.message));

  before(async () => {
    server = await startNatsServer({ version: natsServerVersions.at(-1) ?? '' });
  });
  after(() => server.stop());
  beforeEach(async () => {
    acknowledgedSizes = [];
    received = [];
    receiver = await connect({ servers: server.url });
    receiver.subscribe(subject, { callback: (_, message) => void received.push(message) });
    await receiver.flush();
    connection = await connectServer(plainSettings(server.url), { purpose: 'transfer' });
  });
  afterEach(async () => {
    window.dispose();
    await connection.close();
    await receiver.close();
  });

  it('limits the chunks in flight and sends the next one after an acknowledgment', async () => {
    openWindow(longTimeoutLimit);
    await Promise.all([send(1), send(2)]);
    const third = send(3);
    await waitForChunks(2);
    await flushConnections();
    assert.equal(received.length, 2);
    received[0]?.respond();
    await third;
    await waitForChunks(3);
    assert.deepEqual(acknowledgedSizes, [1]);
  });

  it('limits the bytes in flight but allows a single chunk of any size', async () => {
    openWindow({ ...longTimeoutLimit, chunks: 10 });
    await send(500);
    const second = send(60);
    await waitForChunks(1);
    await flushConnections();
    assert.equal(received.length, 1);
    received[0]?.respond();
    await second;
    await send(40);
    const fourth = send(1);
    await waitForChunks(3);
    await flushConnections();
    assert.equal(received.length, 3);
    received[2]?.respond();
    await fourth;
    assert.deepEqual(acknowledgedSizes, [500, 40]);
  });

  it('drains when all chunks are acknowledged, in any order', async () => {
    openWindow({ ...longTimeoutLimit, chunks: 3 });
    await Promise.all([send(1), send(2), send(3)]);
    let drained = false;
    const drainPromise = window.waitUntilDrained().then(() => (drained = true));
    await waitForChunks(3);
    for (const index of [2, 0]) received[index]?.respond();
    await eventually(() => assert.deepEqual(acknowledgedSizes, [3, 1]));
    assert.equal(drained, false);
    received[1]?.respond();
    await drainPromise;
  });

  it("fails with the server's first error and stops sending", async () => {
    openWindow(longTimeoutLimit);
    await send(1);
    await waitForChunks(1);
    const error = { code: 500, err_code: 10062, description: 'restore failed: s2: corrupt input' };
    received[0]?.respond(
      Buffer.from(JSON.stringify({ type: 'io.nats.jetstream.api.v1.stream_create_response', error })),
    );
    await assertRejectsWith(window.waitUntilDrained(), 'serverError', /s2: corrupt input/);
    await assertRejectsWith(send(2), 'serverError', /s2: corrupt input/);
    await flushConnections();
    assert.equal(received.length, 1);
  });

  it('parses the plain-text errors of older servers', async () => {
    openWindow(longTimeoutLimit);
    await send(1);
    await waitForChunks(1);
    received[0]?.respond(Buffer.from("-ERR 'storage failure during restore'"));
    await assertRejectsWith(
      window.waitUntilDrained(),
      'serverError',
      /storage failure during restore\. Check whether the server's disk is full/,
    );
  });

  it('fails if the chunk subject has no responders', async () => {
    openWindow(longTimeoutLimit);
    await window.send(parseSubject('nobody.listens'), new Uint8Array(1), () => undefined);
    await assertRejectsWith(window.waitUntilDrained(), 'stalled', /stopped accepting data/);
  });

  it("stops sending and waits for the server's error if a no-responders status arrives first", async () => {
    openWindow({ ...longTimeoutLimit, chunks: 10 });
    await send(1);
    await window.send(parseSubject('nobody.listens'), new Uint8Array(1), () => undefined);
    await flushConnections();
    const rejected = assertRejectsWith(send(3), 'serverError', /storage failure/);
    await flushConnections();
    assert.equal(received.length, 1);
    received[0]?.respond(Buffer.from("-ERR 'storage failure during restore'"));
    await rejected;
  });

  it('fails if a chunk has no responders and the previous chunk never gets a reply', async () => {
    openWindow(longTimeoutLimit);
    await send(1);
    await window.send(parseSubject('nobody.listens'), new Uint8Array(1), () => undefined);
    await assertRejectsWith(window.waitUntilDrained(), 'stalled', /stopped accepting data/);
  });

  it('fails if no chunk is acknowledged within the idle timeout', async () => {
    openWindow({ ...longTimeoutLimit, idleTimeoutMs: 300 });
    await send(1);
    await assertRejectsWith(window.waitUntilDrained(), 'stalled', /sent no acknowledgment/);
  });

  it('returns the reply to the final message, which has its own timeout', async () => {
    openWindow({ ...longTimeoutLimit, idleTimeoutMs: 100 });
    const finalReply = window.sendEnd(subject, 60_000);
    await waitForChunks(1);
    assert.equal(received[0]?.data.length, 0);
    await new Promise((resolve) => setTimeout(resolve, 400));
    const reply = '{"type":"io.nats.jetstream.api.v1.stream_create_response"}';
    for (const text of ['+ACK', '', reply]) received[0]?.respond(text);
    assert.equal(Buffer.from(await finalReply).toString(), reply);
    await assertRejectsWith(window.sendEnd(subject, 200), 'timeout', /did not finish the restore/);
  });
});
