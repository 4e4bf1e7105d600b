import assert from 'node:assert/strict';
import { assessBackup } from '../../../src/engine/jobs/backup/assessBackup';
import { apiRequest } from '../../../src/engine/nats/api/apiRequest';
import { collectReplies } from '../../../src/engine/nats/api/collectReplies';
import { publishToStream } from '../../../src/engine/nats/messages/publishToStream';
import { connectServer } from '../../../src/engine/nats/connection/connect';
import type { ServerConnection } from '../../../src/engine/nats/connection/serverConnection';
import { parseSubject } from '../../../src/engine/nats/connection/subject';
import { pullMessages } from '../../../src/engine/nats/stream/pullMessages';
import { useTempDir } from '../../support/disk/tempDir';
import { backupRequest, plainSettings, restoreRequest, runBackup, runRestore } from '../../support/engine/engineRun';
import { eachServer } from '../../support/servers/eachServer';
import { createBigStream } from '../../support/streams/bigStream';
import { withClient } from '../../support/streams/sampleStreams';

eachServer('an application that replies to every request', (server) => {
  const folder = useTempDir();
  const readState = (stream: string) =>
    withClient(server().url, async (_, jsm) => (await jsm.streams.info(stream)).state);

  /** Runs `body` while a client replies to the requests on `subject`. */
  async function withResponder<T>(subject: string, replies: string[], body: () => Promise<T>): Promise<T> {
    return await withClient(server().url, async (nc) => {
      nc.subscribe(subject, { callback: (_, message) => replies.forEach((reply) => message.respond(reply)) });
      await nc.flush();
      return await body();
    });
  }

  async function withConnection(body: (connection: ServerConnection) => Promise<void>): Promise<void> {
    const settings = { ...plainSettings(server().url), apiPrefix: 'other' };
    const connection = await connectServer(settings, { purpose: 'transfer' });
    await body(connection).finally(() => connection.close());
  }

  it('does not disturb a backup, an increment or a restore', async () => {
    const { url } = server();
    const backUp = async () => {
      const request = backupRequest(plainSettings(url), folder(), { incremental: true });
      const { result } = await withResponder('>', ['+ACK'], () => runBackup(request));
      assert.equal(assessBackup(result).status, 'ok', assessBackup(result).details.join(' '));
      return result;
    };
    await createBigStream(url, { name: 'BIG', megabytes: 24 });
    await backUp();
    await withClient(url, (nc) => nc.jetstream().publish('big.new', 'body'));
    const { streams, directory = '' } = await backUp();
    assert.equal(streams[0]?.increment?.messages, 1, streams[0]?.fullBecause);

    const before = await readState('BIG');
    await withClient(url, (_, jsm) => jsm.streams.delete('BIG'));
    const restore = () => runRestore(restoreRequest(plainSettings(url), directory));
    const { result } = await withResponder('>', ['+ACK'], restore);
    assert.equal(result.streams[0]?.error, undefined);
    assert.deepEqual(await readState('BIG'), before);
  });

  // The server usually wins the race with another client, so these tests send both replies in a fixed order.
  const otherReplies = ['+ACK', '', '{}', '{"ok":true}', '{"error":"unknown request"}'];
  const pubAck = '{"stream":"S","seq":7}';

  it('is ignored if the reply to an API request follows', async () => {
    const reply = { type: 'io.nats.jetstream.api.v1.stream_names_response', streams: ['S'] };
    await withResponder('other.>', [...otherReplies, pubAck, JSON.stringify(reply)], () =>
      withConnection(async (connection) => {
        assert.deepEqual(await apiRequest(connection, ['STREAM', 'NAMES'], 'Listing'), reply);
      }),
    );
  });

  it('is ignored if the acknowledgment of a stream follows', async () => {
    await withResponder('other.>', [...otherReplies, pubAck], () =>
      withConnection(async (connection) => {
        const message = { subject: parseSubject('other.key'), headers: [], body: new Uint8Array() };
        assert.equal(await publishToStream(connection, message, () => 'Writing'), 7n);
      }),
    );
  });

  it('is not taken for one of the servers of a cluster', async () => {
    const reply = { server: { name: 'n1' } };
    await withResponder('other.>', [...otherReplies, JSON.stringify(reply)], () =>
      withConnection(async (connection) => {
        const replies = collectReplies(connection, 'other.PING', {}, () => false);
        assert.deepEqual((await replies.next()).value, reply);
        await replies.return();
      }),
    );
  });

  it('does not end a pull request', async () => {
    await withResponder('other.>', otherReplies, () =>
      withConnection(async (connection) => {
        const request = { stream: 'S', consumer: 'C', maxMessages: 1, idleTimeoutMs: 300 };
        await assert.rejects(pullMessages(connection, request), { code: 'timeout' });
      }),
    );
  });

  it('is named in the error if the server does not reply', async () => {
    await withResponder('other.>', ['+ACK'], () =>
      withConnection(async (connection) => {
        await assert.rejects(apiRequest(connection, ['INFO'], 'Reading', undefined, 1000), {
          code: 'timeout',
          message: /Reading: the server did not reply, but another client .*"other\.INFO"/,
        });
      }),
    );
  });
});
