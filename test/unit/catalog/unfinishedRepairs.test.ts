import assert from 'node:assert/strict';
import { MemoryDriver } from '../../support/history/memoryDriver';

describe('the loss of a queue whose repair is interrupted', () => {
  let driver: MemoryDriver;
  let original: string;
  const backUp = async (expectResets: string[] = []) => (await driver.backUp({ expectResets, incremental: false }))!;
  const publish = (stream: string, count: number) => driver.change({ kind: 'publish', stream, count });
  const create = () => driver.change({ kind: 'create', stream: 'JOBS', streamKind: 'queue' });
  const readExitCode = async () => (await driver.readStatus('main')).exitCode;
  const passSequences = async () => {
    await publish('JOBS', 20);
    await driver.change({ kind: 'empty', stream: 'JOBS' });
    await publish('JOBS', 15);
  };
  const isKept = async () => {
    await backUp();
    await backUp();
    await driver.prune('main', { keepLast: 1 });
    return (await driver.listSets('main')).includes(original);
  };

  async function loseBacklog(hasServerName: boolean) {
    driver = new MemoryDriver(hasServerName);
    await create();
    await publish('JOBS', 15);
    original = await backUp();
    await driver.change({ kind: 'wipe' });
  }

  for (const hasServerName of [true, false])
    for (const state of ['recreated', 'missing'])
      it(`stays open for a ${state} queue on a server ${hasServerName ? 'with' : 'without'} a name, until a repair closes it`, async () => {
        await loseBacklog(hasServerName);
        if (state === 'recreated') await create();
        await driver.beginRepair();
        if (state === 'missing') await create();
        await passSequences();

        assert.ok(await isKept());
        assert.equal(await readExitCode(), 7);
        const [repair] = await driver.beginRepair();
        assert.deepEqual([repair?.action, repair?.backup?.messages], ['merge', 15]);
        await driver.restoreStream(original, 'JOBS', 'production', true);
        assert.equal(await isKept(), false);
        assert.equal(await readExitCode(), 0);
      });

  for (const target of ['production', 'scratch'] as const)
    it(`is ${target === 'scratch' ? 'not ' : ''}closed by a repair of ${target} between two restarts of a server without a name`, async () => {
      driver = new MemoryDriver(false);
      driver.renewsCreationTime = true;
      await create();
      await publish('JOBS', 15);
      original = await backUp();
      await driver.change({ kind: 'delete', stream: 'JOBS' });
      await driver.beginRepair();
      driver.serverStarts += 1;
      await driver.beginRepair({ target });
      await driver.restoreStream(original, 'JOBS', target);
      if (target === 'scratch') await create().then(passSequences);
      await driver.change({ kind: 'empty', stream: 'JOBS' });
      driver.serverStarts += 1;
      await backUp();

      assert.equal(await readExitCode(), target === 'scratch' ? 7 : 0);
      // Another server without a name could have had the same address.
      assert.ok(await isKept());
    });

  it('is reported by the next backup, and only by that', async () => {
    await loseBacklog(true);
    await create();
    await driver.beginRepair();
    await passSequences();
    await backUp();
    assert.deepEqual(driver.lastRevealed, ['JOBS reset']);
    await backUp();
    assert.deepEqual(driver.lastRevealed, []);
  });

  for (const later of ['repair', 'last backup'])
    it(`stays open if the workers had passed the reused sequences before the ${later}`, async () => {
      driver = new MemoryDriver(true);
      const declare = async () => {
        await create();
        await driver.change({ kind: 'create', stream: 'ORDERS', streamKind: 'log' });
      };
      await declare();
      for (const stream of ['JOBS', 'ORDERS']) await publish(stream, 15);
      original = await backUp();
      await driver.change({ kind: 'wipe' });
      await declare();
      await passSequences();
      if (later === 'last backup') await backUp();
      await driver.beginRepair();
      await driver.restoreStream(original, 'ORDERS', 'production', true);

      assert.ok(await isKept());
      const { exitCode, output } = await driver.readStatus('main');
      assert.equal(exitCode, later === 'repair' ? 7 : 0);
      assert.match(output, /created again without its backlog of 15 messages/);
      await driver.restoreStream(original, 'JOBS', 'production', true);
      await backUp();
      assert.equal(await readExitCode(), 0);
    });

  it('keeps the backup without an alarm if the repair had used another address', async () => {
    await loseBacklog(true);
    await create();
    await driver.beginRepair({ target: 'scratch' });
    await passSequences();

    assert.ok(await isKept());
    const { exitCode, output } = await driver.readStatus('main');
    assert.equal(exitCode, 0);
    assert.match(output, /a repair did not finish/);
  });

  it('leaves no trace once the repair of another server has finished', async () => {
    await loseBacklog(true);
    await driver.beginRepair({ target: 'scratch' });
    await driver.restoreStream(original, 'JOBS', 'scratch');
    await create();
    await passSequences();

    assert.equal(await isKept(), false);
  });

  it('is not recorded if it is only possible', async () => {
    await loseBacklog(true);
    await create();
    await passSequences();
    const [repair] = await driver.beginRepair({ streams: ['JOBS'] });
    assert.equal(repair?.action, 'merge');
    await backUp();

    assert.equal(await readExitCode(), 0);
  });
});
