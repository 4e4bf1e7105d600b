import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { StorageType } from 'nats';
import { readManifest } from '../../../src/engine/backupSet/manifest/manifestFile';
import { applyConfiguration, planConfiguration } from '../../../src/engine/jobs/recreate/configurationOperations';
import { planRestore } from '../../../src/engine/jobs/restore/plan/planRestore';
import { discardRestorePlan } from '../../../src/engine/jobs/restore/plan/restorePlan';
import type { ConnectionSettings } from '../../../src/engine/model';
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
import { startNatsServer, type NatsServer } from '../../support/servers/natsServer';
import { natsServerVersions, newestV1Version, newestVersion } from '../../support/servers/tools';
import { withClient } from '../../support/streams/sampleStreams';

const oldestVersion = '2.9.10';
const hubVersion = newestV1Version;

if ([oldestVersion, hubVersion, newestVersion].every((version) => natsServerVersions.includes(version))) {
  describe('a JetStream API that is handled by a server other than the connected one', () => {
    const temp = useTempDir();
    let hub: Cluster;
    const leaves: NatsServer[] = [];
    let address: string;
    let newestViaHubSettings: ConnectionSettings;
    let hubViaNewestSettings: ConnectionSettings;
    let hubViaOldestSettings: ConnectionSettings;

    // A standalone leaf node reports a cluster only if it has a server name.
    const startLeaf = async (version: string, domain: string, name = '') => {
      const remote = `leafnodes { remotes: [{ url: "nats-leaf://${address}" }] }`;
      const leaf = await startNatsServer({ version, domain, config: `${name}\n${remote}` });
      leaves.push(leaf);
      return leaf.url;
    };

    before(async () => {
      const restrictedUser = '{ user: little, password: little, permissions { publish { deny: "$JS.*.API.INFO" } } }';
      const users = `authorization { users [{ user: all, password: all }, ${restrictedUser}] }\nno_auth_user: all`;
      const config = `leafnodes { listen: "127.0.0.1:-1" }\n${users}`;
      hub = await startCluster({ version: hubVersion, domain: 'hub', config });
      address = /leafnode connections on (\S+)/.exec(hub.servers[0]?.log() ?? '')?.[1] ?? '';
      const newestUrl = await startLeaf(newestVersion, 'newest', 'server_name: lone');
      const oldUrl = await startLeaf(oldestVersion, 'old');
      const settingsVia = (url: string, domain: string) => ({ ...plainSettings(url), apiPrefix: `$JS.${domain}.API` });
      newestViaHubSettings = settingsVia(hub.url, 'newest');
      hubViaNewestSettings = settingsVia(newestUrl, 'hub');
      hubViaOldestSettings = settingsVia(oldUrl, 'hub');
      for (const { servers, apiPrefix } of [newestViaHubSettings, hubViaNewestSettings, hubViaOldestSettings]) {
        const requestInfo = () => withClient(`nats://${servers[0]}`, (nc) => nc.request(`${apiPrefix}.INFO`));
        await eventually(requestInfo);
      }
      const createFilledStreams = (url: string, prefix: string) =>
        withClient(url, async (nc, jsm) => {
          for (const storage of [StorageType.File, StorageType.Memory]) {
            await jsm.streams.add({ name: `${prefix}-${storage}`, storage });
            for (let id = 0; id < 20; id += 1)
              await eventually(() => nc.jetstream().publish(`${prefix}-${storage}`, `${id}`));
          }
        });
      await createFilledStreams(hub.url, 'HUB');
      await createFilledStreams(newestUrl, 'LEAF');
    });
    after(async () => {
      await Promise.all([...leaves, hub].map((each) => each.stop()));
    });

    const backUp = async (from: ConnectionSettings) => {
      const { result } = await runBackup(backupRequest(from, temp('sets')));
      const set = result.directory ?? '';
      const streams = result.streams.map(({ name, outcome, format, verified }) => [name, outcome, format, verified]);
      return { set, streams, version: (await readManifest(set)).server.version };
    };

    it(`backs up with the features of the ${newestVersion} leaf node when connected to a ${hubVersion} hub, and converts the backup only for the hub`, async () => {
      const { set, ...found } = await backUp(newestViaHubSettings);
      const expected = ['backedUp', 'v2', true];
      assert.deepEqual(found, {
        streams: [
          ['LEAF-file', ...expected],
          ['LEAF-memory', ...expected],
        ],
        version: newestVersion,
      });

      const planForHub = (await finishRun((ctx) => planRestore(restoreRequest(hubViaNewestSettings, set), ctx))).result;
      await discardRestorePlan(planForHub);
      assert.deepEqual(
        planForHub.streams.map(({ action, upload, error }) => [action, upload?.summary.format, error?.code]),
        [
          ['restore', 'v1', undefined],
          ['refused', 'v1', 'notSupported'],
        ],
      );

      await withClient(leaves[0]?.url ?? '', async (_, jsm) => {
        for (const name of ['LEAF-file', 'LEAF-memory']) await jsm.streams.delete(name);
      });
      const { result } = await runRestore(restoreRequest(newestViaHubSettings, set));
      assert.deepEqual(
        result.streams.map(({ outcome, error }) => [outcome, error]),
        [
          ['restored', undefined],
          ['restored', undefined],
        ],
      );
    });

    it(`backs up with the features of the ${hubVersion} hub when connected to a ${newestVersion} leaf node`, async () => {
      const { streams, version } = await backUp(hubViaNewestSettings);
      const memory = ['HUB-memory', 'backedUp', 'v2', true];
      assert.deepEqual(streams, [['HUB-file', 'backedUp', 'v1', true], memory]);
      assert.equal(version, hubVersion);
    });

    it('detects the version of the API server even if the user may not read the account info', async () => {
      const credentials = { user: 'little', password: 'little' };
      const { streams, version } = await backUp({ ...newestViaHubSettings, credentials });
      assert.deepEqual([streams[1], version], [['LEAF-memory', 'backedUp', 'v2', true], newestVersion]);
    });

    it(`validates a configuration for the ${hubVersion} cluster or the standalone ${newestVersion} server, not for the connected server`, async () => {
      const source = temp('stream_NEW.json');
      writeFileSync(source, JSON.stringify({ name: 'NEW', num_replicas: 3, compression: 's2' }));
      const planFor = async (settings: ConnectionSettings) => {
        const request = { settings, source, updateStreams: true };
        const { serverVersion, items } = (await finishRun((ctx) => planConfiguration(request, ctx))).result;
        const { action, error, changes } = items[0]?.change ?? {};
        const rejectedFields = changes?.flatMap(({ field, reason }) => (reason === undefined ? [] : [field]));
        return [serverVersion, action, error?.message, rejectedFields];
      };
      assert.deepEqual(await planFor(hubViaOldestSettings), [hubVersion, 'create', undefined, []]);
      assert.deepEqual(await planFor(newestViaHubSettings), [newestVersion, 'refused', undefined, ['num_replicas']]);
      assert.deepEqual(await planFor({ ...hubViaNewestSettings, apiPrefix: '$JS.API' }), [
        newestVersion,
        'refused',
        undefined,
        ['num_replicas'],
      ]);
    });

    it('does not apply a plan if a different server handles the API behind the same connected server', async () => {
      const source = temp('stream_NEW.json');
      writeFileSync(source, JSON.stringify({ name: 'NEW' }));
      const request = { settings: newestViaHubSettings, source, updateStreams: true };
      const plan = (await finishRun((ctx) => planConfiguration(request, ctx))).result;
      await leaves[0]?.stop();
      const otherLeafUrl = await startLeaf(newestVersion, 'newest');
      await eventually(() => withClient(hub.url, (nc) => nc.request('$JS.newest.API.INFO')));
      await withClient(otherLeafUrl, (_, jsm) => jsm.streams.add({ name: 'LEAF-file' }));
      const applyRequest = { settings: newestViaHubSettings, confirmed: [], undoFolder: temp('undo') };
      await assert.rejects(
        finishRun((ctx) => applyConfiguration(applyRequest, plan, ctx)),
        {
          code: 'changedMeanwhile',
        },
      );
    });
  });
}
