import assert from 'node:assert/strict';
import { existsSync, readdirSync, rmSync } from 'node:fs';
import { withReadLock } from '../../../../src/engine/backupSet/location/locationOf';
import { acceptResets } from '../../../../src/engine/catalog/acceptResets';
import { readCatalog } from '../../../../src/engine/catalog/catalogReader';
import { deleteSet } from '../../../../src/engine/jobs/sets/prune/assessSetDeletion';
import { withoutNameSuffix } from '../../../support/disk/backupSetFixtures';
import { flipBit } from '../../../support/disk/flipBit';
import { useTempDir } from '../../../support/disk/tempDir';
import { deletedSetDirectories, readRestorePoints, runPrune } from '../../../support/engine/catalogRun';
import { writeSet, type FakeStream } from '../../catalog/catalogSets';

const fullStream = { first: 1, last: 500 };

describe('pruneSets', () => {
  const temp = useTempDir();

  /** Writes one set of stream A for each state, on consecutive days. */
  async function writeDailySets(...states: FakeStream[]): Promise<string[]> {
    const sets = [];
    for (const [index, A] of states.entries()) sets.push(await writeSet(temp(), Date.UTC(2026, 10, 1 + index), { A }));
    return sets;
  }

  it('verifies the hashes of the sets that it would keep, and keeps an older set if they are damaged', async () => {
    const [first = '', second = '', third = '', fourth = ''] = await writeDailySets(
      fullStream,
      fullStream,
      fullStream,
      fullStream,
    );
    for (const set of [third, fourth]) flipBit(set, 'A');
    assert.deepEqual(deletedSetDirectories(await runPrune(temp(), { keepLast: 1 })), [first]);
    assert.equal((await readRestorePoints(temp())).get('A')?.directory, second);
  });

  it('removes only confirmed sets, and writes nothing if none is confirmed', async () => {
    const [first = '', second = ''] = await writeDailySets(fullStream, fullStream, fullStream);
    assert.deepEqual(deletedSetDirectories(await runPrune(temp(), { keepLast: 1 }, { isConfirmed: () => false })), []);
    assert.equal(readdirSync(temp('test')).length, 3);
    assert.deepEqual(
      deletedSetDirectories(await runPrune(temp(), { keepLast: 1 }, { isConfirmed: (set) => set === second })),
      [second],
    );
    assert.ok(existsSync(first));
  });

  it('does not remove a set that is being restored', async () => {
    const [first = '', second = ''] = await writeDailySets(fullStream, fullStream, fullStream);
    const sets = await withReadLock(first, () => runPrune(temp(), { keepLast: 1 }));
    assert.deepEqual(deletedSetDirectories(sets), [second]);
    assert.match(sets.at(-1)?.error?.message ?? '', /is being read/);
  });

  it('prevents deletion of the sets that it keeps while it is running', async () => {
    const [first = '', second = ''] = await writeDailySets(fullStream, fullStream);
    const remove = async (set: string) => {
      await assert.rejects(deleteSet(second), { code: 'fileAccess' });
      await deleteSet(set);
      return 'deleted' as const;
    };
    assert.deepEqual(deletedSetDirectories(await runPrune(temp(), { keepLast: 1 }, { remove })), [first]);
  });

  it('runs concurrent prunes one after the other', async () => {
    const sets = await writeDailySets(fullStream, fullStream, fullStream, fullStream);
    const results = await Promise.all([1, 1, 2].map((keepLast) => runPrune(temp(), { keepLast })));
    assert.deepEqual(
      results.flat().flatMap(({ error }) => error ?? []),
      [],
    );
    assert.deepEqual(deletedSetDirectories(results.flat()), sets.slice(0, 3));
  });

  it('does not report a false reset after removing an intermediate set of a stream that changed gradually', async () => {
    const [first = '', second = ''] = await writeDailySets(
      fullStream,
      { first: 251, last: 750 },
      { first: 501, last: 1000 },
    );
    assert.deepEqual(
      deletedSetDirectories(await runPrune(temp(), { keepLast: 1 }, { isConfirmed: (set) => set === second })),
      [second],
    );
    assert.equal((await readRestorePoints(temp())).get('A')?.reset, undefined);
    rmSync(temp('test', '.catalog'), { recursive: true });
    assert.equal((await readRestorePoints(temp())).get('A')?.directory, first);
  });

  it('releases a deleted stream after keepDeletedDays, although the set that first missed it was removed', async () => {
    const dateOf = (day: number) => Date.UTC(2026, 10, day);
    const last = await writeSet(temp(), dateOf(1), { A: fullStream, GONE: fullStream });
    const released = [];
    for (let day = 2; day <= 6; day += 1) {
      await writeSet(temp(), dateOf(day), { A: fullStream });
      const sets = await runPrune(temp(), { keepLast: 1, keepDeletedDays: 3 }, { now: dateOf(day) });
      for (const { directory, lastBackupOf } of sets)
        if (lastBackupOf) released.push([day, withoutNameSuffix(directory), lastBackupOf]);
    }
    assert.deepEqual(released, [[5, last, ['GONE']]]);
  });

  it('removes the sets from before a reset only after the reset is accepted, and the acceptance once a later set repeats it', async () => {
    const [first = ''] = await writeDailySets(fullStream, { first: 0, last: 0, messages: 0 });
    assert.deepEqual(deletedSetDirectories(await runPrune(temp(), { keepLast: 1 })), []);
    await acceptResets(await readCatalog(temp(), 'test'), new Map([['A', undefined]]));
    assert.deepEqual(deletedSetDirectories(await runPrune(temp(), { keepLast: 1 })), [first]);
    assert.equal(readdirSync(temp('test', '.catalog', 'history')).length, 1);
    await writeSet(temp(), Date.now() + 1000, { A: { first: 0, last: 0, messages: 0 } });
    await runPrune(temp(), { keepLast: 1 });
    assert.deepEqual(readdirSync(temp('test', '.catalog', 'history')), []);
  });
});
