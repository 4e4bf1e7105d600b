import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { nanos, RetentionPolicy } from 'nats';
import type { BackupResult } from '../../../src/engine';
import { withoutNameSuffix } from '../../support/disk/backupSetFixtures';
import { testKey } from '../../support/encryption/testKeys';
import { eventually } from '../../support/eventually';
import { useToolSite, type ToolSite } from '../../support/history/toolSite';
import { natsServerVersions } from '../../support/servers/tools';
import { withClient } from '../../support/streams/sampleStreams';

const namesOf = (prefix: string, count: number) => Array.from({ length: count }, (_, index) => `${prefix}${index}`);
const monthMs = 30 * 24 * 60 * 60 * 1000;

for (const version of natsServerVersions) {
  const quick = version === natsServerVersions.at(-1) ? ' @quick' : '';

  describe(`pruning the backups of an emptied stream on nats-server ${version}`, () => {
    let site: ToolSite;
    useToolSite((started) => (site = started), version);

    const backUp = (...args: string[]) => site.runForResult<BackupResult>(0, 'backup', ...args);
    const prune = () => site.run(0, 'prune', '--keep-last', '1', '--yes');
    const readEntryCount = ({ directory = '' }: BackupResult) =>
      Number(/"entries":\s*\{\s*"count":\s*(\d+)/.exec(readFileSync(join(directory, 'manifest.json'), 'utf8'))?.[1]);

    /** Checks that the next backup warns, and that `set` outlasts the set with the warning. */
    async function assertKept(set: string, reason: RegExp, ...args: string[]): Promise<void> {
      assert.match(await site.run(0, 'backup', ...args), reason);
      const newest = await site.backUp(...args);
      await prune();
      assert.deepEqual(site.listSets(), [set, newest]);
      const status = await site.run(0, 'status');
      assert.match(status, reason);
      const article = status.includes('may have lost') ? 'Any' : 'The';
      assert.ok(status.includes(`${article} lost messages are in ${set}`), status);
    }

    async function assertQuiet(...args: string[]): Promise<void> {
      const { directory, resets, partialLosses } = await backUp(...args);
      await prune();
      assert.deepEqual([resets, partialLosses, site.listSets()], [undefined, undefined, [directory]]);
    }

    it(`keeps the keys that a script deleted, with only a public key${quick}`, async () => {
      const encryption = ['--recipient', testKey.recipient];
      await site.changeKeys('KV_A', 'put', namesOf('key', 200), 5);
      const full = await site.backUp(...encryption);
      await site.changeKeys('KV_A', 'delete', namesOf('key', 200));
      await assertKept(full, /none of the 200 keys/, ...encryption);
    });

    it('keeps the objects that a script deleted', async () => {
      await withClient(site.server.url, async (connection) => {
        const store = await connection.jetstream({ timeout: 60_000 }).views.os('A');
        const description = '"deleted":true';
        for (const name of namesOf('file', 200)) await store.putBlob({ name, description }, randomBytes(20_000));
        const full = await site.backUp();
        for (const name of namesOf('file', 200)) await store.delete(name);
        await assertKept(full, /none of the 200 objects/);
      });
    });

    for (const count of [110, 1500])
      it(`keeps a purged bucket although ${count} other keys were written`, async () => {
        await site.changeKeys('KV_A', 'put', namesOf('key', 1000));
        const full = await site.backUp();
        await site.purge('KV_A');
        await site.changeKeys('KV_A', 'put', namesOf('other', count));
        await assertKept(full, /(none|may have lost messages.* less than half) of the 1,000 keys/);
      });

    it('keeps a stream whose max_age was given in milliseconds', async () => {
      await site.create('A', 1000, { max_age: nanos(monthMs) });
      const full = await site.backUp();
      await site.update('A', { max_age: monthMs, duplicate_window: monthMs });
      await site.waitUntilEmpty('A');
      await assertKept(full, /from 1,000 messages to 0, and its max_age was lowered/);
    });

    it('keeps a stream whose max_msgs was lowered', async () => {
      await site.create('A', 1000);
      const full = await site.backUp();
      await site.update('A', { max_msgs: 10 });
      await site.publish('A', 10);
      await assertKept(full, /from 1,000 messages to 10, and its max_msgs was lowered/);
    });

    for (const isRecreated of [false, true])
      it(`keeps the backlog of an interest stream whose consumer was ${isRecreated ? 'recreated' : 'deleted'}`, async () => {
        await site.create('A', 0, { retention: RetentionPolicy.Interest });
        await site.addConsumer('A');
        await site.publish('A', 100);
        const full = await site.backUp();
        await site.deleteConsumer('A');
        if (isRecreated) {
          await site.addConsumer('A');
          await site.publish('A', 150);
          await site.drain('A');
        }
        await assertKept(full, /from 100 messages to 0/);
      });

    it('keeps a purged work queue, but not one that was drained after a restart', async () => {
      await site.create('A', 100, { retention: RetentionPolicy.Workqueue });
      await site.addConsumer('A');
      await site.backUp();
      await site.restart();
      await site.drain('A');
      await site.publish('A', 30);
      await assertQuiet();
      await site.purge('A');
      await site.publish('A', 100);
      await site.drain('A');
      await assertKept(site.listSets()[0]!, /from 30 messages to 0/);
    });

    for (const history of [1, 5])
      it(`counts keys across increments, and takes a full backup if most were deleted (history ${history})`, async () => {
        const keys = namesOf('key', 100);
        await site.changeKeys('KV_A', 'put', keys, history);
        await site.backUp('--incremental');
        await site.changeKeys('KV_A', 'delete', keys.slice(0, 10));
        await site.changeKeys('KV_A', 'put', ['key50', 'new']);
        const increment = await backUp('--incremental');
        assert.deepEqual(increment.streams[0]?.increment, { messages: 12 });
        // Two of these keys have the same fingerprint, which matters only if old revisions remain.
        assert.equal(readEntryCount(increment), history === 1 ? 91 : 90);
        await site.changeKeys('KV_A', 'delete', keys.slice(10, 70));
        const full = await backUp('--incremental');
        assert.match(full.streams[0]?.fullBecause ?? '', /only a full backup can count/);
        assert.deepEqual([readEntryCount(full), full.partialLosses?.[0]?.directory], [31, increment.directory]);
      });

    it('keeps no set for a bucket whose resets are expected', async () => {
      await site.changeKeys('KV_A', 'put', namesOf('key', 50));
      await site.backUp();
      await site.changeKeys('KV_A', 'delete', namesOf('key', 50));
      await assertQuiet('--expect-resets', 'KV_A');
    });

    it('reports nothing after a compaction of 300 markers beside 20 keys', async () => {
      await site.changeKeys('KV_A', 'put', namesOf('key', 320));
      await site.changeKeys('KV_A', 'delete', namesOf('key', 300));
      await site.backUp();
      await site.compact('KV_A');
      assert.deepEqual(await site.countMessages(), { KV_A: 20 });
      assert.doesNotMatch((await site.runUnchecked('assess')).output, /lost data|data loss/i);
      await assertQuiet();
    });

    it('raises no alarm if a killed server revives the revisions behind a purge marker @versions', async function () {
      const readFirstSeq = () =>
        withClient(site.server.url, async (_, jsm) => (await jsm.streams.info('KV_A')).state.first_seq);
      await site.changeKeys('KV_A', 'put', [...Array<string>(8).fill('oldest'), ...namesOf('key', 30)], 5);
      await site.changeKeys('KV_A', 'purge', ['oldest']);
      await site.backUp();
      const firstSeq = await readFirstSeq();
      await site.changeKeys('KV_A', 'put', ['later']);
      site.server.signal('SIGKILL');
      await eventually(() => assert.throws(() => process.kill(site.server.pid, 0)));
      await site.restart();
      if ((await readFirstSeq()) === firstSeq) this.skip();
      const { resets, partialLosses } = await backUp();
      assert.equal(resets, undefined);
      assert.match(partialLosses?.[0]?.reason ?? '', /moved back/);
      await site.wipe();
      await site.run(0, 'restore', '--yes');
    });

    describe('after a restore has skipped more sequences than a server can list', () => {
      const otherLocation = ['--directory', 'other'];

      beforeEach(async () => {
        await site.create('A', 1000);
        await site.backUp();
        await site.backUp(...otherLocation);
        await site.delete('A');
        await site.run(0, 'restore', '--next-sequence', '1000000', '--yes');
        await site.publish('A', 10);
      });

      it('keeps a stream that is partly purged', async () => {
        await assertQuiet();
        await site.purge('A', 601);
        await site.publish('A', 700);
        await assertKept(site.listSets()[0]!, /at most 410 of the 1,010 messages/);
      });

      it('keeps a stream whose new messages outnumber those deleted from its middle', async () => {
        await assertQuiet();
        await site.deleteMessages('A', 301, 600);
        await site.publish('A', 700);
        await assertKept(site.listSets()[0]!, /at most 710 of the 1,010 messages/);
      });

      it('reports the loss of most messages from the middle in an increment', async () => {
        await site.backUp('--incremental');
        await site.deleteMessages('A', 201, 800);
        await site.publish('A', 700);
        const { resets, streams } = await backUp('--incremental');
        assert.match(resets?.[0]?.reason ?? '', /at most 410 of the 1,010 messages/);
        assert.deepEqual(streams[0]?.increment, { messages: 700 }, streams[0]?.fullBecause);
      });

      it('reports nothing in a location that has no record of the restore', async () => {
        const { resets, partialLosses } = await backUp(...otherLocation);
        assert.deepEqual([resets, partialLosses], [undefined, undefined]);
      });
    });

    it('trims the history log although an old set is kept', async () => {
      await site.create('A', 5);
      await site.create('DELETED', 5);
      const old = await site.backUp();
      await site.delete('DELETED');
      await site.backUp();
      await site.purge('A');
      await site.backUp();
      await site.run(0, 'status', '--accept-reset', 'A');
      const listLog = () => readdirSync(join(dirname(old), '.catalog', 'history'));
      const [acceptance] = listLog();
      const newest = await site.backUp();
      await prune();
      assert.deepEqual(
        [site.listSets().map(withoutNameSuffix), listLog().includes(acceptance ?? assert.fail())],
        [[old, newest].map(withoutNameSuffix), false],
      );
      await site.run(0, 'status');
    });
  });
}
