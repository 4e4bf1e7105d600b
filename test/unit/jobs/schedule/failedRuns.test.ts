import assert from 'node:assert/strict';
import { readdirSync, writeFileSync } from 'node:fs';
import { maxFailedRuns, readLastFailedRun, recordFailedRun } from '../../../../src/engine/catalog/jobs/failedRuns';
import { useTempDir } from '../../../support/disk/tempDir';

describe('records of failed scheduled backups', () => {
  const temp = useTempDir();
  const location = () => ({ directory: temp(), context: 'local' });
  const record = (ended: number) => recordFailedRun(location(), { ended, problem: `failure ${ended}` });

  it('are limited to the newest maxFailedRuns records', async () => {
    for (let ended = 1; ended <= maxFailedRuns + 3; ended++) await record(ended);
    assert.equal(readdirSync(temp('local', '.catalog', 'failed-runs')).length, maxFailedRuns);
    assert.equal((await readLastFailedRun(location(), 0))?.ended, maxFailedRuns + 3);
  });

  it('are ignored if they are older than the last backup, damaged or dated in the future', async () => {
    await record(1000);
    await record(Date.now() + 3_600_000);
    writeFileSync(temp('local', '.catalog', 'failed-runs', '2020-01-01T00-00-00.000Z.json'), '{');
    assert.deepEqual(await readLastFailedRun(location(), 999), { ended: 1000, problem: 'failure 1000' });
    assert.equal(await readLastFailedRun(location(), 1001), undefined);
  });

  it('are not stored, and cause no error, if the backup location is not writable', async () => {
    writeFileSync(temp('local'), '');
    await record(1000);
    assert.equal(await readLastFailedRun(location(), 0), undefined);
  });
});
