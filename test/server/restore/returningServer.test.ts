import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { BackupError } from '../../../src/engine/errors';
import { planRestore } from '../../../src/engine/jobs/restore/plan/planRestore';
import { restore } from '../../../src/engine/jobs/restore/restore';
import { JetStreamApi } from '../../../src/engine/nats/api/jetstreamApi';
import { withApi } from '../../../src/engine/jobs/server/withApi';
import { neverAborted } from '../../../src/engine/util/async/abort';
import { useTempDir } from '../../support/disk/tempDir';
import { backupRequest, finishRun, plainSettings, restoreRequest, runBackup } from '../../support/engine/engineRun';
import { eventually } from '../../support/eventually';
import { eachCluster } from '../../support/servers/cluster';
import { hasArchiveV2 } from '../../support/servers/tools';
import { deleteStream, withClient } from '../../support/streams/sampleStreams';

// A real server does this for about a second, and its reply races with that of the cluster. The tests replay its reply.
eachCluster('a restore while a returning server responds for the deleted stream', (cluster, version) => {
  /** The steps that read the stream, in order. */
  const steps = ['the check of the name', ...(hasArchiveV2(version) ? [] : ['the crash protection']), 'the comparison'];
  const temp = useTempDir();
  afterEach(() => mock.restoreAll());

  /** Creates a stream with one message. */
  const createStream = (name: string) =>
    withClient(cluster().url, async (_, jsm) => {
      await jsm.streams.add({ name, subjects: [name] });
      await publish(name);
    });
  const publish = (subject: string) =>
    withClient(cluster().url, (nc) => eventually(() => nc.jetstream().publish(subject, 'order')));

  /** Backs up and deletes a stream with two messages, and plans its restore. `outdated` is its info after one message. */
  async function prepareRestore(name: string) {
    const settings = plainSettings(cluster().url);
    await createStream(name);
    const outdated = await withApi({ settings }, neverAborted, (api) => api.streamInfo(name));
    await publish(name);
    const { result } = await runBackup(backupRequest(settings, temp(name), { streams: [name] }));
    await deleteStream(cluster().url, name);
    const request = restoreRequest(settings, result.directory ?? '');
    const plan = (await finishRun((ctx) => planRestore(request, ctx))).result;
    const run = async () => (await finishRun((ctx) => restore(request, plan, ctx))).result.streams[0];
    return { outdated, run };
  }

  for (const [index, step] of steps.entries()) {
    it(`succeeds if that server responds to ${step}`, async () => {
      const { outdated, run } = await prepareRestore(`ORDERS${index}`);
      const streamInfo = mock.method(JetStreamApi.prototype, 'streamInfo');
      streamInfo.mock.mockImplementationOnce(() => Promise.resolve(outdated), index);
      const result = await run();
      assert.deepEqual([result?.error, result?.compared, result?.actual?.messages], [undefined, 'equal', 2]);
    });
  }

  it('reports missing messages even if later replies have more', async () => {
    const { outdated, run } = await prepareRestore('GROWN');
    const grown = { ...outdated, state: { ...outdated.state, messages: 3, lastSeq: 3n } };
    const streamInfo = mock.method(JetStreamApi.prototype, 'streamInfo', () => Promise.resolve(grown));
    streamInfo.mock.mockImplementationOnce(() => Promise.reject(new BackupError('streamNotFound', 'Not found.')), 0);
    streamInfo.mock.mockImplementationOnce(() => Promise.resolve(outdated), steps.indexOf('the comparison'));
    const result = await run();
    assert.deepEqual([result?.compared, result?.actual?.messages], ['differs', 1]);
  });

  it('fails if another client has really created the stream', async () => {
    const { run } = await prepareRestore('TAKEN');
    await createStream('TAKEN');
    const result = await run();
    assert.deepEqual([result?.error?.code, result?.leftBehind], ['streamExists', 'nothing']);
  });
});
