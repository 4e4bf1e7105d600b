import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { hasLockWaiter, acquireLock } from '../../../src/engine/disk/lock';
import { eventually } from '../../support/eventually';
import { useTempDir } from '../../support/disk/tempDir';

const neverAborted = new AbortController().signal;

describe('interprocess lock', () => {
  const temp = useTempDir();

  it('admits one holder at a time under contention', async () => {
    let holders = 0;
    let maxHolders = 0;
    let done = 0;
    const work = async () => {
      const release = await acquireLock(temp('turns', 'one'), neverAborted, () => undefined);
      maxHolders = Math.max(maxHolders, (holders += 1));
      await new Promise((resolve) => setImmediate(resolve));
      holders -= 1;
      done += 1;
      await release();
    };
    await Promise.all(Array.from({ length: 6 }, work));
    assert.deepEqual([maxHolders, done], [1, 6]);
  });

  async function createAbandonedLock() {
    const releaseOwnLock = await acquireLock(temp('own'), neverAborted, () => undefined);
    const owner = JSON.parse(readFileSync(temp('own', 'owner.json'), 'utf8')) as { host: string };
    await releaseOwnLock();
    const { pid } = spawnSync(process.execPath, ['--version']);
    mkdirSync(temp('left'));
    writeFileSync(temp('left', 'owner.json'), JSON.stringify({ ...owner, pid }));
  }

  it('reports no wait for the lock of a process that has exited', async () => {
    await createAbandonedLock();
    const release = await acquireLock(temp('left'), neverAborted, () => assert.fail('A wait was reported.'));
    await release();
  });

  it('reports a wait if another process has begun to remove an abandoned lock', async () => {
    await createAbandonedLock();
    mkdirSync(temp('left.removal'));
    const cancel = new AbortController();
    await assert.rejects(
      acquireLock(temp('left'), cancel.signal, () => cancel.abort()),
      { code: 'cancelled' },
    );
  });

  it('takes over the lock of a process that has exited', async () => {
    await createAbandonedLock();
    const contenders = [1, 2, 3].map(async () => (await acquireLock(temp('left'), neverAborted, () => undefined))());
    await Promise.all(contenders);
  });

  it('reports a waiting caller and grants it the lock before the previous holder can reacquire it', async () => {
    const order: string[] = [];
    const release = await acquireLock(temp('busy'), neverAborted, () => undefined);
    assert.equal(await hasLockWaiter(temp('busy')), false);
    const waiter = acquireLock(temp('busy'), neverAborted, () => undefined).then(async (releaseLock) => {
      order.push('other');
      await releaseLock();
    });
    await eventually(async () => assert.equal(await hasLockWaiter(temp('busy')), true));
    await release();
    const releaseLock = await acquireLock(temp('busy'), neverAborted, () => undefined);
    order.push('again');
    await waiter;
    assert.deepEqual(order, ['other', 'again']);
    assert.equal(await hasLockWaiter(temp('busy')), false);
    await releaseLock();
  });

  it('stops waiting when the signal is aborted', async () => {
    const release = await acquireLock(temp('held'), neverAborted, () => undefined);
    const cancel = new AbortController();
    await assert.rejects(
      acquireLock(temp('held'), cancel.signal, () => cancel.abort()),
      { code: 'cancelled' },
    );
    await release();
  });
});
