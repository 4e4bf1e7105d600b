import assert from 'node:assert/strict';
import { RetentionPolicy, type KV, type ObjectStore } from 'nats';
import { useKeepingSite } from '../../support/cli/useKeepingSite';
import { eventually } from '../../support/eventually';
import { natsServerVersions, newestVersion } from '../../support/servers/tools';
import { consume, createConsumer, readConsumer } from '../../support/streams/consumerClients';

for (const version of natsServerVersions.slice(1))
  describe(`an erasure on nats-server ${version}`, () => {
    const site = useKeepingSite(version);
    const quick = version === newestVersion ? ' @quick' : '';
    const forget = (exitCode: number, stream: string, ...args: string[]) =>
      site.print(exitCode, 'forget', '--stream', stream, ...args, '--yes', '--confirm', stream);

    it('hides a key from get, its history, diff and a restore of keys', async () => {
      const withBucket = <T>(body: (kv: KV) => Promise<T>) =>
        site.withServer(async (nc) => await body(await nc.jetstream().views.kv('USERS', { history: 5 })));
      for (const key of ['c7', 'c8']) await withBucket((kv) => kv.put(key, `address of ${key}`));
      const set = await site.backUp();
      await withBucket((kv) => kv.delete('c7'));
      await site.backUp();
      assert.match(await forget(2, 'KV_USERS', '--key', 'c7'), /has 1 such message/);
      await withBucket((kv) => kv.purge('c7'));
      await site.backUp();
      await forget(0, 'KV_USERS', '--key', 'c7');

      await site.run(1, 'get', set, 'USERS', 'c7');
      const { out } = await site.runUnchecked('get', 'latest', 'USERS', 'c7', '--history', '--json');
      assert.doesNotMatch(out, /"put"|address of c7/i);
      assert.doesNotMatch(await site.print(0, 'diff', set, 'latest', '--stream', 'KV_USERS'), /c7/);
      await withBucket((kv) => kv.delete('c8'));
      await site.run(0, 'restore', set, '--stream', 'KV_USERS', '--key', '*', '--yes');
      const values = await withBucket((kv) =>
        Promise.all(['c7', 'c8'].map(async (key) => (await kv.get(key))?.string())),
      );
      assert.deepEqual(values, ['', 'address of c8']);
    });

    it('takes the chunks of an object with it', async () => {
      const withStore = <T>(body: (store: ObjectStore) => Promise<T>) =>
        site.withServer(async (nc) => await body(await nc.jetstream().views.os('SCANS')));
      for (const name of ['c7/passport', 'c8/passport'])
        await withStore((store) => store.putBlob({ name }, Buffer.alloc(300_000, name)));
      const set = await site.backUp();
      await withStore((store) => store.delete('c7/passport'));
      await site.runUnchecked('backup');
      await forget(0, 'OBJ_SCANS', '--key', 'c7/passport');
      await site.delete('OBJ_SCANS');
      await site.run(0, 'restore', set, '--yes');
      assert.deepEqual(Object.values(await site.count('OBJ_SCANS')).sort(), [1, 3]);
      assert.equal((await withStore((store) => store.getBlob('c8/passport')))?.length, 300_000);
    });

    it('covers a mirror, once that is purged too', async () => {
      await site.create('PAY');
      await site.create('COPY', { mirror: { name: 'PAY' } });
      for (const subject of ['pay.c7', 'pay.c8']) await site.publish(subject, 5);
      await eventually(async () => assert.deepEqual(await site.count('COPY'), await site.count('PAY')));
      const set = await site.backUp();
      await site.purge('PAY', 'pay.c7');
      await site.runUnchecked('backup');
      assert.match(await forget(2, 'PAY', '--subject', 'pay.c7'), /latest backup of COPY has 5 such messages/);
      await site.purge('COPY', 'pay.c7');
      await site.runUnchecked('backup');
      await forget(0, 'PAY', '--subject', 'pay.c7', '--confirm', 'COPY');
      await site.wipe();
      await site.run(0, 'restore', set, '--yes');
      for (const stream of ['PAY', 'COPY']) assert.deepEqual(await site.count(stream), { 'pay.c8': 5 });
    });

    it(`covers a stream that sources the messages under other subjects${quick}`, async () => {
      await site.create('PAY');
      const transforms = [{ src: 'pay.*.>', dest: 'all.{{partition(2,1)}}.{{wildcard(1)}}.>' }];
      await site.create('AGG', { sources: [{ name: 'PAY', subject_transforms: transforms }] });
      for (const subject of ['pay.c7.a', 'pay.c8.a']) await site.publish(subject, 5);
      await eventually(async () => assert.deepEqual(Object.values(await site.count('AGG')), [5, 5]));
      const set = await site.backUp();
      await site.purge('PAY', 'pay.c7.>');
      await site.runUnchecked('backup');
      assert.match(await forget(2, 'PAY', '--subject', 'pay.c7.>'), /latest backup of AGG has 5 such messages/);
      await forget(0, 'PAY', '--subject', 'pay.c7.>', '--exclude', 'AGG', '--dry-run');
      await site.purge('AGG', 'all.*.c7.>');
      await site.runUnchecked('backup');
      await forget(0, 'PAY', '--subject', 'pay.c7.>', '--confirm', 'AGG');
      const { out } = await site.run(0, 'messages', set, 'AGG');
      assert.deepEqual([out.includes('pay.c7'), out.includes('pay.c8')], [false, true]);
    });

    for (const retention of [RetentionPolicy.Workqueue, RetentionPolicy.Interest])
      it(`leaves the other jobs of a queue with ${retention} retention to their consumer`, async () => {
        await site.create('JOBS', { retention });
        await createConsumer(site.url(), 'JOBS', 'worker');
        for (const subject of ['jobs.c8', 'jobs.c7', 'jobs.c8']) await site.publish(subject, 4);
        await consume(site.url(), 'JOBS', 'worker', 2);
        // The consumer waits for the acknowledgment of two jobs that stay, and of one that is erased.
        await site.withServer(async (nc) => {
          const worker = await nc.jetstream().consumers.get('JOBS', 'worker');
          for (let count = 0; count < 3; count++) await worker.next();
        });
        const set = await site.backUp();
        await site.purge('JOBS', 'jobs.c7');
        await site.runUnchecked('backup');
        await forget(0, 'JOBS', '--subject', 'jobs.c7');
        await site.delete('JOBS');
        await site.run(0, 'restore', set, '--yes');
        assert.deepEqual(await site.count('JOBS'), { 'jobs.c8': 6 });
        const { num_pending, num_ack_pending } = await readConsumer(site.url(), 'JOBS', 'worker');
        assert.deepEqual([num_pending, num_ack_pending], [4, 2]);
      });
  });
