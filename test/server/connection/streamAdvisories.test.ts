import assert from 'node:assert/strict';
import type { ConnectionSettings } from '../../../src/engine/model';
import { subscribeToStreamAdvisories } from '../../../src/engine/nats/api/streamAdvisories';
import { connectServer } from '../../../src/engine/nats/connection/connect';
import { eventually } from '../../support/eventually';
import { eachServer } from '../../support/servers/eachServer';
import { startRelay } from '../../support/servers/network/relay';
import { withClient } from '../../support/streams/sampleStreams';

const users = `
  authorization { users: [
    { user: all, password: x }
    { user: deaf, password: x, permissions: { subscribe: { allow: ["_INBOX.>"] } } }
  ] }`;

eachServer(
  'stream advisories',
  (server) => {
    const settingsForUser = (user: string, host = `${server().host}:${server().port}`): ConnectionSettings => ({
      context: 'test',
      servers: [host],
      credentials: { user, password: 'x' },
      apiPrefix: '$JS.API',
    });
    const admin = { user: 'all', pass: 'x' };

    it('are received when a stream is created, updated or deleted, but not for messages', async () => {
      const connection = await connectServer(settingsForUser('all'), { purpose: 'shared' });
      let advisoryCount = 0;
      const unsubscribe = subscribeToStreamAdvisories(connection, () => (advisoryCount += 1));
      await connection.flush();
      const runAndAwaitAdvisory = async (work: Parameters<typeof withClient>[1]) => {
        const before = advisoryCount;
        await withClient(server().url, work, admin);
        await eventually(() => assert.ok(advisoryCount > before));
      };
      await runAndAwaitAdvisory(async (_, jsm) => void (await jsm.streams.add({ name: 'A', subjects: ['a'] })));
      const afterCreate = advisoryCount;
      await withClient(server().url, async (nc) => void (await nc.jetstream().publish('a')), admin);
      assert.equal(advisoryCount, afterCreate);
      await runAndAwaitAdvisory(async (_, jsm) => void (await jsm.streams.update('A', { max_msgs: 5 })));
      await runAndAwaitAdvisory(async (_, jsm) => void (await jsm.streams.delete('A')));
      unsubscribe();
      await connection.close();
    });

    it('cause no error for a user who may not subscribe, even after repeated reconnects', async () => {
      const link = await startRelay({ target: `${server().host}:${server().port}` });
      const states: string[] = [];
      const connection = await connectServer(settingsForUser('deaf', link.url.slice('nats://'.length)), {
        purpose: 'shared',
        onStatus: ({ kind }) => states.push(kind),
      });
      subscribeToStreamAdvisories(connection, () => assert.fail('an advisory was received without permission'));
      for (const reconnectCount of [1, 2]) {
        await connection.flush();
        await connection.request(connection.apiSubject('INFO'));
        link.dropConnections();
        await eventually(() => assert.equal(states.filter((kind) => kind === 'reconnected').length, reconnectCount));
      }
      await connection.request(connection.apiSubject('INFO'));
      assert.deepEqual([...new Set(states)], ['disconnected', 'reconnected']);
      await connection.close();
      await link.cut();
    });
  },
  { config: users },
);
