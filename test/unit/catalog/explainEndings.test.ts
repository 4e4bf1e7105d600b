import assert from 'node:assert/strict';
import { MemoryDriver } from '../../support/history/memoryDriver';

describe('a deletion or an expected reset', () => {
  let driver: MemoryDriver;
  const create = async (stream: string) => {
    await driver.change({ kind: 'create', stream, streamKind: 'log' });
    await driver.change({ kind: 'publish', stream, count: 10 });
  };
  const backUp = () => driver.backUp({ expectResets: ['OUTBOX'], incremental: false });
  const backUpWithoutComparison = async () => {
    driver.skipsComparison = () => true;
    await backUp();
    driver.skipsComparison = () => false;
  };
  const readStatus = async () => (await driver.readStatus('main')).exitCode;
  const listRestored = async () => [...(await driver.planDefaultRestore('main')).sources.keys()].sort();

  beforeEach(async () => {
    driver = new MemoryDriver(true);
    for (const stream of ['IMPORT', 'ORDERS', 'OUTBOX']) await create(stream);
    await backUp();
  });

  it('is no loss if a backup that was not compared saw it first', async () => {
    await driver.change({ kind: 'empty', stream: 'OUTBOX' });
    await backUpWithoutComparison();
    assert.equal(await readStatus(), 0);
    await driver.change({ kind: 'delete', stream: 'IMPORT' });
    await backUpWithoutComparison();
    const latest = await backUp();
    assert.equal(await readStatus(), 0);
    assert.deepEqual(await listRestored(), ['ORDERS', 'OUTBOX']);
    assert.equal((await driver.planDefaultRestore('main')).sources.get('OUTBOX'), latest);
  });

  it('is no loss if a confirmed change saw it first', async () => {
    await driver.change({ kind: 'empty', stream: 'OUTBOX' });
    await driver.change({ kind: 'publish', stream: 'OUTBOX', count: 1 });
    await driver.purgeWithConfirmation('OUTBOX');
    assert.equal(await readStatus(), 0);
    await backUp();
    assert.equal(await readStatus(), 0);
  });

  it('is a loss if the backup that was not compared saw a wipe', async () => {
    const [beforeWipe] = await driver.listSets('main');
    await driver.change({ kind: 'wipe' });
    await driver.change({ kind: 'create', stream: 'OUTBOX', streamKind: 'log' });
    for (const run of [backUpWithoutComparison, backUp]) {
      await run();
      const { sources } = await driver.planDefaultRestore('main');
      assert.deepEqual([...sources.values()], [beforeWipe, beforeWipe, beforeWipe]);
    }
  });

  it('is not proven by a stream that the backup failed to read', async () => {
    await driver.change({ kind: 'wipe' });
    await create('ORDERS');
    await create('NEW');
    driver.failingStreams.add('ORDERS');
    await backUp();
    assert.ok((await listRestored()).includes('IMPORT'));
  });
});
