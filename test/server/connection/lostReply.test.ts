import assert from 'node:assert/strict';
import { connectServer } from '../../../src/engine/nats/connection/connect';
import { JetStreamApi } from '../../../src/engine/nats/api/jetstreamApi';
import { plainSettings } from '../../support/engine/engineRun';
import { eachServer } from '../../support/servers/eachServer';
import { startRelay } from '../../support/servers/network/relay';
import { withClient } from '../../support/streams/sampleStreams';

eachServer('a change request whose reply is lost with the connection', (server) => {
  it('warns that the change may have been applied', async () => {
    const relay = await startRelay({ target: `${server().host}:${server().port}` });
    const connection = await connectServer(plainSettings(relay.url), { purpose: 'transfer' });
    try {
      const api = await JetStreamApi.open(connection);
      relay.dropReplies();
      const creation = api.createStream({ name: 'ORDERS', subjects: ['orders.*'] });
      const failure = assert.rejects(creation, {
        code: 'connectionLost',
        message:
          /^Creating stream ORDERS: .* The server may still have applied the change, so check before you retry\.$/,
      });
      await withClient(server().url, async (_, jsm) => {
        while ((await jsm.streams.names().next()).length === 0);
      });
      await relay.cut();
      await failure;
    } finally {
      await connection.close();
      await relay.cut();
    }
  });
});
