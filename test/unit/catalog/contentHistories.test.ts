import assert from 'node:assert/strict';
import { ContentHistory } from '../../support/history/contentHistory';
import { MemoryDriver } from '../../support/history/memoryDriver';
import type { HistoryEvents } from '../../support/history/trueHistory';
import { SeededRandom } from '../../support/mutation/seededRandom';

const seedCount = Number(process.env['JETSTREAM_TEST_TRUE_HISTORIES'] ?? 1000);

describe('the catalog in histories of keys, limits and consumers', () => defineTests(1, 25));
describe('the catalog in more histories of keys, limits and consumers @full', () => defineTests(26, seedCount));

function defineTests(firstSeed: number, lastSeed: number): void {
  async function playSeeds(play: (history: ContentHistory) => Promise<void>, cancelsBackups: boolean): Promise<void> {
    const events: HistoryEvents = new Map();
    for (let seed = firstSeed; seed <= lastSeed; seed += 1) {
      const driver = new MemoryDriver(true);
      const random = new SeededRandom(seed);
      if (cancelsBackups && seed % 3 === 0) driver.skipsComparison = () => random.oneIn(4);
      await play(new ContentHistory(driver, random, events)).catch((error: Error) =>
        assert.fail(`Seed ${seed}: ${error.message}`),
      );
    }
    assert.deepEqual([...events.keys()].sort(), ['compact', 'deleteKeys', 'limit', 'putKeys', 'recreateConsumer']);
  }

  it('keeps and names the last backup before a stream was emptied', async function () {
    this.timeout(0);
    await playSeeds((history) => history.checkSafe(), true);
  });

  it('reports nothing and keeps no further set in normal use', async function () {
    this.timeout(0);
    await playSeeds((history) => history.checkQuiet(8), false);
  });
}
