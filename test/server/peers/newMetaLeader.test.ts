import assert from 'node:assert/strict';
import { removeServer } from '../../../src/engine/jobs/recovery/peers/removeServer';
import { shortHash } from '../../../src/engine/nats/api/streamIdentity';
import { InterestCluster } from '../../support/application/interestCluster';
import { useCleanUp } from '../../support/disk/cleanUp';
import { createContext } from '../../support/engine/engineRun';
import { useTool } from '../../support/engine/useTool';
import { eventually } from '../../support/eventually';
import { findStep, LostServerSite } from '../../support/incidents/lostServerSite';
import { natsServerVersions } from '../../support/servers/tools';
import { writeContextFiles } from '../../support/vscode/contextFiles';

for (const version of natsServerVersions.slice(-2)) {
  describe(`a lost server that the meta leader knows only by its ID, on nats-server ${version} @full @versions`, () => {
    const cleanUp = useCleanUp();
    const tool = useTool();
    let site: LostServerSite;

    beforeEach(async () => {
      const cluster = cleanUp(await InterestCluster.start(version), (each) => each.stop());
      writeContextFiles(tool.folder(), cluster.contexts);
      site = new LostServerSite(cluster, tool);
      await cluster.accounts.createStream('LOG', ['n1', 'n2', 'n3']);
      await site.createConsumerOn('n3', 'LOG', 'single');
      await cluster.moveLeadersTo('n1', ['LOG']);
      await cluster.moveMetaLeaderTo('n1');
      await cluster.server('n3').stop();
      await site.addServer();
      await cluster.moveMetaLeaderTo('n4');
    });

    const listServers = async () => (await site.cluster.accounts.assess()).servers.map(({ name }) => name);

    it('is removed under its name or its ID, with the same warnings', async () => {
      const { accounts } = site.cluster;
      const plan = await accounts.planRemoval(shortHash('n3'));
      assert.deepEqual([plan.moved, plan.lostConsumers?.map(({ name }) => name)], [['LOG'], ['single']]);
      assert.deepEqual({ ...(await accounts.planRemoval('n3')), serverIds: plan.serverIds }, plan);

      const { settings, systemSettings } = accounts;
      const { streams } = await removeServer({ settings, systemSettings, plan }, createContext());
      assert.deepEqual(streams, [{ name: 'LOG', outcome: 'current', replicas: 3, current: 3 }]);
      await eventually(async () => assert.deepEqual(await listServers(), ['n1', 'n2', 'n4']));
    });

    it('is removed under its ID if a server that knows its name has become the leader since the plan', async () => {
      const { accounts } = site.cluster;
      const plan = { ...(await accounts.planRemoval('n3')), peer: shortHash('n3') };
      await site.cluster.moveMetaLeaderTo('n1');
      await removeServer(
        { settings: accounts.settings, systemSettings: accounts.systemSettings, plan },
        createContext(),
      );
      await eventually(async () => assert.deepEqual(await listServers(), ['n1', 'n2', 'n4']));
    });

    it('is listed once, and removed by the printed command', async () => {
      assert.deepEqual(await listServers(), ['n1', 'n2', 'n3', 'n4']);
      for (const line of findStep(await site.readSteps(), /Remove n3 from the cluster/).commands)
        await site.paste(line);
      await eventually(async () => assert.deepEqual(await listServers(), ['n1', 'n2', 'n4']));
    });
  });
}
