import assert from 'node:assert/strict';
import { existsSync, mkdirSync, readdirSync, rmSync, utimesSync } from 'node:fs';
import { join } from 'node:path';
import { folderLocation } from '../../../../src/engine/backupSet/location/folder/folderLocation';
import { withReadLock } from '../../../../src/engine/backupSet/location/locationOf';
import { catalogPath } from '../../../../src/engine/catalog/logs/catalogFolder';
import { fileError } from '../../../../src/engine/disk/fileError';
import { acquireLock } from '../../../../src/engine/disk/lock';
import { deleteSet } from '../../../../src/engine/jobs/sets/prune/assessSetDeletion';
import { pruneSets } from '../../../../src/engine/jobs/sets/prune/pruneSets';
import { removeLeftovers } from '../../../../src/engine/jobs/sets/removeLeftovers';
import { ScheduledBackup } from '../../../../src/engine/jobs/unattended/schedule/scheduledBackup';
import { checkStatus } from '../../../../src/engine/jobs/unattended/status/checkStatus';
import type { PrunedSet } from '../../../../src/engine/results/runResults';
import { createAbandonedSet } from '../../../support/disk/backupSetFixtures';
import { shortages, withFillableDisk, type FillableDisk } from '../../../support/disk/fullDisk';
import { restoreFileFunctions, wrapFileFunction } from '../../../support/disk/imitateVolumes';
import { useTempDir } from '../../../support/disk/tempDir';
import { deletedSetDirectories, runPrune } from '../../../support/engine/catalogRun';
import { createContext, finishRun } from '../../../support/engine/engineRun';
import { createSystemError } from '../../../support/faults/injectFault';
import { dayMs, writeSet } from '../../catalog/catalogSets';

const neverAborted = new AbortController().signal;
const streams = { A: { first: 1, last: 500 } };

for (const shortage of shortages) {
  const hasInodes = !shortage.endsWith('inode');

  describe(`a location on ${shortage}${hasInodes ? ' @full' : ''}`, () => {
    const temp = useTempDir();

    /** Defines a test that starts with three daily sets on a disk that is not yet full. */
    function itWithSets(title: string, body: (disk: FillableDisk, sets: [string, string, string]) => Promise<void>) {
      it(title, async function () {
        await withFillableDisk(this, shortage, temp(), async (disk) => {
          const write = (age: number) => writeSet(disk.folder, Date.now() - age * dayMs, streams);
          await folderLocation.createCatalogFolder(join(disk.folder, 'test'));
          await body(disk, [await write(3), await write(2), await write(1)]);
        });
      });
    }
    const prune = (folder: string, overrides = {}) => runPrune(join(folder, 'test'), { keepLast: 1 }, overrides);
    const lockOf = (folder: string) => catalogPath(join(folder, 'test'), 'prune.lock');

    itWithSets('keeps a set from deletion only while it is being read', async ({ folder, fill }, [first, second]) => {
      fill();
      assert.deepEqual(deletedSetDirectories(await withReadLock(first, () => prune(folder))), [second]);
      fill();
      await deleteSet(first);
      assert.equal(existsSync(first), false);
    });

    itWithSets('keeps a set for a reader after another reader has finished', async ({ fill }, [first]) => {
      fill();
      await withReadLock(first, async () => {
        await withReadLock(first, () => Promise.resolve());
        await assert.rejects(deleteSet(first), /is being read/);
      });
    });

    itWithSets('keeps the sets that a prune relies on from deletion', async ({ folder, fill }, sets) => {
      fill();
      const remove = async (set: string) => {
        await assert.rejects(deleteSet(sets[2]), /is being read/);
        await deleteSet(set);
        return 'deleted' as const;
      };
      assert.deepEqual(deletedSetDirectories(await prune(folder, { remove })), sets.slice(0, 2));
    });

    itWithSets('makes a prune wait for the holder of the lock', async ({ folder, fill }, sets) => {
      const release = await acquireLock(lockOf(folder), neverAborted, () => undefined);
      fill();
      const request = { folders: [join(folder, 'test')], rule: { keepLast: 1 } };
      let hasWaited = false;
      await finishRun(
        (ctx) => pruneSets(request, ctx),
        undefined,
        async (event) => {
          if (event.kind !== 'message' || !event.text.startsWith('Waiting')) return;
          hasWaited = sets.every(existsSync);
          await release();
        },
      );
      assert.deepEqual([hasWaited, ...sets.map(existsSync)], [true, false, false, true]);
    });

    itWithSets('holds the lock of a prune as soon as it can be created', async ({ folder, fill }) => {
      fill();
      const wasLocked: boolean[] = [];
      const remove = async (set: string) => {
        wasLocked.push(existsSync(lockOf(folder)));
        await deleteSet(set);
        return 'deleted' as const;
      };
      await prune(folder, { remove });
      assert.deepEqual([...wasLocked, existsSync(lockOf(folder))], [hasInodes, true, false]);
    });

    itWithSets('is pruned although a killed prune has left its lock', async ({ folder, fill }, sets) => {
      mkdirSync(lockOf(folder));
      utimesSync(lockOf(folder), new Date(0), new Date(0));
      fill();
      assert.deepEqual(deletedSetDirectories(await prune(folder)), sets.slice(0, 2));
    });

    itWithSets('keeps its latest set during concurrent prunes', async ({ folder, fill }, sets) => {
      fill();
      const results = (await Promise.all([1, 2, 3].map(() => prune(folder)))).flat();
      assert.deepEqual(
        results.flatMap(({ error }) => error ?? []),
        [],
      );
      assert.deepEqual([sets.slice(0, 2).every(existsSync), existsSync(sets[2])], [false, true]);
    });

    for (const statePlace of ['another disk', 'the same disk']) {
      itWithSets(`reports a failed schedule whose state is on ${statePlace}`, async ({ folder, fill }) => {
        const schedule = { context: 'test', hours: 6, directory: folder, data: true };
        const stateFolder = statePlace === 'the same disk' ? join(folder, '.state') : temp('state');
        const readStatus = async () => (await checkStatus({ location: folder, context: 'test' })).status;
        const free = fill();
        const backUp = () => Promise.reject(fileError(createSystemError('ENOSPC', 'write'), 'write', folder));
        await new ScheduledBackup(schedule, stateFolder).runIfDue(backUp, neverAborted).catch(() => undefined);
        assert.equal(await readStatus(), 'incomplete');
        free();
        assert.equal(await readStatus(), hasInodes ? 'incomplete' : 'ok');
        await writeSet(folder, Date.now() + 1, streams);
        assert.equal(await readStatus(), 'ok');
      });
    }
  });
}

describe('a prune that could not lock a full disk', () => {
  const temp = useTempDir();
  afterEach(restoreFileFunctions);

  /** Prunes three sets without a lock, and calls `interfere` after the first removal has freed space. */
  async function pruneWith(interfere: (latest: string) => unknown): Promise<PrunedSet[]> {
    const sets: string[] = [];
    for (const age of [3, 2, 1]) sets.push(await writeSet(temp(), Date.now() - age * dayMs, streams));
    wrapFileFunction('mkdir', () => () => Promise.reject(createSystemError('ENOSPC', 'mkdir')));
    const remove = async (set: string) => {
      await deleteSet(set);
      restoreFileFunctions();
      await interfere(sets[2] ?? '');
      return 'deleted' as const;
    };
    return await runPrune(temp(), { keepLast: 1 }, { remove });
  }

  it('stops if another prune acquires the lock', async () => {
    const sets = await pruneWith(() => mkdirSync(temp('test', '.catalog', 'prune.lock'), { recursive: true }));
    assert.equal(deletedSetDirectories(sets).length, 1);
    assert.match(sets.at(-1)?.why ?? '', /Another prune/);
  });

  it('stops if a program that knows no lock has deleted the newer set', async () => {
    const sets = await pruneWith((latest) => rmSync(latest, { recursive: true }));
    assert.equal(deletedSetDirectories(sets).length, 1);
    assert.match(sets.at(-1)?.why ?? '', /was deleted during the prune/);
  });
});

describe('a folder that has no room for another name', () => {
  const temp = useTempDir();
  const rejectRenames = () =>
    wrapFileFunction('rename', () => () => Promise.reject(createSystemError('ENOSPC', 'rename')));
  afterEach(restoreFileFunctions);

  it('allows deleting a set', async () => {
    const set = await writeSet(temp(), Date.now(), streams);
    rejectRenames();
    await deleteSet(set);
    assert.deepEqual(readdirSync(temp('test')), []);
  });

  it('allows removing the leftovers of a killed run', async () => {
    await createAbandonedSet(temp('backups'), temp('staging'));
    rejectRenames();
    await removeLeftovers(temp('backups', 'local'), createContext());
    assert.deepEqual(readdirSync(temp('backups', 'local')), []);
  });
});
