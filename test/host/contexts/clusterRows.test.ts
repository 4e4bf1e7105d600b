import assert from 'node:assert/strict';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { connect } from 'nats';
import { workspace } from 'vscode';
import { buildProbeStream } from '../../../src/engine/jobs/restore/plan/space/spaceProbe';
import { useCleanUp } from '../../support/disk/cleanUp';
import { useTempDir } from '../../support/disk/tempDir';
import { eventually } from '../../support/eventually';
import { startCluster, type Cluster } from '../../support/servers/cluster';
import { natsServerVersions } from '../../support/servers/tools';
import { createInterruptedRestores } from '../../support/streams/interruptedRestores';
import { withClient } from '../../support/streams/sampleStreams';
import { writeContextFiles } from '../../support/vscode/contextFiles';
import { ContextsTreeDriver } from '../../support/vscode/trees/contextsTreeDriver';

const context = 'cluster-rows';
const backupFolder = join(workspace.workspaceFolders?.[0]?.uri.fsPath ?? '', 'jetstream-backups', context);

describe('Contexts tree rows of a cluster', () => {
  const cleanUp = useCleanUp();
  const temp = useTempDir();
  let cluster: Cluster;
  let tree: ContextsTreeDriver;

  beforeEach(async () => {
    const config = (server: string) => `server_tags: [${server}]`;
    cluster = cleanUp(await startCluster({ version: natsServerVersions.at(-1) ?? '', config }), (each) => each.stop());
    writeContextFiles(temp(), { [context]: { url: cluster.url } });
    tree = cleanUp(new ContextsTreeDriver(temp()), (each) => Promise.resolve(each.dispose()));
  });
  afterEach(() => rmSync(backupFolder, { recursive: true, force: true }));

  /** Creates the streams THREE, with a consumer, and OTHER. Returns the leader of THREE. */
  const createReplicatedStreams = () =>
    withClient(cluster.url, async (_, jsm) => {
      await jsm.streams.add({ name: 'THREE', subjects: ['three'], num_replicas: 3 });
      await jsm.streams.add({ name: 'OTHER', subjects: ['other'], num_replicas: 3 });
      await jsm.consumers.add('THREE', { durable_name: 'READER' });
      return (await jsm.streams.info('THREE')).cluster?.leader ?? '';
    });

  it('list the leader and the replicas of a stream', async () => {
    const leader = await createReplicatedStreams();
    const followers = ['n1', 'n2', 'n3'].filter((name) => name !== leader);
    await eventually(async () => {
      assert.deepEqual(await tree.rows(context), [
        'Account | 2 streams · 0 B',
        'Configuration files | click to export',
        'OTHER | 0 messages',
        'THREE | 0 messages',
      ]);
      assert.deepEqual(await tree.rows(context, 'THREE'), [`3 replicas | leader ${leader}`, 'READER | 0 pending']);
      assert.deepEqual(await tree.rows(context, 'THREE', '3 replicas'), [
        `${leader} | leader`,
        ...followers.map((name) => `${name} | current`),
      ]);
    });
    assert.deepEqual(await tree.rows(), [context]);
    assert.match(await tree.tooltip(context, 'THREE'), /Replicas: 3/);
    assert.ok((await tree.tooltip(context, 'THREE', '3 replicas')).endsWith(`Cluster: ${cluster.name}`));
  });

  it('show the replica warning instead of the drift decoration if a stream has both', async () => {
    const leader = await createReplicatedStreams();
    const expectDecoration = (kind: RegExp, ...path: string[]) =>
      eventually(async () => assert.match(await tree.readDecoration(context, ...path), kind));
    await tree.rows(context, 'THREE');
    mkdirSync(join(backupFolder, 'config'), { recursive: true });
    const config = { name: 'THREE', subjects: ['three', 'four'], num_replicas: 3 };
    writeFileSync(join(backupFolder, 'config', 'stream_THREE.json'), JSON.stringify(config));
    await expectDecoration(/^differs$/, 'THREE');
    await expectDecoration(/^withoutFile$/, 'THREE', 'READER');

    // The tree is connected to n1, so that server keeps running.
    const lost = leader === 'n2' ? 'n3' : 'n2';
    await cluster.servers[Number(lost.slice(1)) - 1]?.stop();
    // OTHER is never expanded, so its decoration can only come from the stream listing.
    await expectDecoration(/^(offline|lagging)Replica$/, 'OTHER');
    await expectDecoration(/^(offline|lagging)Replica$/, 'THREE');
    await eventually(async () => {
      const replicas = await tree.rows(context, 'THREE', '3 replicas');
      assert.match(replicas.join('\n'), new RegExp(`^${lost} \\| (offline|lagging|not current)`, 'm'));
    });
  });

  it('show a placement probe as safe to delete, and do not count it as down', async () => {
    const probe = buildProbeStream({ name: 'THREE' }, 1024);
    // The tree is connected to n1, so that server keeps running.
    await withClient(cluster.url, (_, jsm) =>
      jsm.streams.add({ name: probe.name, placement: { cluster: '', tags: ['n3'] } }),
    );
    await cluster.servers[2]?.stop();
    await eventually(async () => {
      assert.ok((await tree.rows(context)).includes(`${probe.name} | safe to delete`));
      assert.deepEqual(await tree.rows(), [context]);
    });
    assert.equal(await tree.readDecoration(context, probe.name), '');
    assert.match(await tree.tooltip(context, probe.name), /safe to delete/);
  });

  it('explain the leftovers of a failed restore', async () => {
    const restoring = cleanUp(await connect({ servers: cluster.url }), (nc) => nc.close());
    await createInterruptedRestores(cluster.url, restoring, temp('backups'));
    const expectNote = (stream: string, note: RegExp) =>
      eventually(async () => assert.match(await tree.tooltip(context, stream, 'Restore failed or in progress'), note));
    await expectNote('NAME', /The name is in use, but the stream does not exist: a restore failed or is in progress$/);
    await expectNote('SAVED', /Contains \d+ messages and accepts no new ones/);
  });
});
