import assert from 'node:assert/strict';
import { AckPolicy } from 'nats';
import { connectServer } from '../../../src/engine/nats/connection/connect';
import { JetStreamApi } from '../../../src/engine/nats/api/jetstreamApi';
import { inParallel } from '../../../src/engine/util/async/inParallel';
import { plainSettings } from '../../support/engine/engineRun';
import { withNatsServer } from '../../support/servers/natsServer';
import { startRelay } from '../../support/servers/network/relay';
import { natsServerVersions } from '../../support/servers/tools';
import { withClient } from '../../support/streams/sampleStreams';

/** Consumer names for more than one page of 256 entries. */
const names = Array.from({ length: 300 }, (_, index) => `C${String(index).padStart(3, '0')}`);

describe('a multi-page listing', () => {
  it('includes every remaining entry if another is deleted during the listing', async () => {
    await withNatsServer({ version: natsServerVersions.at(-1) ?? '' }, async ({ url }) => {
      await withClient(url, async (_, jsm) => {
        await jsm.streams.add({ name: 'S', subjects: ['s'] });
        await inParallel(names, 16, (name) =>
          jsm.consumers.add('S', { durable_name: name, ack_policy: AckPolicy.Explicit }),
        );
        // Throttle the connection so that the first page is still in flight when its first entry is deleted, which
        // shifts the others.
        const relay = await startRelay({ target: new URL(url).host, bytesPerSecond: 128 * 1024 });
        const connection = await connectServer(plainSettings(relay.url), { purpose: 'shared' });
        try {
          const api = await JetStreamApi.open(connection);
          const deleted = relay.waitForBytes(20_000).then(() => jsm.consumers.delete('S', 'C000'));
          const listed = await api.listConsumers('S');
          await deleted;
          const found = new Set(listed.map(({ name }) => name));
          assert.deepEqual(
            names.slice(1).filter((name) => !found.has(name)),
            [],
          );
        } finally {
          await connection.close();
          await relay.cut();
        }
      });
    });
  });
});
