import assert from 'node:assert/strict';
import { AckPolicy, nanos, type JetStreamManager } from 'nats';
import { textOfWarning } from '../../../src/engine/jobs/run/planNotes';
import type { BackupRequest } from '../../../src/engine';
import type { ListedStream } from '../../../src/engine/jobs/backup/buildBackupManifest';
import type { DataBackupRun } from '../../../src/engine/jobs/backup/backupRequest';
import { removeDeadReaders } from '../../../src/engine/jobs/backup/increments/removeDeadReaders';
import { backupConfiguration } from '../../../src/engine/jobs/configuration/backupConfiguration';
import { assessBackup } from '../../../src/engine/jobs/backup/assessBackup';
import { connectForRun } from '../../../src/engine/jobs/server/connectForRun';
import { JetStreamApi } from '../../../src/engine/nats/api/jetstreamApi';
import { generateBackupConsumerName } from '../../../src/engine/nats/connection/readOnly';
import { useSuiteTempDir } from '../../support/disk/tempDir';
import { setKeys, testKey, useKeys } from '../../support/encryption/testKeys';
import { backUpWithPauses } from '../../support/engine/backUpWithPauses';
import { backupRequest, finishRun, plainSettings, runBackup } from '../../support/engine/engineRun';
import { useChain } from '../../support/engine/useChain';
import { eventually } from '../../support/eventually';
import { eachCluster } from '../../support/servers/cluster';
import { eachServer } from '../../support/servers/eachServer';
import { runNatsCliOrThrow } from '../../support/servers/natsCli';
import { hasArchiveV2 } from '../../support/servers/tools';
import { watchRequests } from '../../support/servers/watchRequests';
import { withClient } from '../../support/streams/sampleStreams';

const neverAborted = new AbortController().signal;

/** Creates a consumer like the one with which a backup reads messages. It does not expire during a test. */
const addReader = (jsm: JetStreamManager, stream: string, name = generateBackupConsumerName()) =>
  jsm.consumers.add(stream, {
    name,
    ack_policy: AckPolicy.None,
    mem_storage: true,
    num_replicas: 1,
    inactive_threshold: nanos(3_600_000),
  });

eachCluster('a temporary consumer whose server has crashed', (cluster) => {
  const folder = useSuiteTempDir();
  const streams = ['FULL', 'CHAIN', 'BARE', 'MIXED'];
  const deadReader = generateBackupConsumerName();
  const liveReader = generateBackupConsumerName();
  const settings = () => plainSettings(cluster().url);
  const listNames = (stream: string) =>
    withClient(cluster().url, async (nc) => {
      const reply = await nc.request(`$JS.API.CONSUMER.NAMES.${stream}`, '', { timeout: 5000 });
      return (reply.json<{ consumers: string[] | null }>().consumers ?? []).sort();
    });

  async function backUp(stream: string, extra: Partial<BackupRequest> = {}) {
    const { result } = await runBackup(backupRequest(settings(), folder(stream), { streams: [stream], ...extra }));
    assert.equal(assessBackup(result).status, 'ok', assessBackup(result).details.join('\n'));
    return result.streams[0];
  }

  /** The servers choose the placement, so it may take several tries. */
  async function placeReader(jsm: JetStreamManager, stream: string, name: string, server: string): Promise<void> {
    for (;;) {
      await addReader(jsm, stream, name);
      if ((await jsm.consumers.info(stream, name)).cluster?.leader === server) return;
      await jsm.consumers.delete(stream, name);
    }
  }

  before(async () => {
    await withClient(cluster().url, async (nc, jsm) => {
      for (const name of streams) {
        await jsm.streams.add({ name, subjects: [name], num_replicas: 3 });
        await nc.jetstream().publish(name);
      }
      await backUp('CHAIN', { incremental: true });
      for (const name of streams) await placeReader(jsm, name, deadReader, 'n3');
      await placeReader(jsm, 'MIXED', liveReader, 'n1');
    });
    cluster().servers[2]?.signal('SIGKILL');
    await eventually(() =>
      withClient(cluster().url, async (_, jsm) => {
        for (const name of streams) assert.match((await jsm.streams.info(name)).cluster?.leader ?? '', /n[12]/);
        assert.equal((await jsm.streams.list().next()).length, streams.length);
      }),
    );
  });

  it('leaves a full backup complete, which does not remove it', async () => {
    const stream = await backUp('FULL');
    assert.deepEqual([stream?.messages, stream?.missingConsumers], [1, []]);
    assert.deepEqual(await listNames('FULL'), [deadReader]);
  });

  it('is not reported by a configuration backup', async () => {
    const request = { settings: settings(), directory: folder('config'), removeGone: true };
    assert.deepEqual((await finishRun((ctx) => backupConfiguration(request, ctx))).result.failed, []);
  });

  it('is removed by an incremental backup of its own stream, which continues the chain', async () => {
    const stream = await backUp('CHAIN', { incremental: true });
    assert.deepEqual(stream?.increment, { messages: 0 }, stream?.fullBecause);
    assert.deepEqual([await listNames('CHAIN'), await listNames('FULL')], [[], [deadReader]]);
  });

  it('is removed by an incremental backup that saves no consumers', async () => {
    await backUp('BARE', { incremental: true, consumers: false });
    assert.deepEqual(await listNames('BARE'), []);
  });

  it('is removed without the temporary consumer of a running backup', async () => {
    await backUp('MIXED', { incremental: true });
    assert.deepEqual(await listNames('MIXED'), [liveReader]);
  });

  it('is distinguished from a consumer that only missed the listing', async () => {
    const api = await JetStreamApi.open(await connectForRun(settings(), neverAborted));
    try {
      const request = backupRequest(settings(), folder('unused'), { incremental: true });
      const run = { api, request, signal: neverAborted, emit: () => undefined } as unknown as DataBackupRun;
      const backup = { info: await api.streamInfo('MIXED'), unresponsiveReaders: [liveReader] } as ListedStream;
      await removeDeadReaders(run, [backup]);
    } finally {
      await api.connection.close();
    }
    assert.ok((await listNames('MIXED')).includes(liveReader));
  });
});

eachServer('the temporary consumer of another backup', (server, version) => {
  const chain = useChain(() => server().url);
  const { folder, withServer, request, publish, backUp, observe, plan, replaceFrom, verify } = chain;
  const addReaderToLog = () => withServer((_, jsm) => addReader(jsm, 'LOG'));
  useKeys([], []);

  for (const isEncrypted of [false, true]) {
    it(`is not saved in ${isEncrypted ? 'an encrypted' : 'an unencrypted'} snapshot`, async () => {
      if (isEncrypted) setKeys([testKey], [testKey]);
      const config = { durable_name: 'WORKER', ack_policy: 'explicit' };
      await request('CONSUMER.DURABLE.CREATE.LOG.WORKER', { stream_name: 'LOG', config });
      await request('STREAM.MSG.DELETE.LOG', { seq: 100 });
      const state = await observe();
      await addReaderToLog();
      const { set, stream } = await backUp();
      assert.deepEqual([stream.compared, stream.missingConsumers, stream.error], ['equal', [], undefined]);
      assert.equal((await verify(set)).archives[0]?.consumers, 1);
      assert.deepEqual(await replaceFrom(set), state);
    });
  }

  it('is not a difference in the restore of a snapshot by the NATS CLI', async function () {
    if (!hasArchiveV2(version)) this.skip();
    await addReaderToLog();
    await runNatsCliOrThrow(['--server', server().url, 'stream', 'backup', 'LOG', folder('cli'), '--no-progress']);
    assert.equal((await verify(folder('cli'))).archives[0]?.consumers, 0);
    await replaceFrom(folder('cli'));
  });

  it('is not announced as deleted by a replace', async () => {
    const { set } = await backUp();
    await addReaderToLog();
    const { streams } = await plan(set, { streams: ['LOG'], existing: 'replace' });
    assert.doesNotMatch(streams[0]?.warnings.map(textOfWarning).join('\n') ?? assert.fail(), /jetstream-backup-reader/);
  });

  it('does not force a full backup if it is created after the listing', async () => {
    await backUp();
    await publish(1);
    const options = backupRequest(plainSettings(server().url), folder('sets'), { incremental: true });
    const [stream] = (await backUpWithPauses(options, { beforeIncrement: addReaderToLog })).result.streams;
    assert.deepEqual(stream?.increment, { messages: 1 }, stream?.fullBecause);
  });
});

eachServer('a backup that gets no reply to the creation of its temporary consumer', (server, version) => {
  const { folder, publish, backUp } = useChain(() => server().url);

  it('deletes the consumer and takes a snapshot', async function () {
    // The test waits for a timeout of 20 seconds, and no server behavior is involved.
    if (!hasArchiveV2(version)) this.skip();
    await backUp();
    await publish(1);
    const { subjects, connection } = await watchRequests(server().url);
    try {
      const afterConsumerCreation = () => eventually(() => assert.match(subjects.join(), /CONSUMER\.DELETE\.LOG/));
      const options = backupRequest(plainSettings(server().url), folder('sets'), { incremental: true });
      const [stream] = (await backUpWithPauses(options, { afterConsumerCreation })).result.streams;
      assert.deepEqual([stream?.outcome, stream?.messages, stream?.increment], ['backedUp', 101, undefined]);
    } finally {
      await connection.close();
    }
  });
});
