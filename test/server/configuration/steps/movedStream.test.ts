import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { StreamInfo } from 'nats';
import { serverRules } from '../../../../src/engine/nats/api/serverRules';
import { InterestCluster } from '../../../support/application/interestCluster';
import { useConfigurationTool } from '../../../support/cli/useConfigurationTool';
import { eventually } from '../../../support/eventually';
import { natsServerVersions } from '../../../support/servers/tools';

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

    const readStream = (name: string) => cluster.request<StreamInfo>(`STREAM.INFO.${name}`);
    const confirmAll = () => cluster.streams.flatMap((name) => ['--confirm', name]);

    function edit(fields: object): void {
      for (const file of cluster.streams.map((name) => `stream_${name}.json`))
        tool.write({ [file]: { ...(JSON.parse(tool.read(file)) as object), ...fields } });
    }

    async function countLostAfterMove(): Promise<Record<string, number>> {
      await cluster.awaitReplicas(3);
      for (const name of cluster.streams) {
        const { config, cluster: group } = await readStream(name);
        const servers = [group?.leader, ...(group?.replicas ?? []).map((each) => each.name)];
        assert.deepEqual([config.retention, servers.sort()], ['interest', ['n3', 'n4', 'n5']]);
      }
      await cluster.moveLeadersTo('n5');
      return await cluster.countLostMessages();
    }

    it('keep their messages in one apply, which removes the finished ones', async () => {
      cluster.startWorkers('left');
      edit({ placement });
      const publisher = setInterval(() => cluster.client.publish('Q02.unwanted'), 50);
      assert.match(await tool.apply(0).finally(() => clearInterval(publisher)), /Set limits retention/);
      await eventually(async () => {
        const { state } = await cluster.request<StreamInfo>('STREAM.INFO.Q02', { subjects_filter: '>' });
        assert.deepEqual(Object.keys(state.subjects ?? {}), ['Q02.right']);
      });
      assert.deepEqual(await countLostAfterMove(), {});
    });

    it('keep their backlog although the finished messages would exceed their size limit', async () => {
      await cluster.stopClients();
      const { state } = await readStream('Q02');
      cluster.startWorkers('left');
      edit({ placement, max_msgs: state.messages + 50 });
      const publisher = setInterval(() => cluster.client.publish('Q02.left'), 20);
      await tool.apply(0, ...confirmAll()).finally(() => clearInterval(publisher));
      assert.deepEqual(await countLostAfterMove(), {});
    });

    it('are left to a second apply after a kill at each update, and no export or backup has a temporary value', async () => {
      edit({ placement, max_msgs: 100_000 });
      const watcher = cluster.client.subscribe('$JS.EVENT.ADVISORY.STREAM.UPDATED.Q01')[Symbol.asyncIterator]();
      for (const update of ['limits', 'move', 'interest']) {
        const { child, ended } = tool.start('apply', 'nats', '--update-streams', '--yes', ...confirmAll());
        const before = JSON.stringify((await readStream('Q01')).config);
        while (JSON.stringify((await readStream('Q01')).config) === before) await watcher.next();
        child.kill('SIGKILL');
        await ended;
        await cluster.awaitReplicas(3);
        assert.match((await tool.run(5, 'drift', 'nats')).out, /unfinished apply.*Publishers are rejected/, update);
        await tool.run(0, 'export', 'exported');
        await tool.run(0, 'backup', '--stream', 'Q01', '--directory', 'backups');
        const files = readdirSync(tool.folder(), { recursive: true, encoding: 'utf8' });
        for (const file of files.filter((each) => /(stream_Q01|backup)\.json$/.test(each)))
          assert.doesNotMatch(readFileSync(tool.folder(file), 'utf8'), /"limits"|CLOSED|unfinished/, file);
      }
      const [, undo = ''] = /previous configuration is in (\S+)/.exec(await tool.apply(0, ...confirmAll())) ?? [];
      assert.doesNotMatch(readFileSync(join(undo, 'stream_Q01.json'), 'utf8'), /placement/);
      await tool.run(0, 'drift', 'nats');
      assert.deepEqual(await countLostAfterMove(), {});
    });

    it('are refused before the first request while one of their servers is down', async () => {
      const { cluster: group } = await readStream('Q01');
      const down = group?.replicas?.find(({ name }) => name !== 'n1')?.name ?? '';
      await cluster.server(down).end();
      edit({ placement });
      await eventually(async () =>
        assert.match(await tool.plan(3, '--stream', 'Q01'), new RegExp(`these servers are down: ${down}`)),
      );
    });

    if (serverRules(version).newReplicasDropInterestMessages)
      it('lose messages if one update moves them', async () => {
        for (let attempt = 1; attempt <= maxMoves; attempt += 1) {
          if (attempt > 1) await cluster.stop().then(start);
          for (const name of cluster.streams)
            await cluster.request(`STREAM.UPDATE.${name}`, { ...(await readStream(name)).config, placement });
          if (Object.keys(await countLostAfterMove()).length > 0) return;
        }
        assert.fail('no move has lost a message');
      });
  });
}
