import assert from 'node:assert/strict';
import { AckPolicy, RetentionPolicy } from 'nats';
import { fenceNameOf } from '../../../../src/engine/util/fenceName';
import { backlog, history, mergeCommand, useSwapSite, type SwapStep } from '../../../support/application/useSwapSite';
import { readPayloads } from '../../../support/engine/replaceRun';
import { eventually } from '../../../support/eventually';
import { newestV1Version, newestVersion } from '../../../support/servers/tools';
import { deleteStream, withClient } from '../../../support/streams/sampleStreams';

type Site = ReturnType<typeof useSwapSite>;

/** Runs a merge, does `work` while it is held at a step, and returns its output. */
async function mergeWith(site: Site, exitCode: number, step: SwapStep, work: (cancel: () => void) => Promise<unknown>) {
  let working: Promise<unknown> | undefined;
  const { child, ended } = site.start(mergeCommand, (reached) =>
    reached === step ? (working = work(() => child.kill('SIGINT'))) : undefined,
  );
  const { code, out, log } = await ended;
  await (working ?? assert.fail(out + log));
  assert.equal(code, exitCode, out + log);
  return out;
}

const withLimits = (limits: string) =>
  `accounts { APP { jetstream { ${limits} }, users: [{ user: app, password: app }] } }\nno_auth_user: app`;

describe('a closed swap on a standalone server', () => {
  const site = useSwapSite(newestV1Version, 1);

  /** Adds a stream to the backups that is restored after ORDERS. */
  async function queueRestore() {
    await withClient(site.url(), (_, jsm) => jsm.streams.add({ name: 'PAYMENTS' }));
    await site.loseBacklog();
    await deleteStream(site.url(), 'PAYMENTS');
  }

  it('acknowledges no message and admits no consumer on a literal subject that its fence holds', async () => {
    await site.loseBacklog({ subjects: ['ORDERS.old', 'ORDERS.lost'] });
    await mergeWith(site, 0, 'before the upload', () =>
      withClient(site.url(), async (nc, jsm) => {
        await assert.rejects(nc.request('ORDERS.old', 'new', { timeout: 500 }), /TIMEOUT/);
        await assert.rejects(jsm.streams.add({ name: 'ORDERS', subjects: ['ORDERS.old', 'ORDERS.lost'] }), /overlap/);
        const consumer = { durable_name: 'worker', ack_policy: AckPolicy.Explicit };
        await assert.rejects(jsm.consumers.add(await jsm.streams.find('ORDERS.old'), consumer), /maximum consumers/);
      }),
    );
    await site.assertOpen();
  });

  it('uploads the stream again if a client deletes the upload', async () => {
    await site.loseBacklog();
    await mergeWith(site, 0, 'before the comparison', () => deleteStream(site.url(), 'ORDERS'));
    assert.deepEqual(await readPayloads(site.url(), 'ORDERS'), [...history, ...backlog]);
    await site.assertOpen();
  });

  it('keeps the earlier safety backup and prints its merge if a client deletes the paused stream', async () => {
    await site.loseBacklog();
    const app = await site.startApplication('only retries');
    await app.work(5);
    const live = await readPayloads(site.url(), 'ORDERS');
    const out = await mergeWith(site, 1, 'during the safety backup', () => deleteStream(site.url(), 'ORDERS'));
    assert.match(out, /messages that arrived after its safety backup are lost/);
    const [, source = ''] = /jetstream-backup restore (\S+) .*--existing merge/.exec(out) ?? assert.fail(out);
    await site.run(0, ...mergeCommand, source);
    assert.deepEqual((await readPayloads(site.url(), 'ORDERS')).slice(0, live.length), live);
    await site.assertOpen();
  });

  it('rolls back instead of opening an upload that lacks a message @quick', async () => {
    await site.loseBacklog();
    const out = await mergeWith(site, 1, 'directly after the upload', () =>
      withClient(site.url(), (_, jsm) => jsm.streams.deleteMessage('ORDERS', 3)),
    );
    assert.match(out, /was not opened[^]*was rolled back/);
    assert.deepEqual(await readPayloads(site.url(), 'ORDERS'), history);
    await site.assertOpen();
  });

  it('rolls back instead of opening an interest stream that has lost its consumer @quick', async () => {
    await site.loseBacklog({ retention: RetentionPolicy.Interest });
    await withClient(site.url(), async (nc, jsm) => {
      await nc.jetstream().publish('ORDERS.new', 'new');
      const out = await mergeWith(site, 1, 'before the comparison', () => jsm.consumers.delete('ORDERS', 'worker'));
      assert.match(out, /was not opened[^]*was rolled back/);
    });
    assert.deepEqual(await readPayloads(site.url(), 'ORDERS'), ['new']);
    await site.assertOpen();
  });

  it('keeps a stream that a client has created in place of the upload @quick', async () => {
    await site.loseBacklog();
    const out = await mergeWith(site, 1, 'directly after the upload', () =>
      withClient(site.url(), async (nc, jsm) => {
        await jsm.streams.delete('ORDERS');
        await jsm.streams.add({ name: 'ORDERS', subjects: ['other'] });
        await nc.jetstream().publish('other', 'new');
      }),
    );
    assert.deepEqual(await readPayloads(site.url(), 'ORDERS'), ['new']);
    assert.match(out, /could not be rolled back\. Restore it from \S+sets/);
  });

  it('completes the swap if a client deletes the fence', async () => {
    await site.loseBacklog();
    await mergeWith(site, 0, 'before the comparison', () => deleteStream(site.url(), fenceNameOf('ORDERS')));
    await site.assertOpen();
  });

  it('reports a finished merge if the run is canceled before its next restore', async () => {
    await queueRestore();
    const out = await mergeWith(site, 130, 'before the comparison', (cancel) => Promise.resolve(cancel()));
    assert.match(out, /Merged 10 messages into ORDERS[^]*1 canceled/);
    await site.assertOpen();
  });

  it('names the safety backup and its command if the server dies after the deletion', async () => {
    await queueRestore();
    const out = await mergeWith(site, 1, 'before the upload', site.stopServers);
    assert.match(out, /could not be rolled back\. Restore it from \S+sets[^]*--resolve roll-back/);
  });
});

describe('a closed swap in an account that allows no further stream', () => {
  const site = useSwapSite(newestV1Version, 1, withLimits('max_streams: 1'));

  it('advises stopping the application, and still accepts no message before the comparison', async () => {
    await site.loseBacklog({ retention: RetentionPolicy.Interest });
    const out = await mergeWith(site, 0, 'before the comparison', () =>
      withClient(site.url(), (nc) => assert.rejects(nc.request('ORDERS.new'), /503/)),
    );
    assert.match(out, /Stop the applications that use ORDERS first, because the account has no room/);
    await site.assertOpen();
  });

  it('reports a difference if a client opens the upload and publishes', async () => {
    await site.loseBacklog();
    const out = await mergeWith(site, 3, 'directly after the upload', () =>
      withClient(site.url(), async (nc, jsm) => {
        await jsm.streams.update('ORDERS', { subjects: ['ORDERS.*'] });
        await nc.jetstream().publish('ORDERS.new');
      }),
    );
    assert.match(out, /lastSeq is 31 instead of 30/);
    await site.assertOpen();
  });
});

describe('a closed swap in an account that requires max_bytes', () => {
  const site = useSwapSite(newestVersion, 1, withLimits('max_bytes_required: true'));

  it('has a fence', async () => {
    await site.loseBacklog({ max_bytes: 1_000_000 });
    await mergeWith(site, 0, 'before the upload', async () =>
      assert.deepEqual(await site.listStreams(), [fenceNameOf('ORDERS')]),
    );
    await site.assertOpen();
  });
});

for (const version of ['2.10.29', newestV1Version, newestVersion]) {
  describe(`a closed swap on a cluster of nats-server ${version}`, () => {
    const site = useSwapSite(version, 3);

    it('keeps the replica counts of consumers, and the position of a connected push consumer', async () => {
      await site.loseBacklog({}, { num_replicas: 3 });
      await withClient(site.url(), async (nc, jsm) => {
        const received: string[] = [];
        nc.subscribe('push', { callback: (_, message) => void (received.push(message.string()), message.respond()) });
        const explicit = { ack_policy: AckPolicy.Explicit, filter_subject: 'ORDERS.old' };
        await jsm.consumers.add('ORDERS', { ...explicit, durable_name: 'push', deliver_subject: 'push' });
        await jsm.consumers.add('ORDERS', { ...explicit, durable_name: 'single', num_replicas: 1 });
        await eventually(async () =>
          assert.equal((await jsm.consumers.info('ORDERS', 'push')).ack_floor.consumer_seq, 20),
        );
        await site.run(0, ...mergeCommand);
        const consumers = await jsm.consumers.list('ORDERS').next();
        assert.deepEqual(
          consumers.map(({ name, config, cluster }) => [
            name,
            config.num_replicas,
            1 + (cluster?.replicas?.length ?? 0),
          ]),
          [
            ['push', 0, 3],
            ['single', 1, 1],
            ['worker', 3, 3],
          ],
        );
        await nc.jetstream().publish('ORDERS.old', 'new');
        await eventually(() => assert.ok(received.includes('new')));
        assert.deepEqual(received, [...history, 'new']);
      });
      await site.assertOpen();
    });
  });
}
