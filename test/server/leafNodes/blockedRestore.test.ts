import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { JetStreamApi } from '../../../src/engine/nats/api/jetstreamApi';
import { findBlockedRestoreSubjects } from '../../../src/engine/nats/api/findBlockedRestoreSubjects';
import { connectServer } from '../../../src/engine/nats/connection/connect';
import { isServerVersionAtLeast } from '../../../src/engine/util/serverVersion';
import { useCleanUp } from '../../support/disk/cleanUp';
import { backUpStream, planReplace, readPayloads, runReplace } from '../../support/engine/replaceRun';
import { useTool } from '../../support/engine/useTool';
import { eventually } from '../../support/eventually';
import { eachServerTiered } from '../../support/servers/eachServer';
import { startHubAndLeaf } from '../../support/servers/hubAndLeaf';
import { startNatsServer } from '../../support/servers/natsServer';
import { deleteStream, withClient } from '../../support/streams/sampleStreams';

eachServerTiered('a connection that cannot restore', (server) => {
  const tool = useTool();
  const cleanUp = useCleanUp();
  const replace = ['restore', '--existing', 'replace', '--confirm', 'ORDERS', '--yes'];

  async function startLeaf(...deniedExports: string[]) {
    const { version } = server();
    // A leaf node reports its name as that of a cluster.
    const options = { leafDomain: 'leaf', leafConfig: 'server_name: leaf', deniedExports };
    return cleanUp(await startHubAndLeaf(version, version, options), (each) => each.stop());
  }
  const targetOf = (url: string) => ['--server', url, '--js-domain', 'hub', '--name', 'test'];
  const publish = (url: string, payload: string) =>
    withClient(url, async (nc, jsm) => {
      await jsm.streams.add({ name: 'ORDERS' });
      await nc.jetstream().publish('ORDERS', payload);
    });

  it('is refused a replace and a repair behind a leaf node that withholds the request @quick', async () => {
    const { hub, leaf } = await startLeaf('$JS.hub.API.STREAM.RESTORE.*');
    const refusal = /no server receives requests to "\$JS.hub.API.STREAM.RESTORE.ORDERS"/;
    await publish(hub.url, 'saved');
    await tool.run(0, 'backup', ...targetOf(leaf.url));
    await deleteStream(hub.url, 'ORDERS');
    await publish(hub.url, 'new');

    assert.match((await tool.run(1, ...replace, ...targetOf(leaf.url))).out, refusal);
    assert.match((await tool.run(3, 'repair', '--confirm', '*', '--yes', ...targetOf(leaf.url))).out, refusal);
    assert.deepEqual(await readPayloads(hub.url, 'ORDERS'), ['new']);
  });

  it('is refused a replace and a restore if a user with a domain lacks the permission @quick', async () => {
    const user = '{ user: app, password: secret, permissions: { publish: { deny: "$JS.API.STREAM.RESTORE.*" } } }';
    const config = `authorization { users: [${user}] }\nno_auth_user: app`;
    const { url } = cleanUp(await startNatsServer({ version: server().version, domain: 'hub', config }), (each) =>
      each.stop(),
    );
    const denial = /no permission to publish to "\$JS.API.STREAM.RESTORE.ORDERS"/;
    await publish(url, 'saved');
    await tool.run(0, 'backup', ...targetOf(url));
    await publish(url, 'new');

    assert.match((await tool.run(1, ...replace, ...targetOf(url))).out, denial);
    assert.deepEqual(await readPayloads(url, 'ORDERS'), ['saved', 'new']);
    await deleteStream(url, 'ORDERS');
    assert.match((await tool.run(1, 'restore', '--yes', ...targetOf(url))).out, denial);
  });

  it('names withheld chunks, and is rolled back over a direct connection', async () => {
    const { hub, settings } = await startLeaf('$JS.SNAPSHOT.RESTORE.>');
    const safetyFolder = tool.folder('sets');
    // The failure of an archive's last chunk would make the tool wait for the server to finish the restore.
    const saved = randomBytes(200_000).toString('hex');
    await publish(hub.url, saved);
    const source = await backUpStream(hub.url, 'ORDERS', safetyFolder);
    await publish(hub.url, 'new');
    const planned = await planReplace(hub.url, 'ORDERS', { source, safetyFolder }, { settings, serverAwayMs: 0 });

    const { error, replaced } = await runReplace(planned);

    assert.equal(replaced?.now, 'onlyInBackup');
    assert.match(error?.message ?? '', /"\$JS.SNAPSHOT.RESTORE.ORDERS.>".* connect directly .* roll back/);
    const direct = [...targetOf(hub.url), '--safety-directory', safetyFolder];
    // The fence of 2.9 has no metadata, so it cannot prove the server.
    const rollback = isServerVersionAtLeast(hub.version, 10) ? ['--resolve', 'roll-back'] : [replaced.savedIn ?? ''];
    await tool.run(0, 'restore', ...rollback, '--yes', ...direct);
    await publish(hub.url, 'later');
    assert.deepEqual(await readPayloads(hub.url, 'ORDERS'), [saved, 'new', 'later']);
  });

  it('is not assumed while the hub is down', async () => {
    const { hub, settings } = await startLeaf();
    const connection = cleanUp(await connectServer(settings, { purpose: 'transfer' }), (each) => each.close());
    const api = await JetStreamApi.open(connection);
    await hub.stop();
    await eventually(() => assert.rejects(api.streamInfo('ORDERS'), { code: 'jetStreamNotEnabled' }));

    assert.equal(await findBlockedRestoreSubjects(api, 'ORDERS'), undefined);
  });
});
