import assert from 'node:assert/strict';
import { MemoryDriver } from '../../support/history/memoryDriver';
import { TrueHistory, type HistoryEvents } from '../../support/history/trueHistory';
import { SeededRandom } from '../../support/mutation/seededRandom';

const seedCount = Number(process.env['JETSTREAM_TEST_TRUE_HISTORIES'] ?? 1000);

describe('the catalog, compared with what really happened', () => defineTests(1, 20));
describe('the catalog, compared with what really happened in more histories @full', () => defineTests(21, seedCount));

function defineTests(firstSeed: number, lastSeed: number): void {
  async function playSeeds(
    play: (history: TrueHistory) => Promise<void>,
    expectedEvents: string[],
    cancelsBackups = false,
  ): Promise<void> {
    const events: HistoryEvents = new Map();
    for (let seed = firstSeed; seed <= lastSeed; seed += 1) {
      const driver = new MemoryDriver(seed % 2 === 0);
      const cancellations = new SeededRandom(-seed);
      if (cancelsBackups && seed % 3 === 0) driver.skipsComparison = () => cancellations.oneIn(4);
      const history = new TrueHistory(driver, new SeededRandom(seed), events);
      await play(history).catch((error: Error) => assert.fail(`Seed ${seed}: ${error.message}`));
    }
    const rareEvents = expectedEvents.filter((event) => (events.get(event) ?? 0) < (lastSeed - firstSeed + 1) / 20);
    assert.deepEqual(rareEvents, [], 'The histories hardly contain these events.');
  }

  it('restores the last state from before each loss, or fails and prints a way to it', async function () {
    this.timeout(0);
    await playSeeds(
      (history) => history.checkSafe(6),
      [
        'purge',
        'cut',
        'damage',
        'acceptance',
        'rehearsal',
        'restore',
        'recovery',
        'exit 0',
        'exit 2',
        'exit 3',
        'repair: restore',
        'repair: replaceEmpty',
        'repair: merge',
        'repair: none',
      ],
      true,
    );
  });

  it('reports no problem and keeps a bounded number of sets if nothing is lost', async function () {
    this.timeout(0);
    await playSeeds((history) => history.checkQuiet(8), ['acceptance', 'rehearsal']);
  });
}
