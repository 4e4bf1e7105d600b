import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { AckPolicy, RetentionPolicy, type StreamConfig } from 'nats';
import { textOfWarning } from '../../../src/engine/jobs/run/planNotes';
import { compareRestoredStream } from '../../../src/engine/jobs/restore/upload/compareRestoredStream';
import type { OperationContext } from '../../../src/engine/jobs/run/operationContext';
import { verifyBackup } from '../../../src/engine/jobs/sets/verify/verify';
import { JetStreamApi } from '../../../src/engine/nats/api/jetstreamApi';
import { connectServer } from '../../../src/engine/nats/connection/connect';
import { isServerVersionAtLeast } from '../../../src/engine/util/serverVersion';
import { useCleanUp } from '../../support/disk/cleanUp';
import { useTempDir } from '../../support/disk/tempDir';
import {
  backupRequest,
  finishRun,
  plainSettings,
  restoreRequest,
  runBackup,
  runRestore,
} from '../../support/engine/engineRun';
import { backUpForReplace } from '../../support/engine/replaceRun';
import { eventually } from '../../support/eventually';
import { startCluster } from '../../support/servers/cluster';
import { MqttClient, mqttConfig } from '../../support/servers/mqttClient';
import { runNatsCliOrThrow } from '../../support/servers/natsCli';
import { startNatsServer, type NatsServer, type NatsServerOptions } from '../../support/servers/natsServer';
import { natsServerVersions } from '../../support/servers/tools';
import { withClient } from '../../support/streams/sampleStreams';

for (const version of natsServerVersions.filter((each) => isServerVersionAtLeast(each, 14))) {
  describe(`restoring sourcing consumers on nats-server ${version}`, () => {
    const cleanUp = useCleanUp();
    const temp = useTempDir();
    const start = async (options: Partial<NatsServerOptions> = {}) =>
      cleanUp(await startNatsServer({ version, ...options }), (each) => each.stop()).url;
    const listConsumers = (url: string, stream = 'QUEUE') =>
      withClient(url, async (_, jsm) => (await jsm.consumers.list(stream).next()).map(({ name }) => name));
    const waitForCounts = (url: string, expected: number[]) =>
      withClient(url, (_, jsm) =>
        eventually(async () => {
          const infos = await Promise.all(['QUEUE', 'READER'].map((name) => jsm.streams.info(name)));
          assert.deepEqual(
            infos.map(({ state }) => state.messages),
            expected,
          );
        }),
      );
    const publish = (url: string) => withClient(url, (nc) => nc.jetstream().publish('job'));
    const restore = async (url: string, set: string, extra = {}) =>
      (await runRestore(restoreRequest(plainSettings(url), set, extra))).result.streams;

    /** Backs up a queue, and a reader that has copied the queue's only message. */
    async function backUpQueue(
      url: string,
      queue: Partial<StreamConfig> = {},
      reader: Partial<StreamConfig> = { sources: [{ name: 'QUEUE' }] },
    ): Promise<string> {
      await withClient(url, async (_, jsm) => {
        await jsm.streams.add({ name: 'QUEUE', subjects: ['job'], retention: RetentionPolicy.Workqueue, ...queue });
        await jsm.streams.add({ name: 'READER', ...reader });
      });
      await eventually(async () => assert.equal((await listConsumers(url)).length, 1));
      await publish(url);
      await waitForCounts(url, [0, 1]);
      return (await runBackup(backupRequest(plainSettings(url), temp('sets')))).result.directory ?? '';
    }

    const otherAccount = 'accounts { B: { jetstream: enabled, users: [{ user: b, password: b }] } }\nno_auth_user: b';
    const moves: [string, Partial<NatsServerOptions>, Partial<StreamConfig>?][] = [
      ['another domain', { domain: 'other' }],
      ['another domain with a mirror', { domain: 'other' }, { mirror: { name: 'QUEUE' } }],
      ['another account', { config: otherAccount }],
    ];
    for (const [title, options, reader] of moves) {
      it(`lets a work queue empty in ${title}`, async () => {
        const set = await backUpQueue(await start(), {}, reader);
        const target = await start(options);
        const [queue] = await restore(target, set);
        assert.deepEqual([queue?.outcome, queue?.differences], ['restored', []]);
        assert.match(queue?.warnings?.join() ?? '', /The restore deletes this consumer/);
        await publish(target);
        await waitForCounts(target, [0, 2]);
      });
    }

    it('lets a work queue empty in a cluster of another domain', async () => {
      const startOne = async (domain: string) =>
        cleanUp(await startCluster({ version, domain }), (each) => each.stop()).url;
      const set = await backUpQueue(await startOne('old'), { num_replicas: 3 });
      const target = await startOne('new');
      const [queue] = await restore(target, set);
      assert.deepEqual([queue?.outcome, queue?.differences, queue?.nextSteps], ['restored', [], undefined]);
      await publish(target);
      await waitForCounts(target, [0, 2]);
    });

    it('keeps the consumer in the same domain, without a file or a difference', async () => {
      const source = await start();
      const set = await backUpQueue(source);
      assert.deepEqual(readdirSync(join(set, 'config')).sort(), ['stream_QUEUE.json', 'stream_READER.json']);
      const target = await start();
      const [queue] = await restore(target, set);
      assert.deepEqual([queue?.compared, queue?.warnings], ['equal', undefined]);
      assert.deepEqual(await listConsumers(target), await listConsumers(source));
    });

    it('keeps the consumer of a reader that is not in the account, and says when to delete it', async () => {
      const set = await backUpQueue(await start());
      const target = await start({ domain: 'other' });
      const [queue] = await restore(target, set, { streams: ['QUEUE'] });
      assert.match(queue?.nextSteps?.join() ?? '', /delete it if READER will not read from QUEUE again/);
      assert.equal((await listConsumers(target)).length, 1);
    });

    it('deletes the consumer from a renamed copy of a work queue', async () => {
      const url = await start();
      const options = { streams: ['QUEUE'], renameTo: 'COPY', overrides: { config: { subjects: ['copy'] } } };
      await restore(url, await backUpQueue(url), { ...options, inactive: true });
      assert.deepEqual([(await listConsumers(url, 'COPY')).length, (await listConsumers(url)).length], [0, 1]);
    });

    it('keeps the consumer of an interest stream until the user deletes it as advised', async () => {
      const source = await start();
      const set = await backUpQueue(source, { retention: RetentionPolicy.Interest });
      const [stale = ''] = await listConsumers(source);
      const target = await start({ domain: 'other' });
      const [queue] = await restore(target, set);
      assert.match(queue?.nextSteps?.join() ?? '', /delete it once READER has created its new consumer/);
      await publish(target);
      await waitForCounts(target, [1, 2]);
      await withClient(target, (_, jsm) => jsm.consumers.delete('QUEUE', stale));
      await waitForCounts(target, [0, 2]);
    });

    it('does not report the consumer that an existing reader creates as a difference', async () => {
      const url = await start();
      await withClient(url, async (_, jsm) => {
        await jsm.streams.add({ name: 'QUEUE', subjects: ['job'], retention: RetentionPolicy.Workqueue });
        await jsm.consumers.add('QUEUE', { durable_name: 'worker', ack_policy: AckPolicy.Explicit });
      });
      const { result } = await runBackup(backupRequest(plainSettings(url), temp('sets')));
      const { plan } = await runRestore(restoreRequest(plainSettings(await start()), result.directory ?? ''));
      await withClient(url, async (_, jsm) => {
        await jsm.streams.add({ name: 'READER', sources: [{ name: 'QUEUE' }] });
      });
      await eventually(async () => assert.equal((await listConsumers(url)).length, 2));
      const { expected, upload } = plan.streams[0] ?? assert.fail();
      const connection = cleanUp(await connectServer(plainSettings(url), { purpose: 'shared' }), (each) =>
        each.close(),
      );
      const api = await JetStreamApi.open(connection);
      const reply = {
        state: (await api.streamInfo('QUEUE')).state,
        clockAhead: 0,
        recoveryStartTime: performance.now(),
      };
      const { differences, explained } = await compareRestoredStream(
        api,
        expected,
        upload ?? assert.fail(),
        reply,
        () => assert.fail(),
      );
      assert.deepEqual([differences, explained.length], [[], 1]);
    });
  });
}

for (const version of natsServerVersions) {
  describe(`the MQTT streams of nats-server ${version}`, () => {
    const cleanUp = useCleanUp();
    const temp = useTempDir();
    let server: NatsServer;
    const connect = async (id: string) => cleanUp(await MqttClient.connect(server, id), (each) => each.close());

    async function restart(): Promise<void> {
      await server.end();
      server = cleanUp(await server.restart(), (each) => each.stop());
    }

    beforeEach(async () => {
      server = cleanUp(await startNatsServer({ version, config: mqttConfig }), (each) => each.stop());
      const client = await connect('sensor');
      await client.publish('state', 'backed up', { retain: true });
      await client.close();
    });

    it('pass verification in a NATS CLI backup, also in a stream that sources the sessions', async () => {
      await withClient(server.url, async (_, jsm) => {
        await jsm.streams.add({ name: 'SESSIONS', sources: [{ name: '$MQTT_sess' }] });
        await eventually(async () => assert.equal((await jsm.streams.info('SESSIONS')).state.messages, 1));
      });
      await runNatsCliOrThrow(['--server', server.url, 'backup', 'account', temp('cli'), '--force']);
      const run = (ctx: OperationContext) => verifyBackup({ source: temp('cli'), parallel: 1 }, ctx);
      const { archives } = (await finishRun(run)).result;
      assert.ok(archives.some(({ stream }) => stream === '$MQTT_sess'));
      assert.deepEqual(
        archives.flatMap(({ problems }) => problems),
        [],
      );
    });

    it('deliver the restored retained message after the restart that the plan and the result ask for', async () => {
      const planReplace = await backUpForReplace(server.url, '$MQTT_rmsgs', temp());
      await restart();
      await (await connect('sensor')).publish('state', 'newer', { retain: true });
      const { planned, run } = await planReplace();
      assert.match(
        planned.warnings.map(textOfWarning).join(),
        /Restart the server.*outdated retained messages, or none/,
      );
      assert.match((await run()).nextSteps?.join() ?? '', /Restart the server/);
      await restart();
      const client = await connect('reader');
      await client.subscribe('state', 0);
      await eventually(() => assert.deepEqual(client.received, ['backed up']));
    });

    it('get a warning if sessions are replaced without their consumers', async () => {
      const { planned } = await (await backUpForReplace(server.url, '$MQTT_sess', temp()))();
      assert.match(planned.nextSteps?.join() ?? '', /may disconnect.*Restore \$MQTT_msgs.* from the same backup/);
    });
  });
}
