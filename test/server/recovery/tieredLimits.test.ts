import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { credsAuthenticator, type StreamInfo } from 'nats';
import { useCleanUp } from '../../support/disk/cleanUp';
import { useTool } from '../../support/engine/useTool';
import { eventually } from '../../support/eventually';
import type { Assessed } from '../../support/incidents/lostServerSite';
import { startCluster } from '../../support/servers/cluster';
import { createOperatorSetup, type TieredLimits } from '../../support/servers/operator';
import { connectTestClient } from '../../support/servers/testClient';
import { natsServerVersions } from '../../support/servers/tools';
import { requestApi } from '../../support/streams/consumerClients';
import { writeContextFiles } from '../../support/vscode/contextFiles';

const limit = 2 * 1024 * 1024;
const messageBytes = 10_000;
const prod = ['--context', 'prod'];

function buildTiers(limits: Record<string, number>): TieredLimits {
  const tier = (bytes: number) => ({ disk_storage: bytes, mem_storage: -1, streams: -1, consumer: -1 });
  return Object.fromEntries(Object.entries(limits).map(([name, bytes]) => [name, tier(bytes)]));
}

for (const version of natsServerVersions.slice(-2)) {
  describe(`the advice for an account with tiers after a crash of nats-server ${version} @versions`, () => {
    const cleanUp = useCleanUp();
    const { run, runWithJson, folder } = useTool();

    /** Fills SINGLE and LOG to the given shares of their tiers, backs them up, kills n3, and adds a spare server. */
    async function loseServer(shares: Record<'SINGLE' | 'LOG', number>) {
      const operator = createOperatorSetup(buildTiers({ R1: limit, R3: limit }));
      const { creds } = operator.createUser('app');
      const config = (server: string) => `server_tags: [${server}]\n${operator.config}`;
      const cluster = cleanUp(await startCluster({ version, config, creds }), (each) => each.stop());
      const options = { servers: cluster.url, authenticator: credsAuthenticator(Buffer.from(creds)) };
      const client = cleanUp(await connectTestClient(options), (each) => each.close());
      writeFileSync(folder('app.creds'), creds);
      writeContextFiles(folder(), { prod: { url: cluster.url, creds: folder('app.creds') } });
      const request = <Reply>(subject: string, body?: object) =>
        eventually(() => requestApi<Reply>(client, subject, body));
      const publish = (stream: string) => client.jetstream().publish(stream, new Uint8Array(messageBytes));
      await request('STREAM.CREATE.SINGLE', { name: 'SINGLE', placement: { tags: ['n3'] } });
      await request('STREAM.UPDATE.SINGLE', { name: 'SINGLE' });
      await request('STREAM.CREATE.LOG', { name: 'LOG', num_replicas: 3 });
      for (const [stream, share] of Object.entries(shares))
        for (let bytes = 0; bytes < share * limit; bytes += messageBytes) await eventually(() => publish(stream));
      await run(0, 'backup', ...prod);
      await cluster.servers[2]?.stop();
      // Only the meta leader reports the usage by tier. It must be elected before n4 joins, which lacks the usage of n3.
      await request('STREAM.NAMES');
      await cluster.addServer('n4');
      await request('STREAM.CREATE.SPARE', { name: 'SPARE', placement: { tags: ['n4'] } });

      const setLimits = async (limits: Record<string, number>) => {
        for (const server of cluster.servers.filter((_, index) => index !== 2)) {
          const file = join(dirname(server.storeDirectory), 'server.conf');
          const raised = operator.withTiers(buildTiers(limits));
          writeFileSync(file, readFileSync(file, 'utf8').replace(operator.config, raised));
          server.signal('SIGHUP');
        }
        await eventually(async () => {
          const { tiers } = await request<{ tiers: Record<string, { limits: { max_storage: number } }> }>('INFO');
          for (const [tier, bytes] of Object.entries(limits)) assert.equal(tiers[tier]?.limits.max_storage, bytes);
        });
      };
      const assess = async () => (await runWithJson<Assessed>(8, 'assess', ...prod)).result;
      const report = await eventually(async () => {
        const result = await assess();
        assert.ok(result.servers.some(({ name, online }) => name === 'n3' && !online));
        return result;
      });
      const source = report.streams.find(({ name }) => name === 'SINGLE')?.lastVerifiedBackup?.directory ?? '';
      const approval = ['--assume-lost', 'SINGLE', '--confirm', 'SINGLE', '--yes'];
      const restore = (code: number) =>
        run(code, 'restore', source, ...prod, '--stream', 'SINGLE', '--existing', 'replace', ...approval);
      const movePeer = async () => {
        await request('STREAM.PEER.REMOVE.LOG', { peer: 'n3' });
        await eventually(async () => {
          const { leader, replicas = [] } = (await request<StreamInfo>('STREAM.INFO.LOG')).cluster ?? {};
          assert.deepEqual([leader, ...replicas.map((each) => each.current && each.name)].sort(), ['n1', 'n2', 'n4']);
        });
      };
      return { report, assess, publish, restore, movePeer, setLimits };
    }

    it('names a limit for each tier, with which the restore and the publishers succeed', async () => {
      const { report, assess, publish, restore, movePeer, setLimits } = await loseServer({ SINGLE: 0.6, LOG: 0.8 });
      const { limitsInReach = [] } = report;
      assert.deepEqual(
        limitsInReach.map((each) => [each.tier, each.limit]),
        [
          ['R1', limit],
          ['R3', limit],
        ],
      );
      const { out, log } = await restore(1);
      assert.match(out + log, /in tier R1.*raise the limit first/);
      await movePeer();
      await eventually(() => assert.rejects(publish('LOG'), /resource limits exceeded/));
      assert.ok((await assess()).limitsInReach?.some(({ tier }) => tier === 'R3'));

      await setLimits(Object.fromEntries(limitsInReach.map(({ tier = '', advisedLimit }) => [tier, advisedLimit])));
      await restore(0);
      for (const stream of ['SINGLE', 'LOG']) await eventually(() => publish(stream));
      await run(0, 'backup', ...prod);
      await eventually(() => run(0, 'assess', ...prod));
    });

    it('names no limit if each tier has room for the new copies', async () => {
      const { report, publish, restore, movePeer } = await loseServer({ SINGLE: 0.3, LOG: 0.6 });
      assert.equal(report.limitsInReach, undefined);
      await restore(0);
      await movePeer();
      for (const stream of ['SINGLE', 'LOG']) await eventually(() => publish(stream));
    });
  });
}
