import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { textOfWarning } from '../../../../src/engine/jobs/run/planNotes';
import { deleteLostStream } from '../../../../src/engine/jobs/safety/deleteLostStream';
import { promoteInPlace } from '../../../../src/engine/jobs/recovery/promote/promoteMirror';
import { connectForRun } from '../../../../src/engine/jobs/server/connectForRun';
import { verifyBackup } from '../../../../src/engine/jobs/sets/verify/verify';
import { JetStreamApi } from '../../../../src/engine/nats/api/jetstreamApi';
import { useTempDir } from '../../../support/disk/tempDir';
import { finishRun, plainSettings } from '../../../support/engine/engineRun';
import { backUpForReplace } from '../../../support/engine/replaceRun';
import { eventually } from '../../../support/eventually';
import { startCluster, type Cluster } from '../../../support/servers/cluster';
import { startNatsServer, type NatsServer } from '../../../support/servers/natsServer';
import { firstBlockOf } from '../../../support/servers/streamFolderOf';
import { natsServerVersions, newestVersion } from '../../../support/servers/tools';
import { markStreamAsRequiringNewerServer } from '../../../support/streams/requireNewerServer';
import { withClient } from '../../../support/streams/sampleStreams';

const neverAborted = new AbortController().signal;

const publish = (url: string, from: number, to: number) =>
  withClient(url, async (nc) => {
    for (let id = from; id <= to; id += 1) {
      await eventually(() => nc.jetstream().publish('orders', `order ${id}`, { msgID: String(id) }));
    }
  });
const waitForStreamInfo = (url: string) =>
  eventually(() =>
    withClient(url, async (nc) => {
      const info = await (await nc.jetstreamManager({ timeout: 2000 })).streams.info('ORDERS');
      assert.ok(info.cluster?.leader);
      return info;
    }),
  );

describe('replacing a stream that is listed as missing', () => {
  const temp = useTempDir();
  let started: (Cluster | NatsServer)[] = [];
  afterEach(async () => {
    for (const each of started.reverse()) await each.stop();
    started = [];
  });
  const registerForCleanUp = <T extends Cluster | NatsServer>(each: T): T => (started.push(each), each);

  /** Starts a cluster whose stream ORDERS has 100 messages and a backup of the first 10. */
  async function startClusterWithBackup(version: string, replicas: number, size = 3) {
    const config = (server: string) => `server_tags: [${server}, ${server <= 'n3' ? 'first' : 'last'}]`;
    const cluster = registerForCleanUp(await startCluster({ version, size, config }));
    const placement = { cluster: cluster.name, tags: [replicas === 1 ? 'n3' : 'first'] };
    await withClient(cluster.url, (_, jsm) =>
      jsm.streams.add({ name: 'ORDERS', subjects: ['orders'], num_replicas: replicas, placement }),
    );
    await publish(cluster.url, 1, 10);
    const planReplace = await backUpForReplace(cluster.url, 'ORDERS', temp());
    await publish(cluster.url, 11, 100);
    const leaderName = (await waitForStreamInfo(cluster.url)).cluster?.leader;
    const leader = cluster.servers.find((_, index) => `n${index + 1}` === leaderName);
    const survivor = cluster.servers.findLast((server) => server !== leader);
    assert.ok(leader && survivor);
    const { url } = survivor;
    const overrides = { replicas: 1, config: { placement: null } };
    const plan: typeof planReplace = (requestOverrides) =>
      planReplace({ settings: plainSettings(url), overrides, ...requestOverrides });
    return { cluster, leader, url, plan };
  }

  for (const version of natsServerVersions) {
    it(`waits for the election and takes a safety backup on nats-server ${version}`, async () => {
      const { leader, plan } = await startClusterWithBackup(version, 3);
      leader.signal('SIGKILL');
      const { planned, run } = await plan();
      assert.equal(planned.unanswered, undefined);
      assert.match(planned.warnings.map(textOfWarning)[0] ?? '', /up to 90 messages that are newer than the backup/);
      // The cluster may place a stream on the killed server for minutes, which is not the subject of this test.
      registerForCleanUp(await leader.restart());
      const source = (await run()).replaced?.savedIn ?? '';
      const { result } = await finishRun((ctx) => verifyBackup({ source, parallel: 1 }, ctx));
      assert.equal(result.archives[0]?.messages, 100);
    });

    it(`does not delete a stream that is unresponsive but not reported as lost on nats-server ${version}`, async () => {
      const { leader, url, plan } = await startClusterWithBackup(version, 1);
      leader.signal('SIGKILL');
      const { error } = await (await plan()).run();
      assert.deepEqual([error?.code, error?.option], ['confirmationRequired', 'assumeLost']);
      registerForCleanUp(await leader.restart());
      assert.equal((await waitForStreamInfo(url)).state.messages, 100);
    });

    it(`does not delete the stream if its lost server restarted and crashed again after planning, on nats-server ${version}`, async () => {
      const { leader, url, plan } = await startClusterWithBackup(version, 1);
      await leader.end();
      const { planned, run } = await plan({ assumeLost: ['ORDERS'] });
      assert.equal(planned.action, 'replace', planned.error?.message);
      const restartedServer = registerForCleanUp(await leader.restart());
      await publish(url, 101, 101);
      restartedServer.signal('SIGKILL');
      const { error, replaced } = await run();
      assert.equal(replaced?.now, 'asItWas');
      assert.match(error?.message ?? '', /ORDERS was not deleted/);
      registerForCleanUp(await restartedServer.restart());
      assert.equal((await waitForStreamInfo(url)).state.messages, 101);
    });
  }

  it('is rejected if the stream has no quorum but one replica is still running', async () => {
    const { cluster, url, plan } = await startClusterWithBackup(newestVersion, 3, 5);
    for (const server of cluster.servers.slice(0, 2)) await server.end();
    // A leader that has lost its followers steps down only after some seconds.
    await eventually(() =>
      withClient(url, async (nc) => {
        const info = await (await nc.jetstreamManager({ timeout: 2000 })).streams.info('ORDERS');
        assert.equal(info.cluster?.leader, undefined);
      }),
    );
    const { planned } = await plan();
    assert.equal(planned.error?.option, 'assumeLost');
    assert.match(planned.error.message, /a running replica still holds 100 messages/);
  });

  it('does not delete the origin during a mirror promotion if the origin is unresponsive but not reported as lost', async () => {
    const { cluster, leader, url } = await startClusterWithBackup(newestVersion, 1);
    const placement = { cluster: cluster.name, tags: ['n1'] };
    await withClient(url, (_, jsm) => jsm.streams.add({ name: 'COPY', mirror: { name: 'ORDERS' }, placement }));
    await leader.end();
    const restartedServer = registerForCleanUp(await leader.restart());
    await waitForStreamInfo(url);
    restartedServer.signal('SIGKILL');
    await eventually(() =>
      withClient(url, async (nc) => (await nc.jetstreamManager({ timeout: 2000 })).getAccountInfo()),
    );
    const options = { stream: 'COPY', as: 'COPY', subjects: ['orders'], confirmed: ['COPY', 'ORDERS'] };
    const promoted = finishRun((ctx) => promoteInPlace({ settings: plainSettings(url), ...options }, ctx));
    await assert.rejects(promoted, { code: 'confirmationRequired', option: 'assumeLost' });
    registerForCleanUp(await restartedServer.restart());
    assert.equal((await waitForStreamInfo(url)).state.messages, 100);
  });

  for (const version of natsServerVersions.slice(1)) {
    it(`rejects a stream that nats-server ${version} keeps offline, even if it is assumed lost`, async () => {
      const server = registerForCleanUp(await startNatsServer({ version }));
      await withClient(server.url, (_, jsm) => jsm.streams.add({ name: 'ORDERS', subjects: ['orders'] }));
      await publish(server.url, 1, 2);
      const plan = await backUpForReplace(server.url, 'ORDERS', temp());
      await server.end();
      markStreamAsRequiringNewerServer(server, 'ORDERS');
      registerForCleanUp(await server.restart());
      const { outcome, error } = await (await plan({ assumeLost: ['ORDERS'] })).run();
      assert.equal(outcome, 'failed');
      assert.match(error?.message ?? '', /keeps it offline: .*required API level: 99.*Upgrade the server/);
      assert.ok(existsSync(firstBlockOf(server.storeDirectory, 'ORDERS')));

      const api = await JetStreamApi.open(await connectForRun(plainSettings(server.url), neverAborted));
      const deleted = deleteLostStream(api, 'ORDERS', neverAborted, { isAssumedLost: true }).finally(() =>
        api.connection.close(),
      );
      await assert.rejects(deleted, /keeps it offline: .*required API level: 99/);
    });
  }
});
