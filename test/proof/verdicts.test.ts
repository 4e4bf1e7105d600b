import type { ConnectionSettings } from '../../src/engine/model';
import { plainSettings } from '../support/engine/engineRun';
import { startCluster } from '../support/servers/cluster';
import { startHubAndLeaf } from '../support/servers/hubAndLeaf';
import { startNatsServer } from '../support/servers/natsServer';
import { natsServersBetween, natsServerVersions } from '../support/servers/tools';
import { itChecksPredictions } from '../support/verdicts/itChecksPredictions';

const [, archiveV1 = '', archiveV2 = ''] = natsServerVersions;

interface Running {
  settings: ConnectionSettings;
  stop(): Promise<void>;
}

/** Defines the prediction tests, which CI runs on the pinned versions, for another server setup. */
function describeSetup(setupName: string, start: () => Promise<Running>): void {
  describe(`plan predictions on ${setupName}`, () => {
    let running: Running | undefined;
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

async function toRunning<T extends { url: string; stop(): Promise<void> }>(starting: Promise<T>): Promise<Running> {
  const server = await starting;
  return { settings: plainSettings(server.url), stop: () => server.stop() };
}

for (const version of natsServersBetween)
  describeSetup(`nats-server ${version}`, () => toRunning(startNatsServer({ version })));
describeSetup(`a hub ${archiveV1} behind a leaf node ${archiveV2}`, () => startHubAndLeaf(archiveV1, archiveV2));
describeSetup(`a hub ${archiveV2} behind a leaf node ${archiveV1}`, () => startHubAndLeaf(archiveV2, archiveV1));
for (const version of [archiveV1, archiveV2])
  describeSetup(`a cluster of nats-server ${version}`, () => toRunning(startCluster({ version })));
