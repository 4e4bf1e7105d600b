import assert from 'node:assert/strict';
import { runModels } from '../../model/modelRuns';
import { natsServerVersions, newestV1Version } from '../../support/servers/tools';

/**
 * Fixed random seeds for this suite. `npm run model` uses new seeds on each run. It also covers more servers, as well
 * as streams that are in use during the backup.
 */
const seeds = [300, 301];

describe('random streams that are backed up and restored @full', () => {
  for (const version of natsServerVersions) {
    for (const seed of seeds) {
      it(`match the originals on nats-server ${version}, seed ${seed}`, async () => {
        const lines: string[] = [];
        const options = { firstSeed: seed, runs: 1, servers: [version], targets: [version], quiet: true };
        const faults = await runModels(options, (line) => lines.push(line));
        assert.equal(faults, 0, lines.join('\n'));
      });

      it(`match every restore point of a chain on nats-server ${version}, seed ${seed}`, async () => {
        const lines: string[] = [];
        const options = { firstSeed: seed, runs: 1, servers: [version], targets: [version], quiet: true, chains: true };
        assert.equal(await runModels(options, (line) => lines.push(line)), 0, lines.join('\n'));
      });
    }
  }

  it('match the originals on an older server, also if a stream is drained', async () => {
    const lines: string[] = [];
    const options = { firstSeed: 1016, runs: 1, servers: [newestV1Version], targets: ['2.9.10'], quiet: true };
    assert.equal(await runModels(options, (line) => lines.push(line)), 0, lines.join('\n'));
  });
});
