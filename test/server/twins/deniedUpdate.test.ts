import assert from 'node:assert/strict';
import { AckPolicy, RetentionPolicy } from 'nats';
import { newestVersion } from '../../support/servers/tools';
import { deleteStream } from '../../support/streams/sampleStreams';
import { work, type Fate } from '../../support/twins/twinHistory';
import { useTwinSite } from '../../support/twins/useTwinSite';

const minimal = '"$JS.API.STREAM.INFO.ORDERS", "$JS.API.STREAM.RESTORE.ORDERS", "$JS.SNAPSHOT.RESTORE.ORDERS.>"';
const serverConfig = `
no_auth_user: admin
authorization { users: [
  { user: admin, password: secret }
  { user: minimal, password: secret, permissions: { publish: [${minimal}] } }
  { user: no_update, password: secret, permissions: { publish: { deny: "$JS.API.STREAM.UPDATE.ORDERS" } } }
] }`;

describe(`an interest stream that the user may not update on nats-server ${newestVersion}`, () => {
  const site = useTwinSite(newestVersion, 1, serverConfig);
  const worker = { durable_name: 'worker', max_deliver: 3, ack_wait: 600e9 };
  const jobs = ['first', 'second', 'third'];

  async function create(fates: Fate[], idleConsumer?: string): Promise<void> {
    await site.declare({ retention: RetentionPolicy.Interest }, worker);
    await site.connect(async (nc, jsm) => {
      if (idleConsumer)
        await jsm.consumers.add('ORDERS', { durable_name: idleConsumer, ack_policy: AckPolicy.Explicit });
      for (const job of jobs) await nc.jetstream().publish('ORDERS.job', job);
      await work(nc, 'ORDERS', worker, fates);
    });
  }

  async function restoreAs(user: string, exitCode: number): Promise<string> {
    await site.tool.run(0, 'backup', ...site.target());
    await deleteStream(site.url(), 'ORDERS');
    const url = site.url().replace('//', `//${user}:secret@`);
    const { out, log } = await site.tool.run(exitCode, 'restore', '--server', url, ...site.location(), '--yes');
    assert.equal((await site.readInfo()).config.retention, RetentionPolicy.Interest);
    return out + log;
  }

  // The minimal permissions do not allow the comparison of consumers.
  for (const [user, exitCode] of Object.entries({ no_update: 0, minimal: 3 })) {
    it(`is restored with a pending redelivery by the user ${user}`, async () => {
      await create(['ack'], 'audit');
      await site.connect(async (nc) => {
        const consumer = await nc.jetstream().consumers.get('ORDERS', 'worker');
        const pulled = await nc.request('$JS.API.CONSUMER.MSG.NEXT.ORDERS.worker', '', {
          timeout: 30_000,
          noMux: true,
        });
        await nc.request(pulled.reply!, '-NAK', { timeout: 30_000 });
        assert.ok((await consumer.next())?.redelivered);
      });

      assert.doesNotMatch(await restoreAs(user, exitCode), /max_deliver/);
      assert.deepEqual(await site.readPayloads('ORDERS'), jobs);
    });

    it(`has its lost jobs reported to the user ${user}, with advice that works`, async () => {
      await create(['fail', 'ack']);

      assert.match(await restoreAs(user, 3), /lost 1 job .*max_deliver.*STREAM\.UPDATE\.ORDERS/);
      assert.deepEqual(await site.readPayloads('ORDERS'), ['third']);

      await site.run(0, 'restore', '--existing', 'replace');
      assert.deepEqual(await site.readPayloads('ORDERS'), ['first', 'third']);
    });
  }
});
