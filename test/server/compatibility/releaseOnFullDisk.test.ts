import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { folderLocation } from '../../../src/engine/backupSet/location/folder/folderLocation';
import { withReadLock } from '../../../src/engine/backupSet/location/locationOf';
import { markFailedRun } from '../../../src/engine/catalog/jobs/diskFullMarkers';
import { recordJobRun } from '../../../src/engine/catalog/jobs/jobLog';
import { GapLog } from '../../../src/engine/catalog/logs/gapLog';
import { deleteSet } from '../../../src/engine/jobs/sets/prune/assessSetDeletion';
import { buildRelease, type Release } from '../../releases/buildRelease';
import { withFillableDisk } from '../../support/disk/fullDisk';
import { useSuiteTempDir, useTempDir } from '../../support/disk/tempDir';
import { runPrune } from '../../support/engine/catalogRun';
import { finishRun } from '../../support/engine/engineRun';
import { eventually } from '../../support/eventually';
import { repositoryRoot } from '../../support/servers/tools';
import { dayMs, writeSet } from '../../unit/catalog/catalogSets';

const commit = 'fe4dc63';

describe(`release ${commit} in a location whose disk was full`, () => {
  const buildFolder = useSuiteTempDir();
  const temp = useTempDir();
  let release: Release;
  before(async function () {
    // A shallow clone lacks the commit.
    if (spawnSync('git', ['cat-file', '-e', commit], { cwd: repositoryRoot }).status !== 0) this.skip();
    release = await buildRelease(commit, buildFolder());
  });

  /** Defines a test that starts with two sets on a disk that is not yet full. */
  function itWithSets(title: string, body: (location: string, fill: () => () => void, older: string) => Promise<void>) {
    it(title, async function () {
      await withFillableDisk(this, 'ext4 without a free block', temp(), async ({ folder, fill }) => {
        const location = join(folder, 'backups');
        const write = (age: number) => writeSet(location, Date.now() - age * dayMs, { A: { first: 1, last: 5 } });
        const older = await write(2);
        await write(1);
        await folderLocation.createCatalogFolder(join(location, 'test'));
        await body(location, fill, older);
      });
    });
  }

  itWithSets('waits for the lock of a prune', async (location, fill) => {
    const free = fill();
    const remove = async (set: string) => {
      free();
      const cancel = new AbortController();
      const request = { folders: [location], rule: { keepLast: 1 } };
      const pruning = finishRun(
        (ctx) => release.engine.pruneSets!(request, ctx),
        cancel.signal,
        (event) => {
          if (event.kind === 'message' && event.text.startsWith('Waiting')) cancel.abort();
        },
      );
      await assert.rejects(pruning, { code: 'cancelled' });
      await deleteSet(set);
      return 'deleted' as const;
    };
    const removed = (await runPrune(location, { keepLast: 1 }, { remove })).at(-1);
    assert.deepEqual([removed?.outcome, removed?.error], ['deleted', undefined]);
  });

  itWithSets('respects a reader once there is room for its lock', async (location, fill, older) => {
    const free = fill();
    await withReadLock(older, async () => {
      free();
      const assessDeletion = async () => await release.engine.assessSetDeletion?.([older], [location]);
      await eventually(() => assert.rejects(assessDeletion(), /is being read/));
    });
  });

  itWithSets('reads an overwritten job record, and ignores markers and gaps', async (location, fill) => {
    const folder = join(location, 'test');
    const record = (exitCode: number, summary: string) => {
      const outcomes = { complete: 0, incomplete: 0, failed: 0 };
      const lastRun = { ended: Date.now(), durationMs: 1, exitCode, summary, bytes: 0, outcomes };
      return recordJobRun(folder, 'test', { scope: { data: true, consumers: true }, lastRun }, assert.ifError);
    };
    const checkStatus = async () => await release.engine.checkStatus?.({ location, context: 'test' });
    await record(0, 'Backed up.');
    await markFailedRun(folder, 'schedule', 1);
    await new GapLog().record(folder, { context: 'test', started: 1, stream: 'A', kind: 'skippedBlock', problem: '' });
    assert.equal((await checkStatus())?.status, 'ok');
    fill();
    await record(1, 'No room.');
    assert.match((await checkStatus())?.details.join() ?? '', /did not succeed.*No room/);
  });
});
