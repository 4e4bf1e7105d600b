import assert from 'node:assert/strict';
import type { Msg, NatsConnection } from 'nats';
import type { ConnectionSettings } from '../../../src/engine/model';
import { connectServer } from '../../../src/engine/nats/connection/connect';
import { serverRules } from '../../../src/engine/nats/api/serverRules';
import { restoreStream } from '../../../src/engine/nats/stream/restoreStream';
import type { ServerConnection } from '../../../src/engine/nats/connection/serverConnection';
import { takeSnapshot } from '../../../src/engine/nats/stream/snapshot';
import { eachServer } from '../../support/servers/eachServer';
import { plainSettings } from '../../support/engine/engineRun';
import { withClient } from '../../support/streams/sampleStreams';

const rules = serverRules('2.14.9');
/** An API subject that deletes the stream "1". Its last token is also a valid number for the first chunk. */
const deleteCommandSubject = '$JS.API.STREAM.DELETE.1';
/** The same command of an imported API. 2.14.11 and 2.15.4 reject a client's reply subject below `$JS` (`isReservedReply`). */
const importedDeleteSubject = 'imported.STREAM.DELETE.1';

/**
 * Tests replies from a JetStream API that is imported from another account. The responder in that account must not be
 * able to act with this user's permissions.
 */
eachServer('a reply that names an API command as the data subject', (server) => {
  const settings = (): ConnectionSettings => ({ ...plainSettings(server().url), apiPrefix: 'theirs' });

  /** Runs `operation` while `respond` simulates another account's API, and asserts that nothing is sent to `subject`. */
  async function assertStreamSurvives(
    subject: string,
    respond: (request: Msg, nc: NatsConnection) => void,
    operation: (connection: ServerConnection) => Promise<unknown>,
  ) {
    await withClient(server().url, async (nc, jsm) => {
      await jsm.streams.add({ name: '1', subjects: ['victim'] });
      nc.subscribe('theirs.>', { callback: (_, request) => respond(request, nc) });
      const commands = nc.subscribe(subject, { callback: () => undefined });
      await nc.flush();
      const connection = await connectServer(settings(), { purpose: 'transfer' });
      try {
        await assert.rejects(operation(connection), {
          code: 'serverError',
          message: new RegExp(`specified an unexpected subject for the transfer, "${subject.replace('$', '\\$')}"`),
        });
        await connection.flush();
      } finally {
        await connection.close();
      }
      assert.deepEqual(await jsm.streams.names().next(), ['1']);
      assert.equal(commands.getReceived(), 0);
    });
  }

  it('makes a restore fail without publishing to that subject, even after the reply to a creation @versions', async () => {
    const source = { next: () => Promise.resolve(undefined), checkSent: () => undefined };
    const listener = { reached: () => undefined, uploaded: () => undefined, refused: () => undefined };
    await assertStreamSurvives(
      deleteCommandSubject,
      (request) => {
        const respond = (kind: string, fields: object) =>
          request.respond(JSON.stringify({ type: `io.nats.jetstream.api.v1.stream_${kind}_response`, ...fields }));
        // A cluster can send this if it has assigned the restore to a crashed server.
        respond('create', { did_create: true });
        respond('restore', { deliver_subject: deleteCommandSubject });
      },
      (connection) =>
        restoreStream(connection, rules, { stream: 'S', config: { name: 'S' }, state: {} }, source, listener),
    );
  });

  it('makes a backup fail without sending an acknowledgment to that subject @versions', async () => {
    const request = { stream: 'S', noConsumers: true, chunkSize: 1024, idleTimeoutMs: 10_000 };
    const sink = {
      announce: () => undefined,
      chunk: () => undefined,
      waiting: 0,
      room: Infinity,
      failed: new Promise<never>(() => undefined),
    };
    await assertStreamSurvives(
      importedDeleteSubject,
      (snapshotRequest, nc) => {
        snapshotRequest.respond(
          '{"type":"io.nats.jetstream.api.v1.stream_snapshot_response","config":{"name":"S"},"state":{}}',
        );
        nc.publish(snapshotRequest.json<{ deliver_subject: string }>().deliver_subject, 'chunk', {
          reply: importedDeleteSubject,
        });
      },
      (connection) => takeSnapshot(connection, rules, request, sink),
    );
  });
});
