import assert from 'node:assert/strict';
import { isProbeName } from '../../../../src/engine/config/names/probeName';
import { useCleanUp } from '../../../support/disk/cleanUp';
import { useTool } from '../../../support/engine/useTool';
import { eventually } from '../../../support/eventually';
import { startCluster } from '../../../support/servers/cluster';
import { startRelay } from '../../../support/servers/network/relay';
import { newestVersion } from '../../../support/servers/tools';
import { withClient } from '../../../support/streams/sampleStreams';

describe(`a replace whose connection drops during the test of free storage in a cluster of ${newestVersion}`, () => {
  const cleanUp = useCleanUp();
  const tool = useTool();

  /** Returns the tool's output and the remaining probes, after an outage that starts once a probe exists. */
  async function replaceWithOutage(milliseconds: number | undefined) {
    let hasDropped = false;
    const hold = (bytes: Buffer) => {
      if (hasDropped || !/stream_create_response[^\n]*placement-check-/.test(bytes.toString())) return undefined;
      hasDropped = true;
      relay.resetFor(milliseconds);
      return new Promise(() => undefined);
    };
    const relay = cleanUp(await startRelay({ target: '', hold }), (each) => each.cut());
    // The tool would otherwise reconnect to another server directly.
    const config = `client_advertise: "${new URL(relay.url).host}"`;
    const { url } = cleanUp(await startCluster({ version: newestVersion, config }), (each) => each.stop());
    await withClient(url, async (nc, jsm) => {
      await jsm.streams.add({ name: 'ORDERS', num_replicas: 3 });
      await eventually(() => nc.jetstream().publish('ORDERS', 'old', { msgID: 'old' }));
    });
    relay.redirect(new URL(url).host);
    const target = ['--server', relay.url, '--name', 'test', '--directory', tool.folder('sets')];
    await tool.run(0, 'backup', ...target);
    const replace = ['restore', '--existing', 'replace', '--yes', '--confirm', 'ORDERS', ...target];
    const { out, log } = await tool.runUnchecked(...replace);
    assert.ok(hasDropped);
    const streams = await withClient(url, (_, jsm) => jsm.streams.names().next());
    return { output: out + log, probes: streams.filter(isProbeName) };
  }

  it('deletes its temporary stream once the connection is back', async () => {
    const { output, probes } = await replaceWithOutage(3000);
    assert.deepEqual(probes, [], output);
  });

  it('names its temporary stream with a command if the connection stays down', async () => {
    const { output, probes } = await replaceWithOutage(undefined);
    assert.equal(probes.length, 1);
    assert.ok(output.includes(`nats stream rm ${probes[0]}`), output);
  });
});
