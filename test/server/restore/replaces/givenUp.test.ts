import assert from 'node:assert/strict';
import type { ConnectionSettings, StreamInfo } from '../../../../src/engine/model';
import { connectForRun } from '../../../../src/engine/jobs/run/connectForRun';
import { JetStreamApi } from '../../../../src/engine/nats/api/jetstreamApi';
import { planRestore } from '../../../../src/engine/jobs/restore/planRestore';
import { replaceStreams } from '../../../../src/engine/jobs/replace/replaceStreams';
import { useTempDir } from '../../../support/disk/tempDir';
import { backupRequest, finishRun, plainSettings, restoreRequest, runBackup } from '../../../support/engine/engineRun';
import { eventually } from '../../../support/eventually';
import { startCluster } from '../../../support/servers/cluster';
import { natsServerVersions } from '../../../support/servers/tools';
import { readStream, withClient } from '../../../support/streams/sampleStreams';

const never = new AbortController().signal;

describe('a stream whose only server is gone', () => {
  const temp = useTempDir();
  // Side by side: most of it is waiting for servers that do not answer.
  it('is given up for its backup, once that is confirmed', async () => {
    await Promise.all(natsServerVersions.map(giveUpOn));
  });

  const giveUpOn = async (version: string) => {
    const folder = (name: string) => temp(`${name}-${version}`);
    const cluster = await startCluster({ version, small: ['n3'], config: (server) => `server_tags: [${server}]` });
    try {
      const settings = plainSettings(cluster.url);
      await withClient(cluster.url, async (nc, jsm) => {
        const placement = { cluster: cluster.name, tags: ['n3'] };
        await jsm.streams.add({ name: 'LOST', subjects: ['lost'], placement });
        await eventually(() => nc.jetstream().publish('lost', 'one'));
      });
      const before = await readStream(cluster.url, 'LOST');
      const { result: saved } = await runBackup(backupRequest(settings, folder('sets'), { streams: ['LOST'] }));
      // One that ends by itself tells the others, and they list what it had as offline, with its configuration.
      const isTold = version !== natsServerVersions[0];
      await (isTold ? cluster.servers[2]?.end() : cluster.servers[2]?.stop());
      // It may have led the others.
      await eventually(() => withClient(cluster.url, (_, jsm) => jsm.getAccountInfo()));

      assert.deepEqual(await listed(settings), { streams: [], offline: isTold ? ['LOST'] : [], missing: ['LOST'] });

      const source = saved.directory ?? '';
      const plan = async (more: Parameters<typeof restoreRequest>[2]) => {
        const request = restoreRequest(settings, source, { cleanUp: ['LOST'], ...more });
        return { request, plan: (await finishRun(planRestore(request, never))).result };
      };
      const left = await plan({});
      assert.match(left.plan.streams[0]?.error?.message ?? '', /LOST is there, but no server that holds it answers/);
      const same = await plan({ existing: 'replace' });
      assert.match(same.plan.streams[0]?.error?.message ?? '', /not given up for a restore that may fail.*tags n3/);

      const overrides = { config: { placement: null } };
      const { request, plan: made } = await plan({ existing: 'replace', overrides });
      assert.match(made.streams[0]?.warnings[0] ?? '', /What they have is given up/);
      const places = { safetyFolder: folder('safe'), toolVersion: '0.0.0' };
      const { result } = await finishRun(replaceStreams({ ...request, ...places }, made, never));
      const [stream] = result.streams;
      assert.deepEqual([stream?.outcome, stream?.compared], ['restored', 'equal'], stream?.error?.message);
      assert.deepEqual(stream?.replaced, { now: 'replaced', steps: [{ step: 'delete' }, { step: 'restore' }] });
      assert.deepEqual(await readStream(cluster.url, 'LOST'), before);
    } finally {
      await cluster.stop();
    }
  };
});

async function listed(settings: ConnectionSettings) {
  const api = await JetStreamApi.open(await connectForRun(settings, never));
  const { streams, offline, missing } = await api.listStreams().finally(() => api.connection.close());
  const names = (infos: readonly StreamInfo[]) => infos.map(({ config }) => config.name);
  return { streams: names(streams), offline: names(offline), missing };
}
