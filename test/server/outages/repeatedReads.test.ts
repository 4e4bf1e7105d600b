import assert from 'node:assert/strict';
import { useConfigurationTool } from '../../support/cli/useConfigurationTool';
import { backupRequest, plainSettings, runBackup } from '../../support/engine/engineRun';
import type { Relay } from '../../support/servers/network/relay';
import { useFlakyLink } from '../../support/servers/network/useFlakyLink';
import { newestVersion } from '../../support/servers/tools';
import { withClient } from '../../support/streams/sampleStreams';
import { assertQuiet } from '../../support/sweep/sweepSite';

describe('the reads of a backup', () => {
  const tool = useConfigurationTool();
  const link = useFlakyLink(newestVersion);
  let relay: Relay;
  /** The faults to cause, each at the first request with its text. */
  let faults: Map<string, () => unknown>;

  const publish = (url: string) => withClient(url, (nc) => nc.jetstream().publish('ORDERS'));
  async function startServer(): Promise<string> {
    const { url } = await link.startServer();
    await withClient(url, (_, jsm) => jsm.streams.add({ name: 'ORDERS' }));
    await publish(url);
    return url;
  }

  beforeEach(async () => {
    faults = new Map();
    const url = await startServer();
    relay = await link.connect(url, (bytes) => {
      for (const [text, fault] of faults) if (bytes.includes(text) && faults.delete(text)) fault();
      return undefined;
    });
    tool.select(relay.url);
    await tool.run(0, 'backup');
    await publish(url);
  });
  afterEach(() => assert.deepEqual([...faults.keys()], []));

  it('are repeated if the link drops at the first listing and at the check for rewinds', async () => {
    for (const request of ['STREAM.LIST', 'STREAM.MSG.GET']) faults.set(request, () => relay.dropConnections());
    assertQuiet(await tool.run(0, 'backup'));
    assertQuiet(await tool.run(0, 'status'));
  });

  it('do not continue on a server with another name after a drop at the first listing @quick', async () => {
    const { url } = await link.startServer('server_name: other');
    await withClient(url, (_, jsm) => jsm.streams.add({ name: 'ORDERS' }));
    faults.set('STREAM.LIST', () => {
      relay.redirect(new URL(url).host);
      relay.dropConnections();
    });
    const { out, log } = await tool.run(1, 'backup');
    assert.match(out + log, /different server/);
  });

  it('are repeated if the link drops at the first read of a named stream', async () => {
    faults.set('STREAM.INFO', () => relay.dropConnections());
    const request = backupRequest(plainSettings(relay.url), tool.folder('sets'), { streams: ['ORDERS'] });
    assert.equal((await runBackup(request)).result.streams[0]?.outcome, 'backedUp');
  });

  it('do not take the message of another server for a rewind @quick', async () => {
    const other = await startServer();
    faults.set('STREAM.MSG.GET', () => {
      relay.redirect(new URL(other).host);
      relay.dropConnections();
    });
    const { out } = await tool.runUnchecked('backup', '--json');
    assert.equal((JSON.parse(out) as { result: { resets?: unknown } }).result.resets, undefined, out);
  });
});
