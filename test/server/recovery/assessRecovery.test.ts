import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { connect, type JetStreamManager, type NatsConnection, type StreamConfig } from 'nats';
import { readCatalog } from '../../../src/engine/catalog/catalogReader';
import { assessRecovery } from '../../../src/engine/jobs/recovery/risks/assessRecovery';
import { simulateServerLoss } from '../../../src/engine/jobs/recovery/risks/simulateServerLoss';
import { serverRules } from '../../../src/engine/nats/api/serverRules';
import type { RecoveryReport, StreamRecovery } from '../../../src/engine/results/recoveryResults';
import { useTempDir } from '../../support/disk/tempDir';
import {
  backupRequest,
  finishRun,
  plainSettings,
  restoreRequest,
  runBackup,
  runRestore,
} from '../../support/engine/engineRun';
import { eventually } from '../../support/eventually';
import { startCluster, type Cluster } from '../../support/servers/cluster';
import type { NatsServer } from '../../support/servers/natsServer';
import { natsServerVersions } from '../../support/servers/tools';
import { withClient } from '../../support/streams/sampleStreams';

const messageCount = 20;
const healthyWithoutBackupStatus = 'healthy backupStream';

/** Returns a server configuration. Each server is tagged with its name, and n2 and n3 also with `pair`. */
const buildServerConfig = (server: string) => `
  server_tags: [${server === 'n1' ? 'n1' : `${server}, pair`}]
  accounts {
    APP { jetstream: enabled, users: [{ user: app, password: app }] }
    SYS { users: [{ user: sys, password: sys }] }
  }
  system_account: SYS
  no_auth_user: app`;

/** Skips the oldest version, whose clusters take 30 seconds longer for each stream that moves. */
for (const version of natsServerVersions.slice(1)) {
  describe(`recovery assessment of a nats-server ${version} cluster`, () => {
    const folder = useTempDir();
    let cluster: Cluster;
    const restartedServers: NatsServer[] = [];
    const restartedServersByName = new Map<string, NatsServer>();

    before(async () => {
      cluster = await startCluster({ version, config: buildServerConfig });
    });
    after(async () => {
      for (const server of restartedServers.reverse()) await server.stop();
      await cluster.stop();
    });

    const withClusterClient = <T>(body: (nc: NatsConnection, jsm: JetStreamManager) => Promise<T>) =>
      withClient(cluster.url, body);
    const settings = () => plainSettings(cluster.url);
    const systemSettings = () => ({ ...settings(), context: 'system', credentials: { user: 'sys', password: 'sys' } });

    /** Creates a stream on the tagged servers, then removes the placement so that other servers can take over. */
    const createStream = (name: string, replicas: number, tag?: string, overrides: Partial<StreamConfig> = {}) =>
      withClusterClient(async (nc, jsm) => {
        const subjects = overrides.mirror === undefined ? { subjects: [name] } : {};
        const config = { name, ...subjects, num_replicas: replicas, ...overrides };
        await jsm.streams.add({ ...config, ...(tag === undefined ? {} : { placement: { cluster: '', tags: [tag] } }) });
        const noPlacement: object = { placement: undefined };
        if (tag !== undefined) await jsm.streams.update(name, { ...config, ...noPlacement });
        if (overrides.mirror === undefined) {
          for (let id = 1; id <= messageCount; id += 1) {
            // If the stream is on another server, its subject takes a moment to propagate to this one.
            await eventually(() => nc.jetstream().publish(name, `message ${id}`, { msgID: String(id) }));
          }
        }
        await eventually(async () => assert.equal((await jsm.streams.info(name)).state.messages, messageCount));
      });
    const backUp = async (...streams: string[]) => {
      const { result } = await runBackup(backupRequest(settings(), folder('backups'), { streams }));
      assert.deepEqual(
        result.streams.map(({ outcome }) => outcome),
        streams.map(() => 'backedUp'),
      );
    };
    const assess = async (asSystem = true): Promise<RecoveryReport> => {
      const catalog = await readCatalog(folder('backups'), 'test');
      const request = { settings: settings(), catalog, ...(asSystem ? { systemSettings: systemSettings() } : {}) };
      return (await finishRun((ctx) => assessRecovery(request, ctx))).result;
    };
    const summarizeStatuses = ({ streams }: RecoveryReport) =>
      Object.fromEntries(streams.map(({ name, verdict, command }) => [name, `${verdict} ${command?.id ?? '-'}`]));
    const waitForStatuses = (expected: Record<string, string>) =>
      eventually(async () => {
        const report = await assess();
        assert.deepEqual(summarizeStatuses(report), expected, JSON.stringify(report, undefined, 1));
        return report;
      });
    const findStreamRecovery = ({ streams }: RecoveryReport, name: string): StreamRecovery => {
      const found = streams.find((stream) => stream.name === name);
      assert.ok(found);
      return found;
    };
    /** Removes a server with a direct request from the system account. */
    const removeServer = async (peer: string) => {
      const nc = await connect({ servers: cluster.url, user: 'sys', pass: 'sys' });
      const reply = await nc.request('$JS.API.SERVER.REMOVE', JSON.stringify({ peer }), { timeout: 30_000 });
      assert.match(reply.string(), /"success":true/);
      await nc.close();
    };
    const server = (name: string): NatsServer => {
      const found = restartedServersByName.get(name) ?? cluster.servers[Number(name.slice(1)) - 1];
      assert.ok(found);
      return found;
    };
    const restartServer = async (name: string) => {
      const restarted = await server(name).restart();
      restartedServers.push(restarted);
      restartedServersByName.set(name, restarted);
    };

    // A cluster takes at least 10 seconds to detect a lost quorum, so test only one version.
    if (version === natsServerVersions.at(-1)) {
      it('distinguishes a lost quorum from lost data, and detects a stream that restarts empty after losing its store', async () => {
        await createStream('THREE', 3);
        await createStream('LEFT', 1, 'n3');
        await createStream('OTHER', 1, 'n2');
        await backUp('LEFT');
        const { created } = findStreamRecovery(
          await waitForStatuses({
            LEFT: 'healthy -',
            OTHER: healthyWithoutBackupStatus,
            THREE: healthyWithoutBackupStatus,
          }),
          'LEFT',
        );
        for (const name of ['n2', 'n3']) server(name).signal('SIGKILL');
        // OTHER is not listed, because it has no responding replica and no backup.
        const report = await waitForStatuses({
          LEFT: 'restoreFromBackup restoreStream',
          THREE: 'noFreeServer -',
        });
        assert.equal(report.quorumOfMeta?.held, false);
        assert.match(report.notKnown.join(), /Streams cannot be listed because the meta group has no leader/);
        assert.equal(findStreamRecovery(report, 'THREE').conditions.quorum.state, 'notMet');

        rmSync(server('n3').storeDirectory, { recursive: true });
        await Promise.all(['n2', 'n3'].map(restartServer));
        const afterRestart = await waitForStatuses({
          LEFT: 'behindBackup restoreStream',
          OTHER: healthyWithoutBackupStatus,
          THREE: healthyWithoutBackupStatus,
        });
        // A replica that lost its store is reported as current before it has caught up, so wait for the message counts
        // instead.
        await eventually(async () => {
          const replicaMessageCounts = findStreamRecovery(await assess(), 'THREE').peers.map(
            ({ holds }) => holds?.messages,
          );
          assert.deepEqual(replicaMessageCounts, [messageCount, messageCount, messageCount]);
        });
        assert.equal(findStreamRecovery(afterRestart, 'OTHER').holds?.messages, messageCount);
        assert.equal(
          findStreamRecovery(afterRestart, 'LEFT').created,
          created,
          'the creation time does not reveal the loss',
        );
        await withClusterClient(async (_, jsm) => {
          for (const name of ['LEFT', 'OTHER', 'THREE']) await jsm.streams.delete(name);
        });
      });
    }

    it('predicts the effects of losing a server and recommends commands that recover the streams @versions', async () => {
      await createStream('THREE', 3);
      await createStream('PAIR', 2, 'pair');
      for (const name of ['SAVED', 'LEFT', 'COPIED', 'UNSAVED']) await createStream(name, 1, 'n3');
      await createStream('COPY', 1, 'n1', { mirror: { name: 'COPIED' } });
      await backUp('SAVED', 'LEFT');

      const statusesWithoutBackup = {
        COPIED: healthyWithoutBackupStatus,
        COPY: healthyWithoutBackupStatus,
        PAIR: healthyWithoutBackupStatus,
        THREE: healthyWithoutBackupStatus,
        UNSAVED: healthyWithoutBackupStatus,
      };
      const healthy = await waitForStatuses({ ...statusesWithoutBackup, LEFT: 'healthy -', SAVED: 'healthy -' });
      const statusesAfterLoss = {
        COPIED: 'restoreFromMirror promoteMirror',
        COPY: healthyWithoutBackupStatus,
        LEFT: 'restoreFromBackup restoreStream',
        PAIR: 'waitsForPeerRemoval removePeer',
        SAVED: 'restoreFromBackup restoreStream',
        THREE: 'noFreeServer -',
        UNSAVED: 'noWayBack -',
      };
      assert.deepEqual(summarizeStatuses(await simulateServerLoss(healthy, ['n3'])), statusesAfterLoss);
      server('n3').signal('SIGTERM');
      const report = await waitForStatuses(statusesAfterLoss);
      assert.deepEqual(
        report.servers.map(({ name, online }) => `${name} ${online}`),
        ['n1 true', 'n2 true', 'n3 false'],
      );
      assert.ok(report.quorumOfMeta?.held);

      // Removing the offline server from this stream does not affect other streams.
      const { command } = findStreamRecovery(report, 'PAIR');
      assert.deepEqual(command, { id: 'removePeer', options: { stream: 'PAIR', peer: 'n3' } });
      await withClusterClient(async (nc) => {
        const body = JSON.stringify({ peer: 'n3' });
        const reply = await nc.request('$JS.API.STREAM.PEER.REMOVE.PAIR', body, { timeout: 30_000 });
        assert.match(reply.string(), /"success":true/);
      });
      const afterPeerRemoval = await waitForStatuses({ ...statusesAfterLoss, PAIR: healthyWithoutBackupStatus });
      assert.equal(findStreamRecovery(afterPeerRemoval, 'PAIR').holds?.messages, messageCount);
      assert.equal(
        findStreamRecovery(afterPeerRemoval, 'COPY').holds?.messages,
        messageCount,
        'the mirror still has every message',
      );

      await withClusterClient((_, jsm) => jsm.streams.delete('SAVED'));
      const source = findStreamRecovery(report, 'SAVED').lastVerifiedBackup?.directory ?? '';
      const { result } = await runRestore(restoreRequest(settings(), source, { streams: ['SAVED'] }));
      assert.equal(result.streams[0]?.outcome, 'restored', result.streams[0]?.error?.message);
      await waitForStatuses({ ...statusesAfterLoss, PAIR: healthyWithoutBackupStatus, SAVED: 'healthy -' });

      // Streams that were only on the removed server restart empty on another one. Only a backup or mirror shows the loss.
      await removeServer('n3');
      const finalStatuses = {
        ...statusesWithoutBackup,
        COPIED: 'restoreFromMirror promoteMirror',
        LEFT: 'behindBackup restoreStream',
        SAVED: 'healthy -',
        THREE: 'noFreeServer -',
      };
      const afterServerRemoval = await waitForStatuses(finalStatuses);
      assert.equal(findStreamRecovery(afterServerRemoval, 'LEFT').created, findStreamRecovery(healthy, 'LEFT').created);
      assert.equal(findStreamRecovery(afterServerRemoval, 'UNSAVED').holds?.messages, 0);

      await restartServer('n3');
      const { removedServersRejoin: removedServersReturn } = serverRules(version);
      const afterRestart = await waitForStatuses({
        ...finalStatuses,
        THREE: removedServersReturn ? healthyWithoutBackupStatus : 'noFreeServer -',
      });
      assert.ok(afterRestart.servers.every(({ online }) => online));
      assert.equal(
        findStreamRecovery(afterRestart, 'LEFT').holds?.messages,
        0,
        'the data on the old disk is not reused',
      );
    });
  });
}
