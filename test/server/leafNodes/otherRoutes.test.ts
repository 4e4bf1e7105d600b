import assert from 'node:assert/strict';
import { readLiveMessages } from '../../../src/engine/jobs/messages/liveMessages';
import { connectForRun } from '../../../src/engine/jobs/server/connectForRun';
import type { ConnectionSettings } from '../../../src/engine/model';
import { JetStreamApi } from '../../../src/engine/nats/api/jetstreamApi';
import { plainSettings } from '../../support/engine/engineRun';
import { acrossLeafNode } from '../../support/servers/acrossLeafNode';
import { Deployment } from '../../support/servers/deployment';
import { withNatsServer } from '../../support/servers/natsServer';
import { newestVersion } from '../../support/servers/tools';
import { withClient } from '../../support/streams/sampleStreams';

const body = new Uint8Array(900_000);

async function assertShowsLargeMessage(settings: ConnectionSettings): Promise<void> {
  const connection = await connectForRun(settings, new AbortController().signal);
  try {
    const { messages } = await readLiveMessages(await JetStreamApi.open(connection), 'S', { limit: 1 });
    assert.equal(messages[0]?.bodySize, body.length);
  } finally {
    await connection.close();
  }
}

describe('a 900 kB message on a route that it cannot close', () => {
  it('is shown from another cluster of a supercluster without leaf nodes', async () => {
    const clusters = { east: ['n1', 'n2'], west: ['n3', 'n4'] };
    const deployment = await Deployment.start({ version: newestVersion, clusters });
    try {
      await deployment.createStream('S', 'n3');
      await deployment.withClient((nc) => nc.jetstream().publish('S', body));
      await assertShowsLargeMessage(deployment.settings);
    } finally {
      await deployment.stop();
    }
  });

  it('is shown across a leaf node connection on nats-server 2.9.10', () =>
    acrossLeafNode({ version: '2.9.10', streamsOn: 'hub' }, async ({ settings, nc, jsm }) => {
      await jsm.streams.add({ name: 'S' });
      await nc.jetstream().publish('S', body);
      await assertShowsLargeMessage(settings);
    }));

  it('is shown through a partly imported API on a standalone server', () => {
    const config = `accounts {
      A { jetstream: enabled, users: [{ user: a, password: a }], exports: [{ service: "$JS.API.STREAM.>" }] }
      B { users: [{ user: b, password: b }], imports: [{ service: { account: A, subject: "$JS.API.STREAM.>" }, to: "a.STREAM.>" }] }
    }
    no_auth_user: a`;
    return withNatsServer({ version: newestVersion, config }, async ({ url }) => {
      await withClient(url, async (nc, jsm) => {
        await jsm.streams.add({ name: 'S' });
        await nc.jetstream().publish('S', body);
      });
      const credentials = { user: 'b', password: 'b' };
      await assertShowsLargeMessage({ ...plainSettings(url), credentials, apiPrefix: 'a' });
    });
  });
});
