import type { ConnectionSettings } from '../../src/engine/model';
import { plainSettings } from '../support/engine/engineRun';
import { startCluster } from '../support/servers/cluster';
import { startHubAndLeaf } from '../support/servers/hubAndLeaf';
import { startNatsServer } from '../support/servers/natsServer';
import { intermediateServerVersions, newestV1Version, newestVersion } from '../support/servers/tools';
import { itChecksPredictions } from '../support/verdicts/itChecksPredictions';

interface RunningSetup {
  settings: ConnectionSettings;
  stop(): Promise<void>;
}

/** Defines the prediction tests, which CI runs on the pinned versions, for another server setup. */
function describeSetup(setupName: string, start: () => Promise<RunningSetup>): void {
  describe(`plan predictions on ${setupName}`, () => {
    let running: RunningSetup | undefined;
    before(async () => {
      running = await start();
    });
    after(async () => {
      await running?.stop();
    });
    itChecksPredictions(() => {
      if (running === undefined) throw new Error(`${setupName} is not running`);
      return running.settings;
    });
  });
}

async function toRunningSetup<T extends { url: string; stop(): Promise<void> }>(
  starting: Promise<T>,
): Promise<RunningSetup> {
  const server = await starting;
  return { settings: plainSettings(server.url), stop: () => server.stop() };
}

for (const version of intermediateServerVersions)
  describeSetup(`nats-server ${version}`, () => toRunningSetup(startNatsServer({ version })));
describeSetup(`a hub ${newestV1Version} behind a leaf node ${newestVersion}`, () =>
  startHubAndLeaf(newestV1Version, newestVersion),
);
describeSetup(`a hub ${newestVersion} behind a leaf node ${newestV1Version}`, () =>
  startHubAndLeaf(newestVersion, newestV1Version),
);
for (const version of [newestV1Version, newestVersion])
  describeSetup(`a cluster of nats-server ${version}`, () => toRunningSetup(startCluster({ version })));
