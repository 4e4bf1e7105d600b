import assert from 'node:assert/strict';
import { textOfWarning } from '../../../../src/engine/jobs/run/planNotes';
import type { ConnectionSettings, StreamInfo } from '../../../../src/engine/model';
import { connectForRun } from '../../../../src/engine/jobs/server/connectForRun';
import { JetStreamApi } from '../../../../src/engine/nats/api/jetstreamApi';
import { planRestore } from '../../../../src/engine/jobs/restore/plan/planRestore';
import { restore } from '../../../../src/engine/jobs/restore/restore';
import { useTempDir } from '../../../support/disk/tempDir';
import { backupRequest, finishRun, plainSettings, restoreRequest, runBackup } from '../../../support/engine/engineRun';
import { eventually } from '../../../support/eventually';
import { startCluster } from '../../../support/servers/cluster';
import { natsServerVersions } from '../../../support/servers/tools';
import { readStream, withClient } from '../../../support/streams/sampleStreams';

const neverAborted = new AbortController().signal;

describe('a stream whose only server is lost', () => {
  const temp = useTempDir();
  it('needs "assumeLost" even if the cluster reports its server as offline, as it does during a restart', async () => {
    await replaceLostStream(natsServerVersions.at(-1) ?? '', true);
  });

  // The versions run concurrently, because most of the time is spent waiting for elections.
  it('can be replaced on every server version', async () => {
    await Promise.all(natsServerVersions.map((version) => replaceLostStream(version, false)));
    await Promise.all(natsServerVersions.slice(0, -1).map((version) => replaceLostStream(version, true)));
  });

  /**
   * Replaces a lost stream in a cluster of the given version.
   *
   * @param isGraceful Whether the server shuts down gracefully, so that the others report it offline immediately.
   */
  const replaceLostStream = async (version: string, isGraceful: boolean) => {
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
      await (isGraceful ? cluster.servers[2]?.end() : cluster.servers[2]?.stop());
      // The stopped server may have been the meta leader, so wait for an election.
      await eventually(() => withClient(cluster.url, (_, jsm) => jsm.getAccountInfo()));

      assert.deepEqual(await listStreamsByStatus(settings), {
        streams: [],
        offline: isGraceful ? ['LOST'] : [],
        missing: ['LOST'],
      });

      const source = saved.directory ?? '';
      const plan = async (requestOverrides: Parameters<typeof restoreRequest>[2]) => {
        const request = restoreRequest(settings, source, {
          confirmedDeletions: ['LOST'],
          assumeLost: ['LOST'],
          ...requestOverrides,
        });
        return { request, plan: (await finishRun((ctx) => planRestore(request, ctx))).result };
      };
      const overrides = { config: { placement: null } };
      const [withoutReplace, unconfirmed, withOriginalPlacement, { request, plan: accepted }] = await Promise.all([
        plan({}),
        plan({ existing: 'replace', overrides, assumeLost: [] }),
        plan({ existing: 'replace' }),
        plan({ existing: 'replace', overrides }),
      ]);
      assert.match(
        withoutReplace.plan.streams[0]?.error?.message ?? '',
        /LOST exists, but none of its servers replied/,
      );
      assert.equal(unconfirmed.plan.streams[0]?.error?.option, 'assumeLost');
      const replaceOptions = { safetyFolder: folder('safe'), toolVersion: '0.0.0' };
      const { result: refused } = await finishRun((ctx) =>
        restore({ ...withOriginalPlacement.request, ...replaceOptions }, withOriginalPlacement.plan, ctx),
      );
      assert.match(refused.streams[0]?.error?.message ?? '', /will not be deleted.* with tags n3/);
      assert.deepEqual((await listStreamsByStatus(settings)).missing, ['LOST']);
      assert.match(
        accepted.streams[0]?.warnings.map(textOfWarning)[0] ?? '',
        /will be deleted without a safety backup/,
      );
      const { result } = await finishRun((ctx) => restore({ ...request, ...replaceOptions }, accepted, ctx));
      const [stream] = result.streams;
      assert.deepEqual([stream?.outcome, stream?.compared], ['restored', 'equal'], stream?.error?.message);
      assert.deepEqual(stream?.replaced, { now: 'replaced', steps: [{ step: 'delete' }, { step: 'restore' }] });
      assert.deepEqual(await readStream(cluster.url, 'LOST'), before);
    } finally {
      await cluster.stop();
    }
  };
});

async function listStreamsByStatus(settings: ConnectionSettings) {
  const api = await JetStreamApi.open(await connectForRun(settings, neverAborted));
  const { streams, offline, missing } = await api.listStreams().finally(() => api.connection.close());
  const names = (infos: readonly StreamInfo[]) => infos.map(({ config }) => config.name);
  return { streams: names(streams), offline: names(offline), missing };
}
