import assert from 'node:assert/strict';
import { connect } from 'nats';
import { useCleanUp } from '../../support/disk/cleanUp';
import { startCluster } from '../../support/servers/cluster';
import { eachServer } from '../../support/servers/eachServer';
import { runNatsCliOrThrow } from '../../support/servers/natsCli';
import { startRelay } from '../../support/servers/network/relay';
import { newestVersion } from '../../support/servers/tools';
import { withClient } from '../../support/streams/sampleStreams';

eachServer('the test support', (server, version) => {
  it('starts a real server of the requested version', async () => {
    const nc = await connect({ servers: server().url });
    assert.equal(nc.info?.version, version);
    await nc.close();
  });

  it('runs the real NATS CLI against the server', async () => {
    const printed = await runNatsCliOrThrow(['--server', server().url, 'stream', 'list', '--names']);
    assert.equal(printed.trim(), '');
  });
});

describe(`a test client in a cluster of nats-server ${newestVersion}`, () => {
  const cleanUp = useCleanUp();

  it('can publish to a new stream whose subject reaches the connected server late', async () => {
    const late = (bytes: Buffer) => (/RS\+ \S+ LATE/.test(bytes.toString('latin1')) ? 500 : 0);
    const routeVia = async (target: string) =>
      new URL(cleanUp(await startRelay({ target, late }), (each) => each.cut()).url).host;
    const options = {
      version: newestVersion,
      size: 2,
      config: (server: string) => `server_tags: [${server}]`,
      routeVia,
    };
    const { url, name } = cleanUp(await startCluster(options), (each) => each.stop());

    const placement = { cluster: name, tags: ['n2'] };
    await withClient(url, async (nc) => {
      // The tool also creates streams on a connection of its own.
      const other = cleanUp(await connect({ servers: url }), (each) => each.close());
      await (await other.jetstreamManager()).streams.add({ name: 'LATE', placement });
      assert.equal((await nc.jetstream().publish('LATE')).seq, 1);
    });
  });
});
