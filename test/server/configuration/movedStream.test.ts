import assert from 'node:assert/strict';
import type { StreamInfo } from 'nats';
import type { RestoreConfigurationResult } from '../../../src/engine';
import { serverRules } from '../../../src/engine/nats/api/serverRules';
import { InterestCluster } from '../../support/application/interestCluster';
import { useConfigurationTool } from '../../support/cli/useConfigurationTool';
import { eventually } from '../../support/eventually';
import { natsServerVersions } from '../../support/servers/tools';

const streamCount = 8;
/** Number of tries to provoke the server's loss. It is a race between a new replica and its consumers, which a move can escape. */
const maxMoves = 3;
/** Each server has its name as a tag, so this leaves n3, n4 and n5. */
const placement = { tags: ['!n1', '!n2'] };

for (const version of natsServerVersions.slice(-2)) {
  describe(`interest streams that move under publishers on nats-server ${version} @versions`, () => {
    const tool = useConfigurationTool();
    let cluster: InterestCluster;
    async function start(): Promise<void> {
      cluster = await InterestCluster.start(version, 5);
      tool.select(cluster.url);
      await cluster.createStreams(streamCount);
      await cluster.startPublishers();
      await tool.run(0, 'export', 'nats');
    }
    beforeEach(start);
    afterEach(() => cluster.stop());

    const confirmAll = () => cluster.streams.flatMap((name) => ['--confirm', name]);

    function edit(fields: object): void {
      for (const file of cluster.streams.map((name) => `stream_${name}.json`))
        tool.write({ [file]: { ...(JSON.parse(tool.read(file)) as object), ...fields } });
    }

    async function countLostAfterMove(): Promise<Record<string, number>> {
      await cluster.awaitReplicas(3);
      for (const name of cluster.streams) {
        const { config, cluster: group } = await cluster.request<StreamInfo>(`STREAM.INFO.${name}`);
        const servers = [group?.leader, ...(group?.replicas ?? []).map((each) => each.name)];
        assert.deepEqual([config.retention, servers.sort()], ['interest', ['n3', 'n4', 'n5']]);
      }
      await cluster.moveLeadersTo('n5');
      return await cluster.countLostMessages();
    }

    if (!serverRules(version).newReplicasDropInterestMessages) {
      it('keep their messages, and need no confirmation', async () => {
        edit({ placement });
        assert.doesNotMatch(await tool.apply(0), /lose/);
        assert.deepEqual(await countLostAfterMove(), {});
      });
      return;
    }

    it('lose messages in a confirmed move, as the plan warns', async () => {
      for (let attempt = 1; attempt <= maxMoves; attempt += 1) {
        if (attempt > 1) await cluster.stop().then(start);
        edit({ placement });
        await tool.apply(2);
        await tool.apply(0, ...confirmAll());
        if (Object.keys(await countLostAfterMove()).length > 0) return;
      }
      assert.fail('no move has lost a message');
    });

    it('keep their messages through the three applies of the manual', async () => {
      edit({ retention: 'limits' });
      await tool.apply(0);
      // The finished messages stay in the streams until the last apply.
      cluster.startWorkers();
      await eventually(async () => {
        const { delivered } = await cluster.request<{ delivered: { stream_seq: number } }>('CONSUMER.INFO.Q01.all');
        assert.ok(delivered.stream_seq > 0);
      });
      await cluster.stopClients();
      await cluster.startPublishers();

      edit({ placement });
      assert.doesNotMatch(await tool.apply(0), /lose/);

      // The earliest moment at which the server accepts the last apply is the most dangerous one.
      edit({ retention: 'interest' });
      assert.match(await tool.apply(2), /the messages that no consumer still needs are deleted/);
      for (let isMoving = true; isMoving;) {
        const { out } = await tool.start('apply', 'nats', '--update-streams', '--yes', '--json', ...confirmAll()).ended;
        const { failed } = (JSON.parse(out) as { result: RestoreConfigurationResult }).result;
        // A group can lack a leader during its move, and the server then omits it from its listing.
        for (const { error } of failed) assert.match(error.message, /move already in progress|no server replied/);
        isMoving = failed.length > 0;
      }
      assert.deepEqual(await countLostAfterMove(), {});
    });
  });
}
