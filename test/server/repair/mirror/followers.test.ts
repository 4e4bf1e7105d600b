import assert from 'node:assert/strict';
import type { StreamSource } from 'nats';
import { readFollower } from '../../../support/application/followers';
import { gap, saved, useMirrorSite } from '../../../support/engine/useMirrorSite';
import { eventually } from '../../../support/eventually';
import { startNatsServer, type NatsServer } from '../../../support/servers/natsServer';
import { newestVersion } from '../../../support/servers/tools';

describe(`a source with a user's consumer after a repair from a mirror, on nats-server ${newestVersion}`, () => {
  let server: NatsServer;
  before(async () => (server = await startNatsServer({ version: newestVersion })));
  after(() => server.stop());
  const site = useMirrorSite(() => server.url);

  for (const [state, lose, kept] of [
    ['missing', () => site.remove(), []],
    ['recreated and used again', () => site.recreate().then(() => site.publish(['new'])), ['new']],
  ] as const)
    it(`copies each message once if its origin is ${state}`, async () => {
      await site.create();
      await site.addMirror();
      await site.addConsumer('feed', { deliver_subject: 'fed', ack_policy: 'flow_control' });
      const source = { name: 'ORDERS', consumer: { name: 'feed', deliver_subject: 'fed' } } as StreamSource;
      await site.jsm().streams.add({ name: 'ARCHIVE', sources: [source] });
      const end = await site.publish(saved);
      await eventually(async () =>
        assert.equal((await site.jsm().consumers.info('ORDERS', 'feed')).ack_floor.stream_seq, end),
      );
      await site.backUpOrders();
      await site.awaitMirror(await site.publish(gap.slice(0, 30)), 'ARCHIVE');
      await site.jsm().consumers.delete('ORDERS', 'feed');
      await site.awaitMirror(await site.publish(gap.slice(30)));
      await lose();
      await site.repair();
      await site.publish(['last']);
      assert.deepEqual(await readFollower(server.url, 'ARCHIVE', 'last'), [...saved, ...gap, ...kept, 'last']);
    });
});
