import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { basename, join } from 'node:path';
import { flipBit } from '../../support/disk/flipBit';
import { useToolSite, type ToolSite } from '../../support/history/toolSite';

describe('a restore without a source', () => {
  let site: ToolSite;
  useToolSite((started) => (site = started));

  const publishAndBackUp = async (count: number) => {
    await site.publish('ORDERS', count);
    return await site.backUp();
  };
  const damage = async (set: string) => {
    flipBit(set, 'ORDERS');
    await site.run(4, 'verify', set);
  };

  describe('after a purge at go-live that was never accepted, and a wipe', () => {
    let testSet: string;
    beforeEach(async () => {
      await site.create('ORDERS');
      testSet = await publishAndBackUp(10);
      await site.purge('ORDERS');
      for (let night = 0; night < 3; night += 1) await publishAndBackUp(1000);
      await site.wipe();
    });

    for (const isRecreated of [false, true]) {
      it(`restores the latest messages of a stream that is ${isRecreated ? 'empty' : 'missing'}, and prints the command for the earlier ones`, async () => {
        await site.create(isRecreated ? 'ORDERS' : 'AUDIT');
        await site.backUp();
        await site.run(0, 'prune', '--keep-last', '1', '--yes');
        await site.wipe();
        const output = await site.run(3, 'restore', '--yes');
        assert.equal((await site.countMessages())['ORDERS'], 3000);
        await site.runPrinted(0, output, basename(testSet), '--confirm', 'ORDERS');
        assert.equal((await site.countMessages())['ORDERS'], 3010);
      });
    }

    it('restores the latest messages after a backup of the empty account', async () => {
      await site.runUnchecked('backup');
      await site.run(3, 'restore', '--yes');
      assert.deepEqual(await site.countMessages(), { ORDERS: 3000 });
    });

    it('names both candidates if no backup has seen the wipe', async () => {
      const latestSet = site.listSets().at(-1);
      const refusal = await site.run(2, 'restore', '--yes');
      assert.ok(refusal.includes(`${latestSet} (3,000 messages)`), refusal);
      assert.ok(refusal.includes(`${testSet} (10 messages)`), refusal);
      await site.runPrinted(3, refusal, 'repair');
      assert.deepEqual(await site.countMessages(), { ORDERS: 3000 });
    });
  });

  for (const isKnown of [true, false]) {
    it(`does not succeed if the two newest backups have damage that ${isKnown ? 'a verification has found' : 'is still unknown'}`, async () => {
      await site.create('ORDERS');
      await publishAndBackUp(1000);
      const damaged = [await publishAndBackUp(1000), await publishAndBackUp(1000)];
      await site.wipe();
      for (const set of damaged.toReversed()) {
        flipBit(set, 'ORDERS');
        await site.run(4, ...(isKnown ? ['verify', set] : ['restore', '--yes']));
      }
      const output = await site.run(3, 'restore', '--yes');
      assert.ok(output.includes(`${damaged.join(' and ')} are damaged`), output);
      assert.deepEqual(await site.countMessages(), { ORDERS: 1000 });
    });
  }

  it('succeeds if the damaged backup has no newer message', async () => {
    await site.create('ORDERS');
    await publishAndBackUp(10);
    await damage(await site.backUp());
    await site.wipe();
    assert.match(await site.run(0, 'restore', '--yes'), /ORDERS is restored from an older backup/);
  });

  describe('if the only backup before a reset is damaged', () => {
    beforeEach(async () => {
      await site.create('ORDERS');
      await damage(await publishAndBackUp(10));
      await site.wipe();
      await site.create('ORDERS');
      await site.backUp();
    });

    it('is incomplete and reports the reset, as status does', async () => {
      await site.wipe();
      assert.match((await site.runUnchecked('status')).output, /ORDERS: It lost data/);
      assert.match(await site.run(3, 'restore', '--yes'), /ORDERS lost data.* no good backup from before the loss/);
    });

    it('is preceded by an assessment that reports the reset', async () => {
      assert.match(await site.run(8, 'assess'), /ORDERS: The stream lost data/);
    });
  });

  it('names the earliest time that works if --before is too early', async () => {
    await site.create('ORDERS');
    await publishAndBackUp(10);
    await publishAndBackUp(5);
    for (const selection of [[], ['--stream', 'ORDERS']]) {
      await site.wipe();
      const refusal = await site.run(1, 'restore', ...selection, '--before', '2020-01-01 10:00', '--yes');
      const [, time] = /specify a time after (\S+Z)\./.exec(refusal) ?? [];
      assert.ok(time, refusal);
      await site.run(0, 'restore', ...selection, '--before', new Date(Date.parse(time) + 1).toISOString(), '--yes');
      assert.deepEqual(await site.countMessages(), { ORDERS: 10 });
    }
  });

  it('takes the last backup before the time of --before, and names the streams that are newer', async () => {
    await site.create('ORDERS');
    await publishAndBackUp(10);
    const time = new Date().toISOString();
    await site.create('PAYMENTS', 1);
    await publishAndBackUp(5);
    await site.wipe();
    assert.match(await site.run(1, 'restore', '--before', '2020-01-01 10:00', '--yes'), /no backup from before 20/);
    const output = await site.run(0, 'restore', '--before', time, '--yes');
    assert.match(output, /ORDERS is restored from an older backup.* later than the requested time/);
    assert.match(output, /PAYMENTS is left out, because it has no backup from before/);
    assert.deepEqual(await site.countMessages(), { ORDERS: 10 });
  });

  it('checks the set that --before selects, although a later one has only the configuration', async () => {
    await site.create('ORDERS');
    await publishAndBackUp(10);
    const damaged = await publishAndBackUp(5);
    await site.backUp('--no-data');
    const time = new Date().toISOString();
    await publishAndBackUp(5);
    rmSync(join(damaged, 'data', 'ORDERS'), { recursive: true });
    await site.wipe();
    await site.runUnchecked('restore', '--before', time, '--yes');
    assert.deepEqual(await site.countMessages(), { ORDERS: 10 });
  });

  it('rejects a value of --before that is not a time, and --before with a source', async () => {
    await site.create('ORDERS');
    const set = await publishAndBackUp(1);
    for (const value of ['', 'yesterday', '42', '2026-02-31T10:00:00Z'])
      assert.match(await site.run(2, 'restore', '--before', value, '--dry-run'), /--before/);
    assert.match(await site.run(2, 'restore', set, '--before', '2999-01-01T00:00:00Z'), /cannot be combined/);
    assert.match(await site.run(2, 'restore', '--from-mirror', 'COPY', '--before', '2999-01-01T00:00:00Z'), /--before/);
  });
});
