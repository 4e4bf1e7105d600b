import assert from 'node:assert/strict';
import { useTempDir } from '../../../support/disk/tempDir';
import { plainSettings, restoreRequest, runRestore } from '../../../support/engine/engineRun';
import { backUpStream } from '../../../support/engine/replaceRun';
import { useFlakyLink } from '../../../support/servers/network/useFlakyLink';
import { natsServerVersions } from '../../../support/servers/tools';
import { deleteStream, withClient } from '../../../support/streams/sampleStreams';

describe('a restore whose address leads to another server after an outage', () => {
  const temp = useTempDir();
  const link = useFlakyLink(natsServerVersions.at(-1) ?? '');

  it('does not continue there @quick', async () => {
    const [{ url }, other] = await Promise.all([link.startServer(), link.startServer()]);
    await withClient(url, async (nc, jsm) => {
      await jsm.streams.add({ name: 'ORDERS' });
      await nc.jetstream().publish('ORDERS', 'body');
    });
    await withClient(other.url, (_, jsm) => jsm.streams.add({ name: 'OTHER' }));
    const source = await backUpStream(url, 'ORDERS', temp());
    await deleteStream(url, 'ORDERS');
    let isRedirected = false;
    const relay = await link.connect(url, (bytes) => {
      if (isRedirected || !/STREAM\.RESTORE\.ORDERS \S+ [1-9]/.test(bytes.toString('latin1'))) return undefined;
      isRedirected = true;
      relay.redirect(new URL(other.url).host);
      relay.dropConnections();
      return new Promise(() => undefined);
    });
    const { result } = await runRestore(restoreRequest(plainSettings(relay.url), source));
    assert.deepEqual(await withClient(other.url, (_, jsm) => jsm.streams.names().next()), ['OTHER']);
    assert.match(result.streams[0]?.error?.message ?? '', /leads to another server/);
  });
});
