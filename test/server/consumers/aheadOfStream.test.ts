import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { BackupResult, RecoveryReport } from '../../../src/engine';
import { findConsumersAhead } from '../../../src/engine/jobs/server/consumersAhead';
import { withApi } from '../../../src/engine/jobs/server/withApi';
import { serverRules } from '../../../src/engine/nats/api/serverRules';
import { neverAborted } from '../../../src/engine/util/async/abort';
import { useCleanUp } from '../../support/disk/cleanUp';
import { plainSettings } from '../../support/engine/engineRun';
import { useTool } from '../../support/engine/useTool';
import { eventually } from '../../support/eventually';
import { startCluster } from '../../support/servers/cluster';
import { startNatsServer } from '../../support/servers/natsServer';
import { streamFolderOf } from '../../support/servers/streamFolderOf';
import { intermediateServerVersions, natsServerVersions } from '../../support/servers/tools';
import { useServerVersion } from '../../support/servers/useServerVersion';
import {
  consume,
  createConsumer,
  createNumberedStream,
  deleteConsumer,
  publishNumbered,
  range,
  requestApi,
} from '../../support/streams/consumerClients';
import { loseMessageFiles } from '../../support/streams/loseMessageFiles';
import { deleteStream, readStream, withClient } from '../../support/streams/sampleStreams';
import { writeContextFiles } from '../../support/vscode/contextFiles';

for (const version of [...natsServerVersions, ...intermediateServerVersions]) {
  describe(`a consumer that is ahead of its stream on nats-server ${version}`, () => {
    useServerVersion(version);
    const { folder, run, runWithJson } = useTool();
    const cleanUp = useCleanUp();
    const prod = ['--context', 'prod'];
    const canReset = serverRules(version).supportsConsumerReset;
    const problem = /Consumer worker of JOBS skips new messages: it is at sequence 100, but the stream ends at 30\./;

    async function startServer(config = '') {
      const server = cleanUp(await startNatsServer({ version, config }), (each) => each.stop());
      writeContextFiles(folder(), { prod: { url: server.url } });
      return server;
    }

    const resetTo101 = (url: string) =>
      withClient(url, (nc) => requestApi(nc, 'CONSUMER.RESET.JOBS.worker', { seq: 101 }));

    /** Leaves the consumer at sequence 100 of a stream with 30 new messages. */
    async function createIncident(retention: string, consumer: object = {}): Promise<string> {
      const server = await startServer();
      const { url } = server;
      await createNumberedStream(url, 'JOBS', 0, { retention });
      await createConsumer(url, 'JOBS', 'worker', consumer);
      if (canReset) {
        // Such a server corrects a consumer with one replica when it starts.
        await resetTo101(url);
      } else {
        await publishNumbered(url, 'JOBS', 100);
        await consume(url, 'JOBS', 'worker', 100);
        // A server can stop without saving a position that changed during a flush (`writeState` in filestore.go). The four
        // sequences follow a header of two bytes.
        const stateFile = join(streamFolderOf(server.storeDirectory, 'JOBS'), 'obs', 'worker', 'o.dat');
        await eventually(() => assert.deepEqual([...readFileSync(stateFile).subarray(2, 6)], [100, 100, 100, 100]));
        cleanUp(await loseMessageFiles(server, 'JOBS'), (each) => each.stop());
      }
      await publishNumbered(url, 'JOBS', 30);
      return url;
    }

    /** Runs the command that an output suggests, and checks that the skipped messages arrive. */
    async function followAdvice(url: string, out: string): Promise<string> {
      assert.match(out, problem);
      const command = /^ +jetstream-backup (restore .*--consumer .*)/m.exec(out)?.[1] ?? assert.fail(out);
      const repair = await run(0, ...command.split(' '), '--yes');
      assert.deepEqual(await consume(url, 'JOBS', 'worker', 30), range(1, 30));
      await run(0, 'assess', ...prod);
      return repair.out;
    }

    for (const retention of ['workqueue', 'limits']) {
      it(`is reported by assess with a command that keeps its configuration, with ${retention} retention`, async () => {
        const url = await createIncident(retention);
        const { out } = await run(8, 'assess', ...prod);
        assert.match(out, /^JOBS +consumer skips messages/m);
        assert.match(out, /Move back the consumers.*\n.*\n +jetstream-backup restore /);
        assert.doesNotMatch(await followAdvice(url, out), /To return to the previous position/);
        await createConsumer(url, 'JOBS', 'worker');
      });
    }

    it('is reported by a backup with a command that delivers the skipped messages', async () => {
      const url = await createIncident('workqueue');
      await followAdvice(url, (await run(0, 'backup', ...prod)).out);
    });

    it('is reported by an increment', async function () {
      // A consumer that got ahead by deliveries forces a full backup.
      if (!canReset) this.skip();
      await createIncident('limits');
      await run(0, 'backup', ...prod, '--incremental');
      const [stream] = (await runWithJson<BackupResult>(0, 'backup', ...prod, '--incremental')).result.streams;
      assert.ok(stream?.increment, stream?.fullBecause);
      assert.deepEqual(stream.consumersAhead, [{ name: 'worker', deliveredSeq: '100', lastSeq: '30', remedy: 'move' }]);
    });

    it('is named in the plan and the result of a restore, with a way to keep the skipped messages', async () => {
      const url = await createIncident('workqueue');
      await run(0, 'backup', ...prod);
      await deleteStream(url, 'JOBS');
      assert.match((await run(0, 'restore', ...prod, '--dry-run')).out, /were ahead of the stream .*: worker\./);
      writeFileSync(folder('limits.json'), '{"retention":"limits"}');
      const restore = async (...args: string[]) =>
        (await runWithJson(0, 'restore', ...prod, '--yes', ...args)).details.join('\n');
      assert.match(
        await restore('--config', 'limits.json'),
        /^JOBS: These consumers were ahead of the stream .*: worker\./m,
      );
      assert.doesNotMatch(await restore('--existing', 'skip'), /^JOBS: These consumers were ahead/m);
      assert.equal((await readStream(url, 'JOBS')).messages.length, 30);
    });

    it('gets a start sequence if its deliver policy is "new" @versions', async function () {
      if (canReset) this.skip();
      const url = await createIncident('limits', { deliver_policy: 'new' });
      await followAdvice(url, (await run(8, 'assess', ...prod)).out);
    });

    it('is reset in an interest stream', async function () {
      if (!canReset) this.skip();
      const url = await createIncident('interest');
      await followAdvice(url, (await run(8, 'assess', ...prod)).out);
    });

    it('is succeeded by a new consumer in an interest stream if it cannot be reset @versions', async function () {
      // Server 2.9 moves an interest stream up to its consumers when it starts.
      if (canReset || version.startsWith('2.9.')) this.skip();
      const url = await createIncident('interest');
      assert.match((await run(8, 'assess', ...prod)).out, /Switch its application to a new consumer/);
      await createConsumer(url, 'JOBS', 'successor');
      await deleteConsumer(url, 'JOBS', 'worker');
      assert.deepEqual(await consume(url, 'JOBS', 'successor', 30), range(1, 30));
    });

    it('is reported and moved back in a cluster', async function () {
      if (!canReset) this.skip();
      const { url } = cleanUp(await startCluster({ version }), (each) => each.stop());
      writeContextFiles(folder(), { prod: { url } });
      await createNumberedStream(url, 'JOBS', 30, { num_replicas: 3 });
      await createConsumer(url, 'JOBS', 'worker');
      await resetTo101(url);
      await followAdvice(url, (await run(8, 'assess', ...prod)).out);
    });

    it('is not reported if it is configured to start in the future', async () => {
      const { url } = await startServer();
      await createNumberedStream(url, 'JOBS', 30);
      await createConsumer(url, 'JOBS', 'sequence', { deliver_policy: 'by_start_sequence', opt_start_seq: 101 });
      await createConsumer(url, 'JOBS', 'time', {
        deliver_policy: 'by_start_time',
        opt_start_time: '2100-01-01T00:00:00Z',
      });
      for (const command of ['assess', 'backup']) assert.doesNotMatch((await run(0, command, ...prod)).out, /skips/);
    });

    it('is not reported if it has only passed an earlier state of a busy stream', async () => {
      const { url } = await startServer();
      await createNumberedStream(url, 'JOBS', 30);
      await createConsumer(url, 'JOBS', 'worker');
      await withApi({ settings: plainSettings(url) }, neverAborted, async (api) => {
        const listed = await api.streamInfo('JOBS');
        await publishNumbered(url, 'JOBS', 10);
        await consume(url, 'JOBS', 'worker', 40);
        assert.deepEqual(await findConsumersAhead(api, listed, await api.listConsumers('JOBS')), []);
      });
    });

    it('is listed as unknown if the user may not list consumers', async () => {
      const user = '{ user: app, password: secret, permissions: { publish: { deny: "$JS.API.CONSUMER.LIST.>" } } }';
      const { url } = await startServer(`authorization { users: [${user}] }\nno_auth_user: app`);
      await createNumberedStream(url, 'JOBS', 1);
      await createConsumer(url, 'JOBS', 'worker');
      const { result } = await runWithJson<RecoveryReport>(0, 'assess', ...prod);
      assert.match(result.notKnown.join(), /The consumers of 1 stream were not checked\..*CONSUMER\.LIST/);
    });
  });
}
