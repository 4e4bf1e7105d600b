import assert from 'node:assert/strict';
import { StreamReplay } from '../../../src/engine/catalog/judgement/streamReplay';
import { decodeSample } from '../../../src/engine/catalog/streamSample';
import { MemoryDriver } from '../../support/history/memoryDriver';

describe('an open reset', () => {
  let driver: MemoryDriver;
  beforeEach(() => (driver = new MemoryDriver(true)));
  const backUp = async () => (await driver.backUp({ expectResets: [], incremental: false }))!;
  const publish = (count: number) => driver.change({ kind: 'publish', stream: 'A', count });

  it('stays open after a restore of a backup that also lacks the lost messages', async () => {
    await driver.change({ kind: 'create', stream: 'A', streamKind: 'log' });
    await publish(1000);
    const complete = await backUp();
    await driver.change({ kind: 'cut', stream: 'A', first: 100, last: 900 });
    await publish(1000);
    const afterCut = await backUp();
    await publish(10);
    await backUp();
    await driver.change({ kind: 'delete', stream: 'A' });
    await driver.restoreStream(afterCut, 'A', 'production');
    await backUp();
    await driver.prune('main', { keepLast: 1 });
    assert.ok((await driver.listSets('main')).includes(complete));
  });

  it('does not appear if the last backup is restored after a confirmed change and a wipe', async () => {
    await driver.change({ kind: 'create', stream: 'A', streamKind: 'log' });
    await publish(100);
    const last = await backUp();
    await publish(50);
    await driver.purgeWithConfirmation('A');
    await driver.change({ kind: 'wipe' });
    await driver.restoreStream(last, 'A', 'production');
    assert.equal((await driver.readStatus('main')).exitCode, 0);
    await backUp();
    assert.equal((await driver.readStatus('main')).exitCode, 0);
  });

  it('closes if a drained queue that was lost comes back unchanged', async () => {
    await driver.change({ kind: 'create', stream: 'A', streamKind: 'queue' });
    await publish(10);
    await backUp();
    await driver.change({ kind: 'empty', stream: 'A' });
    await backUp();
    await driver.whileUnmounted(backUp);
    assert.equal((await driver.readStatus('main')).exitCode, 7);
    await backUp();
    assert.equal((await driver.readStatus('main')).exitCode, 0);
  });
});

describe('a stream that is created during a backup', () => {
  it('is no proof for the streams that the backup saved before it', () => {
    const started = Date.UTC(2026, 0, 1);
    const findSurvivalStart = (created: number) => {
      const sample = decodeSample({ created: new Date(created).toISOString() });
      const step = { kind: 'sighting', time: started + 2000, sample, run: { started, deployment: undefined } } as const;
      return new StreamReplay('A', [step], { isGood: () => true, isAccepted: () => false, isJudged: () => false })
        .verdict?.survivedSince;
    };
    assert.deepEqual([started - 1000, started + 1000].map(findSurvivalStart), [started, started + 2000]);
  });
});
