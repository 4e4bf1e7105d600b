import assert from 'node:assert/strict';
import { MemoryDriver } from '../../support/history/memoryDriver';

describe('the restore points before partial losses', () => {
  let driver: MemoryDriver;
  beforeEach(() => (driver = new MemoryDriver(true)));
  const publish = (count: number) => driver.change({ kind: 'publish', stream: 'A', count });

  async function runNight(): Promise<string> {
    await driver.startDay();
    const set = await driver.backUp({ expectResets: [], incremental: false });
    await driver.prune('main', { keepLast: 1 });
    return set!;
  }

  async function createLog(count: number, stream = 'A'): Promise<void> {
    await driver.change({ kind: 'create', stream, streamKind: 'log' });
    await driver.change({ kind: 'publish', stream, count });
  }

  async function loseBacklog(count: number): Promise<string> {
    await publish(count);
    const set = await runNight();
    await driver.changeContent({ kind: 'recreateConsumer', stream: 'A' });
    await runNight();
    return set;
  }

  it('are the two latest if a stream halves repeatedly, and the fullest for 30 days', async () => {
    await driver.change({ kind: 'create', stream: 'A', streamKind: 'interest' });
    const sets: string[] = [];
    for (const count of [50, 500, 100, 30]) sets.push(await loseBacklog(count));
    const listHeldAfter = async (nights: number) => {
      for (let night = 0; night < nights; night += 1) await runNight();
      return (await driver.listSets('main')).slice(0, -1);
    };
    assert.deepEqual(await listHeldAfter(25), sets.slice(1));
    assert.deepEqual(await listHeldAfter(1), sets.slice(2));
    assert.deepEqual(await listHeldAfter(4), sets.slice(2));
  });

  it('are all kept if no limit explains the losses', async () => {
    await createLog(100);
    const sets = [await runNight()];
    for (const last of [20, 40, 60, 90]) {
      await driver.change({ kind: 'cut', stream: 'A', first: 1, last });
      sets.push(await runNight());
    }
    assert.deepEqual(await driver.listSets('main'), sets);
  });

  it('are released by the first backup after their restore', async () => {
    await driver.change({ kind: 'create', stream: 'A', streamKind: 'interest' });
    const full = await loseBacklog(100);
    await driver.restoreStream(full, 'A', 'production');
    await driver.prune('main', { keepLast: 1 });
    assert.ok((await driver.listSets('main')).includes(full));
    assert.deepEqual([await runNight()], await driver.listSets('main'));
  });

  it('include the last one between a reset and the return of the earlier stream', async () => {
    await createLog(1000);
    await runNight();
    let interim = '';
    await driver.whileUnmounted(async () => {
      await createLog(3);
      interim = await runNight();
    });
    await publish(200);
    await runNight();
    assert.deepEqual([interim, await runNight()], await driver.listSets('main'));
    const { exitCode, output } = await driver.readStatus('main');
    assert.equal(exitCode, 0);
    assert.match(output, new RegExp(`up to 3 messages .*${interim}`));
  });
});
