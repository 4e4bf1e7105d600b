import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { connect, type JetStreamManager, type NatsConnection, type StreamConfig } from 'nats';
import { assessRecovery } from '../../../src/engine/jobs/recovery/assessRecovery';
import { readBackups } from '../../support/engine/catalogRun';
import { withoutServers } from '../../../src/engine/jobs/recovery/withoutServers';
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

const messages = 20;
const neverAborted = new AbortController().signal;
const unsaved = 'healthy backupStream';

/** Returns a server configuration. Each server is tagged with its name, and n2 and n3 also with `pair`. */
const configOf = (server: string) => `
  server_tags: [${server === 'n1' ? 'n1' : `${server}, pair`}]
  accounts {
    APP { jetstream: enabled, users: [{ user: app, password: app }] }
    SYS { users: [{ user: sys, password: sys }] }
  }
  system_account: SYS
  no_auth_user: app`;

/** Skips the oldest version, whose clusters take 30 seconds longer for each stream that moves. */
for (const version of natsServerVersions.slice(1)) {
  describe(`recovery assessment of a nats-server ${version} cluster @full`, () => {
    const folder = useTempDir();
    let cluster: Cluster;
    const started: NatsServer[] = [];
    const running = new Map<string, NatsServer>();

    before(async () => {
      cluster = await startCluster({ version, config: configOf });
    });
    after(async () => {
      for (const server of started.reverse()) await server.stop();
      await cluster.stop();
    });

    const client = <T>(body: (nc: NatsConnection, jsm: JetStreamManager) => Promise<T>) =>
      withClient(cluster.url, body);
    const settings = () => plainSettings(cluster.url);
    const systemSettings = () => ({ ...settings(), context: 'system', credentials: { user: 'sys', password: 'sys' } });

    /** Creates a stream on the tagged servers, then removes the placement so that other servers can take over. */
    const createStream = (name: string, replicas: number, tag?: string, overrides: Partial<StreamConfig> = {}) =>
      client(async (nc, jsm) => {
        const subjects = overrides.mirror === undefined ? { subjects: [name] } : {};
        const config = { name, ...subjects, num_replicas: replicas, ...overrides };
        await jsm.streams.add({ ...config, ...(tag === undefined ? {} : { placement: { cluster: '', tags: [tag] } }) });
        const noPlacement: object = { placement: undefined };
        if (tag !== undefined) await jsm.streams.update(name, { ...config, ...noPlacement });
        if (overrides.mirror === undefined) {
          for (let id = 1; id <= messages; id += 1) {
            // If the stream is on another server, its subject takes a moment to propagate to this one.
            await eventually(() => nc.jetstream().publish(name, `message ${id}`, { msgID: String(id) }));
          }
        }
        await eventually(async () => assert.equal((await jsm.streams.info(name)).state.messages, messages));
      });
    const backUp = async (...streams: string[]) => {
      const { result } = await runBackup(backupRequest(settings(), folder('backups'), { streams }));
      assert.deepEqual(
        result.streams.map(({ outcome }) => outcome),
        streams.map(() => 'backedUp'),
      );
    };
    const assess = async (asSystem = true): Promise<RecoveryReport> => {
      const backups = await readBackups(folder('backups'), 'test');
      const request = { settings: settings(), backups, ...(asSystem ? { systemSettings: systemSettings() } : {}) };
      return (await finishRun(assessRecovery(request, neverAborted))).result;
    };
    const summarizeStatuses = ({ streams }: RecoveryReport) =>
      Object.fromEntries(streams.map(({ name, verdict, command }) => [name, `${verdict} ${command?.id ?? '-'}`]));
    const waitForStatuses = (expected: Record<string, string>) =>
      eventually(async () => {
        const report = await assess();
        assert.deepEqual(summarizeStatuses(report), expected, JSON.stringify(report, undefined, 1));
        return report;
      });
    const find = ({ streams }: RecoveryReport, name: string): StreamRecovery => {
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
      const found = running.get(name) ?? cluster.servers[Number(name.slice(1)) - 1];
      assert.ok(found);
      return found;
    };
    const restartServer = async (name: string) => {
      const restarted = await server(name).restart();
      started.push(restarted);
      running.set(name, restarted);
    };

    // A cluster takes at least 10 seconds to detect a lost quorum, so test only one version.
    if (version === natsServerVersions.at(-1)) {
      it('distinguishes a lost quorum from lost data, and detects a stream that restarts empty after losing its store', async () => {
        await createStream('THREE', 3);
        await createStream('LEFT', 1, 'n3');
        await createStream('OTHER', 1, 'n2');
        await backUp('LEFT');
        const { created } = find(await waitForStatuses({ LEFT: 'healthy -', OTHER: unsaved, THREE: unsaved }), 'LEFT');
        for (const name of ['n2', 'n3']) server(name).signal('SIGKILL');
        // OTHER is not listed, because it has no responding replica and no backup.
        const report = await waitForStatuses({
          LEFT: 'restoreFromBackup restoreStream',
          THREE: 'waitsForPeerRemoval -',
        });
        assert.equal(report.quorumOfMeta?.held, false);
        assert.match(report.notKnown.join(), /Streams cannot be listed because the meta group has no leader/);
        assert.equal(find(report, 'THREE').conditions.quorum.state, 'notMet');

        rmSync(server('n3').storeDirectory, { recursive: true });
        await Promise.all(['n2', 'n3'].map(restartServer));
        const afterRestart = await waitForStatuses({
          LEFT: 'behindBackup restoreStream',
          OTHER: unsaved,
          THREE: unsaved,
        });
        // A replica that lost its store is reported as current before it has caught up.
        await eventually(async () => {
          const held = find(await assess(), 'THREE').peers.map(({ holds }) => holds?.messages);
          assert.deepEqual(held, [messages, messages, messages]);
        });
        assert.equal(find(afterRestart, 'OTHER').holds?.messages, messages);
        assert.equal(find(afterRestart, 'LEFT').created, created, 'the creation time does not reveal the loss');
        await client(async (_, jsm) => {
          for (const name of ['LEFT', 'OTHER', 'THREE']) await jsm.streams.delete(name);
        });
      });
    }

    it('predicts the effects of losing a server and recommends commands that recover the streams', async () => {
      await createStream('THREE', 3);
      await createStream('PAIR', 2, 'pair');
      for (const name of ['SAVED', 'LEFT', 'COPIED', 'UNSAVED']) await createStream(name, 1, 'n3');
      await createStream('COPY', 1, 'n1', { mirror: { name: 'COPIED' } });
      await backUp('SAVED', 'LEFT');

      const others = { COPIED: unsaved, COPY: unsaved, PAIR: unsaved, THREE: unsaved, UNSAVED: unsaved };
      const healthy = await waitForStatuses({ ...others, LEFT: 'healthy -', SAVED: 'healthy -' });
      const lost = {
        COPIED: 'restoreFromMirror promoteMirror',
        COPY: unsaved,
        LEFT: 'restoreFromBackup restoreStream',
        PAIR: 'waitsForPeerRemoval removePeer',
        SAVED: 'restoreFromBackup restoreStream',
        THREE: 'noFreeServer -',
        UNSAVED: 'noWayBack -',
      };
      assert.deepEqual(summarizeStatuses(await withoutServers(healthy, ['n3'])), lost);
      server('n3').signal('SIGTERM');
      const report = await waitForStatuses(lost);
      assert.deepEqual(
        report.servers.map(({ name, online }) => `${name} ${online}`),
        ['n1 true', 'n2 true', 'n3 false'],
      );
      assert.ok(report.quorumOfMeta?.held);

      // Removing the offline server from this stream does not affect other streams.
      const { command } = find(report, 'PAIR');
      assert.deepEqual(command, { id: 'removePeer', options: { stream: 'PAIR', peer: 'n3' } });
      await client(async (nc) => {
        const body = JSON.stringify({ peer: 'n3' });
        const reply = await nc.request('$JS.API.STREAM.PEER.REMOVE.PAIR', body, { timeout: 30_000 });
        assert.match(reply.string(), /"success":true/);
      });
      const healed = await waitForStatuses({ ...lost, PAIR: unsaved });
      assert.equal(find(healed, 'PAIR').holds?.messages, messages);
      assert.equal(find(healed, 'COPY').holds?.messages, messages, 'the mirror still has every message');

      await client((_, jsm) => jsm.streams.delete('SAVED'));
      const source = find(report, 'SAVED').lastVerifiedBackup?.directory ?? '';
      const { result } = await runRestore(restoreRequest(settings(), source, { streams: ['SAVED'] }));
      assert.equal(result.streams[0]?.outcome, 'restored', result.streams[0]?.error?.message);
      await waitForStatuses({ ...lost, PAIR: unsaved, SAVED: 'healthy -' });

      // Streams that were only on the removed server restart empty on another one, with no trace of the loss.
      await removeServer('n3');
      const finalStatuses = {
        ...others,
        LEFT: 'behindBackup restoreStream',
        SAVED: 'healthy -',
        THREE: 'noFreeServer -',
      };
      const removed = await waitForStatuses(finalStatuses);
      assert.equal(find(removed, 'LEFT').created, find(healthy, 'LEFT').created);
      assert.equal(find(removed, 'UNSAVED').holds?.messages, 0);

      await restartServer('n3');
      const { removedServersReturn } = serverRules(version);
      const afterRestart = await waitForStatuses({
        ...finalStatuses,
        THREE: removedServersReturn ? unsaved : 'noFreeServer -',
      });
      assert.ok(afterRestart.servers.every(({ online }) => online));
      assert.equal(find(afterRestart, 'LEFT').holds?.messages, 0, 'the data on the old disk is not reused');
    });
  });
}
