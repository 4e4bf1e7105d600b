import assert from 'node:assert/strict';
import { readdirSync, readFileSync, rmSync } from 'node:fs';
import { AckPolicy, connect, type NatsConnection, type StreamInfo } from 'nats';
import { withMark, withRestoreMark } from '../../../src/engine/config/fields/marks';
import { createsConsumer, runWithHold } from '../../support/cli/runWithHold';
import { findPrintedCommand, useConfigurationTool, useToolWithServer } from '../../support/cli/useConfigurationTool';
import { eventually } from '../../support/eventually';
import { startCluster, type Cluster } from '../../support/servers/cluster';
import { natsServerVersions, newestV1Version } from '../../support/servers/tools';
import { requestApi } from '../../support/streams/consumerClients';
import { withClient } from '../../support/streams/sampleStreams';

type Tool = ReturnType<typeof useConfigurationTool>;

const finish = ['restore', '--resolve', 'finish', '--yes'];

function assertOwnValuesIn(tool: Tool, folder: string): void {
  const files = readdirSync(tool.folder(folder), { recursive: true, encoding: 'utf8' }).filter((file) =>
    /JOBS(\.json|.backup\.json)$/.test(file),
  );
  assert.notDeepEqual(files, []);
  for (const file of files)
    assert.doesNotMatch(readFileSync(tool.folder(folder, file), 'utf8'), /"limits"|unfinished/, file);
}

describe('an interest stream whose restore has not created its consumer', () => {
  const tool = useToolWithServer();
  const config = { name: 'JOBS', subjects: ['jobs'], retention: 'interest' };
  const readState = () =>
    withClient(tool.url(), (_, jsm) => jsm.streams.info('JOBS')).then((info) => [
      info.config.retention,
      info.state.messages,
    ]);
  const upload = (fields = {}) =>
    withClient(tool.url(), async (client) => {
      await requestApi(
        client,
        'STREAM.CREATE.JOBS',
        withMark('restore', { ...config, ...fields }, { retention: 'limits' }),
      );
      for (const subject of 'subjects' in fields ? [] : ['jobs', 'jobs']) await client.jetstream().publish(subject);
    });

  it('loses its messages neither to an apply nor to an unconfirmed resolution @quick', async () => {
    await upload();
    tool.write({ 'stream_JOBS.json': config });
    const { out } = await tool.run(1, 'apply', 'nats', '--update-streams', '--yes', '--confirm', 'JOBS');
    assert.match(findPrintedCommand(out), /--resolve finish/);
    assert.match((await tool.run(2, ...finish)).out, /Interest retention deletes 2 messages/);
    assert.deepEqual(await readState(), ['limits', 2]);
    tool.write({ 'stream_JOBS_consumer_C.json': { durable_name: 'C', ack_policy: 'explicit' } });
    await tool.apply(3);
    assert.match((await tool.run(2, ...finish)).out, /no restore of JOBS is still running/);
    await tool.run(0, ...finish, '--confirm', 'JOBS');
    assert.deepEqual(await readState(), ['interest', 2]);
    await tool.run(0, 'drift', 'nats');
  });

  it('is put back as it is from its safety backup @quick', async () => {
    await upload();
    await tool.run(0, 'backup', '--directory', 'backups');
    assertOwnValuesIn(tool, 'backups');
    await withClient(tool.url(), (client) => client.jetstream().publish('jobs'));
    const replace = ['--existing', 'replace', '--yes', '--confirm', 'JOBS', '--directory', 'backups'];
    const { result } = await tool.runWithJson<{ streams: { replaced: { savedIn: string } }[] }>(
      0,
      'restore',
      ...replace,
      '--config',
      '{"retention":"limits"}',
    );
    assert.match(
      (await tool.run(0, 'restore', result.streams[0]!.replaced.savedIn, ...replace)).out,
      /still has retention limits[^]*--resolve finish/,
    );
    assert.deepEqual(await readState(), ['limits', 3]);
  });

  it('keeps limits retention through a backup while a consumer of its upload is missing @quick', async () => {
    const marked = withRestoreMark(config, [{ field: 'retention', relaxed: 'limits', planned: 'interest' }], ['C']);
    await withClient(tool.url(), (client) => requestApi(client, 'STREAM.CREATE.JOBS', marked));
    await withClient(tool.url(), (client) => client.jetstream().publish('jobs'));
    await tool.run(0, 'backup', '--directory', 'backups');
    await withClient(tool.url(), (_, jsm) => jsm.streams.delete('JOBS'));
    assert.match((await tool.run(0, 'restore', '--yes', '--directory', 'backups')).out, /still has retention limits/);
    assert.deepEqual(await readState(), ['limits', 1]);
    assert.match((await tool.run(2, ...finish)).out, /has not created these consumers of JOBS: C\./);
  });

  it('keeps the backlog of a mirror in the restore of a backup that exceeds its lifted limit @quick', async () => {
    await withClient(tool.url(), async (client, jsm) => {
      await jsm.streams.add({ name: 'ORIGIN', subjects: ['origin.*'] });
      for (let count = 0; count < 25; count += 1)
        await client.jetstream().publish(count < 5 ? 'origin.needed' : 'origin.other');
      const mirror = { name: 'JOBS', mirror: { name: 'ORIGIN' }, retention: 'interest', max_msgs: 10 };
      await requestApi(
        client,
        'STREAM.CREATE.JOBS',
        withMark('restore', mirror, { retention: 'limits', max_msgs: -1 }),
      );
      await jsm.consumers.add('JOBS', {
        durable_name: 'C',
        ack_policy: AckPolicy.Explicit,
        filter_subject: 'origin.needed',
      });
      await eventually(async () => assert.deepEqual(await readState(), ['limits', 25]));
      await tool.run(0, 'backup', '--directory', 'backups');
      await jsm.streams.delete('JOBS');
      await tool.run(0, 'restore', '--stream', 'JOBS', '--yes', '--directory', 'backups');
      assert.deepEqual((await jsm.streams.info('JOBS', { subjects_filter: '>' })).state.subjects, {
        'origin.needed': 5,
      });
    });
  });

  it('is neither saved nor opened through its mark while it is closed', async () => {
    await upload({ subjects: ['_JETSTREAM_BACKUP_PAUSED_1_UPLOAD_0'] });
    await tool.run(1, 'backup', '--directory', 'backups');
    await tool.run(1, ...finish, '--confirm', 'JOBS');
    assert.deepEqual(await readState(), ['limits', 0]);
  });
});

for (const version of natsServerVersions.slice(-2)) {
  describe(`an interest mirror whose restore is killed on a cluster of nats-server ${version} @versions`, () => {
    const tool = useConfigurationTool();
    let cluster: Cluster;
    let client: NatsConnection;
    const readStream = () => requestApi<StreamInfo>(client, 'STREAM.INFO.JOBS');
    beforeEach(async () => {
      cluster = await startCluster({ version });
      client = await connect({ servers: cluster.url });
      tool.select(cluster.url);
      tool.write({
        'stream_ORIGIN.json': { name: 'ORIGIN', subjects: ['origin.*'] },
        'stream_JOBS.json': {
          name: 'JOBS',
          mirror: { name: 'ORIGIN' },
          retention: 'interest',
          num_replicas: 3,
          max_msgs: 100,
        },
        'stream_JOBS_consumer_C.json': { durable_name: 'C', ack_policy: 'explicit', filter_subject: 'origin.needed' },
      });
      await tool.apply(0);
      await publish('needed', 50);
      await tool.run(0, 'backup', '--directory', 'first');
      await requestApi(client, 'STREAM.DELETE.JOBS');
    });
    afterEach(async () => {
      await client.close();
      await cluster.stop();
    });

    async function killRestore(): Promise<void> {
      let isUploaded = false;
      const at = (text: string) =>
        (isUploaded ||= text.includes('STREAM.RESTORE.JOBS')) &&
        /STREAM.UPDATE.JOBS[^]*"retention":"interest"/.test(text);
      await runWithHold(
        tool,
        { url: cluster.url, at, meanwhile: 'kill' },
        'restore',
        '--stream',
        'JOBS',
        '--yes',
        '--directory',
        'first',
      );
      tool.select(cluster.servers[2]!.url);
    }

    async function publish(subject: string, length: number): Promise<void> {
      const acks = await Promise.all(Array.from({ length }, () => client.jetstream().publish(`origin.${subject}`)));
      await eventually(async () =>
        assert.equal((await readStream()).state.last_seq, Math.max(...acks.map(({ seq }) => seq))),
      );
    }

    async function assertFinished(): Promise<void> {
      await tool.run(0, 'drift', 'nats');
      const { state } = await requestApi<StreamInfo>(client, 'STREAM.INFO.JOBS', { subjects_filter: '>' });
      assert.deepEqual(state.subjects, { 'origin.needed': 50 });
    }

    it('is saved with its own values, reported and finished on another machine', async () => {
      await killRestore();
      await publish('other', 200);
      const report =
        /restore of stream JOBS is in progress or did not finish, so the stream has retention limits instead of interest and max_msgs -1 instead of 100[^]*--resolve finish/;
      assert.match((await tool.run(0, 'backup', '--directory', 'nightly')).out, report);
      assertOwnValuesIn(tool, 'nightly');
      await tool.run(0, 'export', 'exported');
      assertOwnValuesIn(tool, 'exported');
      assert.match((await tool.run(3, 'drift', 'nats')).out, report);
      assert.match((await tool.run(8, 'assess', '--directory', 'nightly')).out, report);
      assert.match((await tool.run(3, 'restore', '--existing', 'skip', '--yes', '--directory', 'nightly')).out, report);
      await tool.run(0, ...finish, '--directory', 'nightly', '--confirm', 'JOBS');
      await assertFinished();
    });

    it('is finished with its record through another server, although no other stream identifies the cluster', async () => {
      await requestApi(client, 'STREAM.DELETE.ORIGIN');
      await killRestore();
      await tool.run(0, ...finish, '--directory', 'first', '--confirm', 'JOBS');
      rmSync(tool.folder('nats', 'stream_ORIGIN.json'));
      await assertFinished();
    });
  });
}

describe(`an interest mirror whose restore is killed before its memory consumer on nats-server ${newestV1Version}`, () => {
  const tool = useToolWithServer(newestV1Version);

  it('loses no copy in the restore of a later backup', () =>
    withClient(tool.url(), async (client, jsm) => {
      tool.write({
        'stream_ORIGIN.json': { name: 'ORIGIN' },
        'stream_JOBS.json': { name: 'JOBS', mirror: { name: 'ORIGIN' }, retention: 'interest' },
        'stream_JOBS_consumer_C.json': { durable_name: 'C', ack_policy: 'explicit', mem_storage: true },
      });
      await tool.apply(0);
      await tool.run(0, 'backup', '--directory', 'first');
      await jsm.streams.delete('JOBS');
      const restore = ['restore', '--stream', 'JOBS', '--yes', '--directory'];
      await runWithHold(tool, { url: tool.url(), at: createsConsumer, meanwhile: 'kill' }, ...restore, 'first');
      await tool.run(0, 'backup', '--stream', 'JOBS', '--directory', 'nightly');
      await jsm.streams.delete('JOBS');
      await client.jetstream().publish('ORIGIN');
      await tool.run(0, ...restore, 'nightly');
      await tool.apply(3);
      await tool.run(0, ...finish, '--confirm', 'JOBS');
      await eventually(async () => assert.equal((await jsm.consumers.info('JOBS', 'C')).num_pending, 1));
      await tool.run(0, 'drift', 'nats');
    }));
});
