import assert from 'node:assert/strict';
import { basename } from 'node:path';
import type { BackupResult } from '../../../src/engine';
import { withoutNameSuffix } from '../../support/disk/backupSetFixtures';
import { useToolSite, type ToolSite } from '../../support/history/toolSite';

describe('the backups of an account whose applications delete and purge streams', () => {
  let site: ToolSite;
  useToolSite((started) => (site = started));
  beforeEach(() => site.create('ORDERS', 10));

  const prune = (...args: string[]) => site.run(0, 'prune', '--keep-last', '1', '--yes', ...args);

  it('lose the last backup of a deleted stream only with --keep-deleted, which names the stream @quick', async () => {
    await site.create('IMPORT', 1);
    const sets = [await site.backUp()];
    await site.delete('IMPORT');
    sets.push(await site.backUp());
    await prune('--keep-deleted', '1d');
    assert.deepEqual(site.listSets().map(withoutNameSuffix), sets.map(withoutNameSuffix));
    assert.match(await prune('--keep-deleted', '1ms'), /last backup of .*IMPORT/);
    assert.deepEqual(site.listSets(), sets.slice(1));
  });

  it('keep one set for each short-lived stream, which status lists with the way to release it', async () => {
    const sets: string[] = [];
    for (const name of ['IMPORT_1', 'IMPORT_2']) {
      await site.create(name, 1);
      await site.backUp();
      sets.push(await site.backUp());
      await site.delete(name);
    }
    sets.push(await site.backUp(), await site.backUp());
    await site.run(0, 'prune', '--keep-last', '2', '--yes');
    assert.deepEqual(site.listSets().map(withoutNameSuffix), sets.map(withoutNameSuffix));
    const status = await site.run(0, 'status');
    assert.match(status, /Prune keeps 2 backup sets \(\d.*B\).*--keep-deleted/);
    assert.match(status, new RegExp(`^  ${basename(withoutNameSuffix(sets[0] ?? ''))}-0.*IMPORT_1`, 'm'));
    await prune('--keep-deleted', '1ms');
    assert.deepEqual(site.listSets(), sets.slice(-1));
    assert.doesNotMatch(await site.run(0, 'status'), /IMPORT|Prune keeps/);
  });

  it("do not report a job's last set as missing after --keep-deleted has released it", async () => {
    await site.backUp('--exclude', 'IMPORT_*');
    await site.create('IMPORT_1', 1);
    await site.backUp('--stream', 'IMPORT_*');
    await site.delete('IMPORT_1');
    await site.run(1, 'backup', '--stream', 'IMPORT_*');
    assert.match(await prune('--keep-deleted', '1ms'), /last backup of .*IMPORT_1/);
    assert.doesNotMatch(await site.run(3, 'status'), /^IMPORT_1:/m);
  });

  it('stay good and bounded while the resets of an outbox are expected', async () => {
    const expectResets = ['--expect-resets', 'OUT*'];
    await site.create('OUTBOX', 5);
    await site.backUp(...expectResets);
    for (const isRecreated of [false, true]) {
      await (isRecreated ? site.delete('OUTBOX') : site.purge('OUTBOX'));
      await site.create('OUTBOX', 3);
      const { directory, expectedResets } = await site.runForResult<BackupResult>(0, 'backup', ...expectResets);
      await prune();
      assert.deepEqual([expectedResets, site.listSets()], [['OUTBOX'], [directory]]);
      await site.run(0, 'status');
    }
    await site.purge('OUTBOX');
    await site.backUp();
    await site.run(7, 'status');
  });

  it('warn that a wipe cannot be detected only if resets are expected in every stream', async () => {
    await site.create('OUTBOX', 1);
    assert.match(await site.run(0, 'backup', '--expect-resets', 'O*'), /cannot detect a wiped server/);
    assert.doesNotMatch(await site.run(0, 'backup', '--expect-resets', 'OUT*'), /cannot detect/);
  });

  it('reject an invalid value of --expect-resets or --keep-deleted', async () => {
    assert.match(await site.run(2, 'backup', '--expect-resets', ''), /--expect-resets/);
    assert.deepEqual(site.listSets(), []);
    for (const age of ['', '30', '0d', 'forever'])
      assert.match(await site.run(2, 'prune', '--keep-last', '1', '--keep-deleted', age), /--keep-deleted/);
    assert.match(await site.run(2, 'prune', '--keep-deleted', '30d', '--yes'), /Specify what to keep/);
  });
});
