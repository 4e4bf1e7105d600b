import assert from 'node:assert/strict';
import { renameSync } from 'node:fs';
import { basename, join } from 'node:path';
import { checkStatus } from '../../../../src/engine';
import { recordFailedRun } from '../../../../src/engine/catalog/jobs/failedRuns';
import type { StatusRequest } from '../../../../src/engine/jobs/unattended/status/readStatus';
import { useTempDir } from '../../../support/disk/tempDir';
import { withFault } from '../../../support/faults/withFault';
import { dayMs, writeSet } from '../../catalog/catalogSets';

describe('checkStatus', () => {
  const temp = useTempDir();
  const stream = { first: 1, last: 5 };
  const daysAgo = (days: number) => Date.now() - days * dayMs;
  const check = (request: Partial<StatusRequest> = {}) =>
    checkStatus({ location: temp(), context: 'test', maxAgeMs: dayMs, ...request });

  it('is overdue for an empty or absent location, even without a maximum age', async () => {
    for (const location of [temp(), temp('absent')])
      assert.equal((await check({ location, maxAgeMs: undefined })).status, 'overdue');
  });

  it('does not count safety backups, unverified backups or backups from the future', async () => {
    await writeSet(temp(), daysAgo(3), { A: stream });
    await writeSet(temp(), daysAgo(0.3), { A: stream }, { verified: false });
    await writeSet(temp(), daysAgo(0.2), { A: stream }, { safety: 'purge' });
    await writeSet(temp(), daysAgo(-1), { A: stream });
    const { status, details } = await check();
    assert.equal(status, 'overdue');
    assert.match(details.join('\n'), /A: Its latest good backup is 3 d old.*\n.*in the future/);
    assert.equal((await check({ maxAgeMs: 4 * dayMs })).status, 'ok');
  });

  it('is overdue for a stream whose only backup is dated in the future', async () => {
    await writeSet(temp(), daysAgo(0.1), { A: stream });
    await writeSet(temp(), daysAgo(-1), { B: stream });
    const { status, details } = await check();
    assert.deepEqual([status, details[0]], ['overdue', 'B: It has no good backup.']);
  });

  it('counts a configuration backup only for a stream whose messages were never backed up', async () => {
    await writeSet(temp(), daysAgo(0.1), { A: stream }, { data: false });
    assert.match((await check()).summary, /good \(1 stream, 1 with configuration only/);
    await writeSet(temp(), daysAgo(3), { A: stream });
    assert.equal((await check()).status, 'overdue');
  });

  it('does not report a missing stream as overdue', async () => {
    await writeSet(temp(), daysAgo(3), { A: stream, B: stream });
    await writeSet(temp(), daysAgo(0.1), { A: stream });
    assert.equal((await check()).status, 'ok');
  });

  it('is overdue for a requested stream that has no backup', async () => {
    await writeSet(temp(), daysAgo(0.1), { A: stream });
    assert.equal((await check({ streams: ['A', 'TYPO'] })).status, 'overdue');
    assert.equal((await check({ streams: ['X*'] })).status, 'overdue');
  });

  it('does not report damage if a backup and a prune replace the latest set during the check', async () => {
    for (let nth = 1; ; nth++) {
      const location = temp(`location-${nth}`);
      const old = await writeSet(location, daysAgo(0.2), { A: stream });
      const newer = await writeSet(temp(`staging-${nth}`), daysAgo(0.1), { A: stream });
      const effect = () => {
        renameSync(newer, join(location, 'test', basename(newer)));
        renameSync(old, newer);
        return Promise.resolve();
      };
      const fault = { calls: ['open', 'stat', 'lstat'], place: old, nth, effect };
      const { value, hit } = await withFault(fault, () => check({ location }));
      assert.equal(value.status, 'ok', `${hit}: ${value.details.join()}`);
      if (hit === undefined) return assert.ok(nth > 2);
    }
  });

  it('is incomplete while the newest backup of a stream is partial', async () => {
    await writeSet(temp(), daysAgo(0.3), { A: stream });
    await writeSet(temp(), daysAgo(0.2), { A: { ...stream, isPartial: true } });
    assert.equal((await check()).status, 'incomplete');
    await writeSet(temp(), daysAgo(0.1), { A: stream });
    assert.equal((await check()).status, 'ok');
  });

  it('is incomplete after a failed scheduled backup, until the next account backup', async () => {
    await writeSet(temp(), daysAgo(0.3), { A: stream });
    await recordFailedRun({ directory: temp(), context: 'test' }, { ended: daysAgo(0.2), problem: 'No server.' });
    assert.match((await check()).details.join(), /scheduled backup did not succeed.*No server/);
    await writeSet(temp(), daysAgo(0.1), { A: stream });
    assert.equal((await check()).status, 'ok');
  });
});
