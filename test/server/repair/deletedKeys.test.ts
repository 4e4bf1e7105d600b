import assert from 'node:assert/strict';
import { cpSync, rmSync } from 'node:fs';
import type { KV, ObjectStore } from 'nats';
import type { RepairResult } from '../../../src/engine';
import { useLossSite } from '../../support/cli/useLossSite';
import { runNatsCliOrThrow } from '../../support/servers/natsCli';
import { startRelay } from '../../support/servers/network/relay';
import { natsServerVersions, newestVersion } from '../../support/servers/tools';
import { withClient } from '../../support/streams/sampleStreams';

for (const version of natsServerVersions)
  describe(`a bucket that a disk snapshot has rolled back to before deletions, on nats-server ${version}`, () => {
    const site = useLossSite();
    const quick = version === newestVersion ? ' @quick' : '';
    const keys = ['valid', 'revoked', '-purged'];
    const repair = ['repair', '--yes', '--confirm', '*'];
    const withBucket = <T>(body: (kv: KV) => Promise<T>) =>
      withClient(site.url(), async (nc) => await body(await nc.jetstream().views.kv('TOKENS', { history: 5 })));
    const readEntries = () =>
      withBucket((kv) =>
        Promise.all(keys.map((key) => kv.get(key).then((entry) => entry?.string() || entry?.operation))),
      );

    beforeEach(() => site.startServer({ version }));

    async function rollBack(hasLostKey = false): Promise<void> {
      for (const key of keys) await withBucket((kv) => kv.put(key, 'token'));
      await site.restart((store) => cpSync(store, site.folder('volume'), { recursive: true }));
      await withBucket(async (kv) => {
        await kv.delete('revoked');
        await kv.purge('-purged');
        if (hasLostKey) await kv.put('lost', 'token');
      });
      await site.run(0, 'backup');
      await site.restart((store) => {
        rmSync(store, { recursive: true });
        cpSync(site.folder('volume'), store, { recursive: true });
      });
    }

    for (const hasLostKey of [true, false])
      it(`gets its markers back from a repair to which ${hasLostKey ? `another key returns${quick}` : 'nothing else returns'}`, async () => {
        await rollBack(hasLostKey);
        assert.match(
          await site.print(0, 'repair', '--dry-run'),
          /saved and then deleted again: "revoked" and "-purged"/,
        );
        const { result } = await site.runWithJson<RepairResult>(0, ...repair);
        const { returned, deletedNames, savedIn = '' } = result.streams[0]?.merged ?? {};
        assert.deepEqual([returned, deletedNames], [Number(hasLostKey), keys.slice(1)]);
        assert.deepEqual(await readEntries(), ['token', 'DEL', 'PURGE']);
        assert.match(await site.print(0, ...repair), /Nothing was changed/);

        await site.run(0, 'restore', savedIn, '--stream', 'KV_TOKENS', '--key', 'revoked', '--yes');
        assert.deepEqual(await readEntries(), ['token', 'token', 'PURGE']);
      });

    it('gets its markers back from a repair that follows a plain merge', async () => {
      await rollBack();
      await site.run(3, 'restore', '--stream', 'KV_TOKENS', '--existing', 'merge', '--yes');
      await site.run(0, ...repair);
      assert.deepEqual(await readEntries(), ['token', 'DEL', 'PURGE']);
    });

    it(`keeps its values if it has another address, because it may be a standby${quick}`, async () => {
      await rollBack();
      await site.selectLink();
      assert.match(await site.print(3, ...repair), /stay readable/);
      assert.deepEqual(await readEntries(), ['token', 'token', 'token']);
    });

    it('keeps a value that a client writes during the repair', async () => {
      let write: Promise<unknown> | undefined;
      const hold = (bytes: Buffer) =>
        bytes.includes('HPUB $KV.TOKENS.') ? (write ??= withBucket((kv) => kv.put('revoked', 'new'))) : undefined;
      const relay = await startRelay({ target: new URL(site.url()).host, hold });
      site.select(relay.url);
      await rollBack()
        .then(() => site.run(0, ...repair))
        .finally(() => relay.cut());
      assert.deepEqual(await readEntries(), ['token', 'new', 'PURGE']);
    });

    it(`keeps its values in a plain merge, which is incomplete and prints the deletions${quick}`, async () => {
      await rollBack();
      const merge = ['restore', '--stream', 'KV_TOKENS', '--existing', 'merge', '--yes'];
      await site.run(3, ...merge, '--dry-run');
      const output = await site.print(3, ...merge);
      assert.match(output, /The keys "revoked" and "-purged" are deleted in the backup, but stay readable/);
      assert.deepEqual(await readEntries(), ['token', 'token', 'token']);
      for (const [, command = ''] of output.matchAll(/^ +nats (.+)$/gm))
        await runNatsCliOrThrow(command.split(' '), { configHome: site.folder('.config') });
      assert.deepEqual(await readEntries(), ['token', 'DEL', 'DEL']);
      await site.run(0, ...merge);
    });
  });

describe('an object store that a disk snapshot has rolled back to before a deletion', () => {
  const site = useLossSite();
  const withStore = <T>(body: (store: ObjectStore) => Promise<T>) =>
    withClient(site.url(), async (nc) => await body(await nc.jetstream().views.os('FILES')));

  it('keeps every repair incomplete until its printed deletion has run', async () => {
    await site.startServer({ version: newestVersion });
    for (const name of ['kept', '-revoked']) await withStore((store) => store.putBlob({ name }, Buffer.from('x')));
    await site.restart((store) => cpSync(store, site.folder('volume'), { recursive: true }));
    await withStore((store) => store.delete('-revoked'));
    await site.run(0, 'backup');
    await site.restart((store) => {
      rmSync(store, { recursive: true });
      cpSync(site.folder('volume'), store, { recursive: true });
    });
    await site.run(3, 'repair', '--yes');
    const [, command = ''] = /^ +nats (.+)$/m.exec(await site.print(3, 'repair', '--yes')) ?? [];
    await runNatsCliOrThrow(command.split(' '), { configHome: site.folder('.config') });
    await site.run(0, 'repair', '--yes');
    assert.deepEqual(await withStore(async (store) => (await store.list()).map(({ name }) => name)), ['kept']);
    await site.run(0, 'backup');
    await site.run(0, 'status');
  });
});
