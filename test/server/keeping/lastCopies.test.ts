import assert from 'node:assert/strict';
import { cpSync, existsSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import type { PruneBackupsResult } from '../../../src/engine';
import { useKeepingSite } from '../../support/cli/useKeepingSite';
import { flipBit } from '../../support/disk/flipBit';
import { withFillableDisk } from '../../support/disk/fullDisk';
import { testKey } from '../../support/encryption/testKeys';
import { readStream } from '../../support/streams/sampleStreams';

describe('a prune of sets that only a last copy needs', () => {
  const site = useKeepingSite();
  const prune = ['prune', '--keep-last', '1', '--yes'];

  beforeEach(async () => {
    for (const name of ['BIG', 'KEPT', 'OLD']) await site.create(name);
    for (const name of ['big', 'kept', 'old']) await site.publish(`${name}.a`, 50);
  });

  /** Backs up a chain of two sets, deletes OLD, and starts a new chain. Returns the stream as it was. */
  async function retireAfterChain(...flags: string[]) {
    await site.backUp(0, '--incremental', ...flags);
    for (const name of ['big', 'old']) await site.publish(`${name}.a`);
    await site.backUp(0, '--incremental', ...flags);
    const original = await readStream(site.url(), 'OLD');
    await site.delete('OLD');
    await site.backUp(0, ...flags);
    return original;
  }

  it('reduces them without a private key, and the stream restores from its reduced chain @quick', async () => {
    const original = await retireAfterChain('--recipient', testKey.recipient);
    const sets = site.listSets();
    assert.equal((await site.print(0, ...prune, '--dry-run')).match(/^reduce /gm)?.length, 2);
    assert.match(await site.print(2, ...prune.slice(0, -1)), /--yes/);
    assert.deepEqual(site.listSets(), sets);
    assert.match(await site.print(0, ...prune), /Deleted 0 and reduced 2 of 3/);
    assert.deepEqual(site.listContents(), ['OLD', 'OLD', 'BIG KEPT']);
    assert.match(await site.print(0, ...prune), /Nothing|Deleted 0 of/);
    assert.match(await site.print(0, 'status'), /2 (backup )?sets/);
    await site.run(0, 'restore', '--stream', 'OLD', '--yes', '--identity', 'old.key');
    assert.deepEqual(await readStream(site.url(), 'OLD'), original);
  });

  it('leaves a set whole while the chain of a living stream needs it', async () => {
    await site.backUp(0, '--incremental');
    await site.delete('OLD');
    await site.publish('big.a');
    await site.backUp(0, '--incremental');
    await site.run(0, ...prune);
    assert.deepEqual(site.listContents(), ['BIG KEPT OLD', 'BIG KEPT']);
  });

  it('keeps the original if its archive is damaged', async () => {
    await site.backUp();
    await site.delete('OLD');
    await site.backUp();
    const [set = ''] = site.listSets();
    flipBit(set, 'OLD');
    assert.match(await site.print(0, ...prune), /could not be reduced/);
    assert.deepEqual(site.listContents(), ['BIG KEPT OLD', 'BIG KEPT']);
  });

  for (const kind of ['base', 'increment'])
    it(`keeps the original chain if the reduced ${kind} of an interrupted prune is damaged${kind === 'base' ? ' @quick' : ''}`, async () => {
      const original = await retireAfterChain();
      cpSync(site.folder('backups'), site.folder('other'), { recursive: true });
      await site.run(0, ...prune, '--directory', 'other');
      const reduced = site
        .listSets('other')
        .slice(0, 2)
        .map((set) => site.folder('backups', 'prod', basename(set)));
      for (const set of reduced) cpSync(site.folder('other', 'prod', basename(set)), set, { recursive: true });
      flipBit(
        reduced.find((set) =>
          existsSync(join(set, 'data', 'OLD', kind === 'base' ? 'backup.json' : 'increment.json')),
        )!,
        'OLD',
      );
      for (let count = 0; count < 3; count++) await site.run(0, ...prune);
      assert.deepEqual(site.listContents(), ['OLD', 'OLD', 'BIG KEPT']);
      await site.run(0, 'restore', '--stream', 'OLD', '--yes');
      assert.deepEqual(await readStream(site.url(), 'OLD'), original);
    });

  it('reduces each set once if two prunes overlap', async () => {
    await retireAfterChain();
    const runs = await Promise.all([site.start(...prune).ended, site.start(...prune).ended]);
    assert.deepEqual(
      runs.map(({ code }) => code),
      [0, 0],
      JSON.stringify(runs),
    );
    assert.deepEqual(site.listContents(), ['OLD', 'OLD', 'BIG KEPT']);
  });

  it('keeps the originals on a full disk, and reduces them once there is room', async function () {
    await withFillableDisk(this, 'tmpfs without a free block', site.folder(), async ({ folder, fill }) => {
      site.env['JETSTREAM_BACKUP_DIRECTORY'] = folder;
      await retireAfterChain();
      const free = fill();
      assert.match(await site.print(0, ...prune), /could not be reduced/);
      assert.deepEqual(site.listContents('disk'), ['BIG KEPT OLD', 'BIG KEPT OLD', 'BIG KEPT']);
      free();
      await site.run(0, ...prune);
      assert.deepEqual(site.listContents('disk'), ['OLD', 'OLD', 'BIG KEPT']);
    });
  });

  describe('after a partial loss', () => {
    beforeEach(async () => {
      site.travelTo(60);
      await site.publish('big.b', 20);
      await site.backUp();
      await site.purge('BIG', 'big.b');
      await site.backUp();
      await site.run(0, ...prune);
    });

    it('keeps the set whole for 30 days, and then only that stream, without advising a repair', async () => {
      assert.deepEqual(site.listContents(), ['BIG KEPT OLD', 'BIG KEPT OLD']);
      assert.match(await site.print(0, 'status'), /repair/);
      site.travelTo(0);
      await site.backUp();
      await site.run(0, ...prune);
      assert.deepEqual(site.listContents(), ['BIG', 'BIG KEPT OLD']);
      assert.doesNotMatch(await site.print(0, 'status'), /repair/);
      await site.run(0, 'restore', site.listSets()[0]!, '--existing', 'merge', '--yes', '--confirm', 'BIG');
      assert.deepEqual(await site.count('BIG'), { 'big.a': 50, 'big.b': 20 });
      await site.backUp();
      await site.run(0, ...prune);
      assert.doesNotMatch(await site.print(0, ...prune, '--dry-run'), /earlier loss/);
    });

    for (const [release, ...args] of [
      ['the loss is accepted', 'status', '--accept-reset', 'BIG'],
      ['--keep-deleted has passed', ...prune, '--keep-deleted', '45d'],
    ])
      it(`releases it once ${release}`, async () => {
        site.travelTo(0);
        await site.backUp();
        await site.run(0, ...args);
        await site.run(0, ...prune);
        assert.deepEqual(site.listContents(), ['BIG KEPT OLD']);
      });
  });

  it("applies the rule to the sets of a deleted stream's own job, until its longest period has passed", async () => {
    const daily = ['prune', '--keep-daily', '7', '--yes'];
    const backUp = async (daysAgo: number) => {
      site.travelTo(daysAgo);
      await site.runUnchecked('backup', '--stream', 'OLD*');
      await site.backUp(0, '--exclude', 'OLD*');
      await site.run(0, ...daily);
      return site.listContents().filter((streams) => streams === 'OLD').length;
    };
    for (const daysAgo of [13, 12, 11, 10]) await backUp(daysAgo);
    await site.delete('OLD');
    await site.create('OLD2');
    assert.equal(await backUp(9), 4);
    assert.equal(await backUp(0), 1);
  });

  it('prints only what it deletes if it runs unattended', async () => {
    const first = await site.backUp();
    for (let count = 0; count < 2; count++) await site.backUp();
    const printed = await site.print(0, 'prune', '--keep-last', '2', '--yes');
    assert.deepEqual([...new Set(printed.match(/\d{4}-\S+Z(-\d)?/g))], [basename(first)]);
    const { result } = await site.runWithJson<PruneBackupsResult>(0, ...prune);
    assert.equal(result.sets.length, 2);
  });

  describe('with --delete', () => {
    it('refuses a set that an increment needs, and a last copy without a confirmation @quick', async () => {
      await retireAfterChain();
      const [base = '', increment = ''] = site.listSets().map((set) => basename(set));
      const remove = (exitCode: number, ...args: string[]) =>
        site.print(exitCode, 'prune', '--yes', '--delete', ...args);
      assert.match(await remove(1, base), /need/);
      assert.match(await remove(2, base, '--delete', increment), /last copy of OLD[^]*--confirm OLD/);
      assert.match(await remove(2, '../prod'), /name of a set/);
      assert.match(await remove(1, '2020-01-01T00-00-00Z'), /2020-01-01T00-00-00Z/);
      assert.equal(site.listSets().length, 3);
      await remove(0, base, '--delete', increment, '--confirm', 'OLD');
      assert.deepEqual(site.listContents(), ['BIG KEPT']);
    });
  });

  it('copies no configuration of another stream into a reduced set', async () => {
    await retireAfterChain();
    await site.run(0, ...prune);
    const { files } = JSON.parse(readFileSync(join(site.listSets()[0]!, 'manifest.json'), 'utf8')) as {
      files: { path: string }[];
    };
    assert.deepEqual(
      files.filter(({ path }) => !path.includes('OLD')),
      [],
    );
  });
});
