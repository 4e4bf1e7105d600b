import { ContentHistory } from '../../support/history/contentHistory';
import { ToolDriver } from '../../support/history/toolDriver';
import { useToolSite, type ToolSite } from '../../support/history/toolSite';
import { TrueHistory } from '../../support/history/trueHistory';
import { SeededRandom } from '../../support/mutation/seededRandom';
import { natsServerVersions } from '../../support/servers/tools';

const seedsFromEnvironment = process.env['JETSTREAM_TEST_TOOL_HISTORY_SEEDS']?.split(',').map(Number);
const safeSeeds = seedsFromEnvironment ?? [1, 2, 3, 4];
const quietSeeds = seedsFromEnvironment ?? [1, 2, 3];

for (const [index, version] of natsServerVersions.entries()) {
  const isOwnSeed = (seed: number) => seed % natsServerVersions.length === index;

  describe(`the command-line tool on nats-server ${version}, compared with what really happened`, () => {
    let site: ToolSite;
    useToolSite((started) => (site = started), version);
    const startHistory = async (seed: number) => {
      const driver = new ToolDriver(site, await site.startScratchServer());
      return new TrueHistory(driver, new SeededRandom(seed), new Map(), ToolDriver.keepDeletedDays);
    };

    const startContentHistory = async () =>
      new ContentHistory(new ToolDriver(site, await site.startScratchServer()), new SeededRandom(index + 1));

    it('keeps and names the last backup before a stream was emptied', async function () {
      this.timeout(0);
      await (await startContentHistory()).checkSafe();
    });

    it('reports nothing while keys, limits and consumers are in normal use', async function () {
      this.timeout(0);
      await (await startContentHistory()).checkQuiet(4);
    });

    for (const seed of safeSeeds.filter(isOwnSeed))
      it(`restores the last state from before each loss, or fails and prints a way to it (seed ${seed})`, async function () {
        this.timeout(0);
        await (await startHistory(seed)).checkSafe(6);
      });

    for (const seed of quietSeeds.filter(isOwnSeed))
      it(`reports no problem and keeps a bounded number of sets if nothing is lost (seed ${seed})`, async function () {
        this.timeout(0);
        await (await startHistory(seed)).checkQuiet(6);
      });
  });
}
