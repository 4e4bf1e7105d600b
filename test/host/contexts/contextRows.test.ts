import assert from 'node:assert/strict';
import { hostname } from 'node:os';
import { RetentionPolicy } from 'nats';
import { env, extensions } from 'vscode';
import { writeFileSync } from 'node:fs';
import { workspace } from 'vscode';
import { withApplyMark } from '../../../src/engine/config/fields/marks';
import { useCleanUp } from '../../support/disk/cleanUp';
import { useTempDir } from '../../support/disk/tempDir';
import { eventually } from '../../support/eventually';
import { assertNoSecret, recognizableCredentials } from '../../support/servers/leaks';
import { runNatsCliOrThrow } from '../../support/servers/natsCli';
import { startNatsServer, type NatsServerOptions } from '../../support/servers/natsServer';
import { natsServerVersions } from '../../support/servers/tools';
import { withClient } from '../../support/streams/sampleStreams';
import { createStreamsOfEveryKind } from '../../support/streams/streamsOfEveryKind';
import { writeContextFiles } from '../../support/vscode/contextFiles';
import { ContextsTreeDriver } from '../../support/vscode/trees/contextsTreeDriver';

const version = natsServerVersions.at(-1) ?? '';

const accounts = `
accounts {
  SHOP {
    jetstream { max_mem: 64MB, max_file: 1GB, max_streams: 20, max_consumers: 100 }
    users [ { user: shop, password: shop } ]
  }
  PLAIN { users [ { user: plain, password: plain } ] }
}`;
const shopUser = { user: 'shop', pass: 'shop' };

describe('Contexts tree rows', () => {
  const cleanUp = useCleanUp();
  const temp = useTempDir();
  const setRefreshSeconds = async (seconds: number | undefined) =>
    await workspace.getConfiguration('jetstream').update('liveRefreshSeconds', seconds, true);
  before(() => setRefreshSeconds(1));
  after(() => setRefreshSeconds(undefined));

  const startServer = async (options: Partial<NatsServerOptions> = {}) =>
    cleanUp(await startNatsServer({ version, ...options }), (server) => server.stop());

  function openTree(contexts: Parameters<typeof writeContextFiles>[1]): ContextsTreeDriver {
    writeContextFiles(temp(), contexts);
    return cleanUp(new ContextsTreeDriver(temp()), (tree) => Promise.resolve(tree.dispose()));
  }

  /** Returns the children of a context that has failed to load, as `label | reason in the tooltip`. */
  async function readErrors(tree: ContextsTreeDriver, context: string): Promise<string[]> {
    const tooltips = await Promise.all((await tree.rows(context)).map((label) => tree.tooltip(context, label)));
    return tooltips.map((text) => text.replace('\n$(warning) ', ' | '));
  }

  it('explain why a context cannot be used', async () => {
    await extensions.getExtension('jetstream-backup.jetstream-backup')?.activate();
    const [server, stalled, stopped] = await Promise.all([
      startServer({ config: accounts }),
      startServer(),
      startServer(),
    ]);
    stalled.signal('SIGSTOP');
    await stopped.stop();
    const tree = openTree({
      damaged: '{ "url": ',
      'no-jetstream': { url: server.url, user: 'plain', password: 'plain' },
      stalled: { url: stalled.url },
      stopped: { url: stopped.url },
      'wrong-user': { url: server.url, user: 'shop', password: 'not-the-password' },
    });
    const remoteNote =
      env.remoteName === undefined
        ? ''
        : `This window is remote, so the address refers to ${hostname()} (${env.remoteName}). `;
    const errors = {
      damaged: 'Invalid context | The file for context "damaged" is not valid JSON: a value is missing (line 1).',
      'no-jetstream':
        "JetStream is not enabled | Reading the JetStream account: JetStream not enabled for account (10039). Use an application's account that has JetStream enabled, not the system account.",
      stalled: `Timed out | cannot connect to 127.0.0.1:${stalled.port}: the connection timed out. Check the address, the network and whether the server is stalled. If the server expects the TLS handshake first, set "tls_first". If the port is for WebSocket, use ws:// or wss://.`,
      stopped: `Connection refused | cannot connect to 127.0.0.1:${stopped.port}: connection refused. ${remoteNote}Start the server or its port forward, or correct the address.`,
      'wrong-user': `Not authorized | cannot connect to 127.0.0.1:${server.port}: the server rejected the user name or password ("Authorization Violation"). Check the context's credentials.`,
    };
    await Promise.all(
      Object.entries(errors).map(([name, error]) =>
        eventually(async () => assert.deepEqual(await readErrors(tree, name), [error])),
      ),
    );
    assert.deepEqual(await tree.rows(), [
      'damaged | damaged file',
      'no-jetstream',
      'stalled | not connected',
      'stopped | not connected',
      'wrong-user | not connected',
    ]);
    assert.match(await tree.tooltip('damaged'), /^damaged\nError: .* is not valid JSON: .*\nFile: \S+$/);
    const rejected = await tree.tooltip('wrong-user');
    assert.match(rejected, /Connection: cannot connect/);
    assert.doesNotMatch(rejected, /not-the-password/);
  });

  it('hide secrets that were pasted into the wrong fields of a context', async () => {
    const seed = recognizableCredentials[0] ?? assert.fail('there is no sample key');
    const address = `127.0.0.1:${(await startServer()).port}`;
    const tree = openTree({
      pasted: { url: `nats://joe:p@ss/word@${address}`, nkey: seed.value, description: seed.value },
    });
    assert.deepEqual(await readErrors(tree, 'pasted'), [
      'Invalid context | "nkey" contains a key instead of a file path; save the key in a file that only you can read. Edit the context.',
    ]);
    assert.deepEqual(await tree.rows(), ['pasted | not connected']);
    const tooltip = await tree.tooltip('pasted');
    assert.ok(tooltip.includes(`Servers: ${address}\n`), tooltip);
    assert.match(tooltip, /Description: …seed…/);
    assertNoSecret(tooltip, { ...seed, secrets: [...seed.secrets, 'ss/word'] }, 'a tooltip');
  });

  it('mark the streams and the context of an apply that did not finish', async () => {
    const { url } = await startServer({});
    await withClient(url, async (_, jsm) => {
      await jsm.streams.add(withApplyMark({ name: 'CLOSED', subjects: ['closed'] }, ['subjects']));
      await jsm.streams.add(withApplyMark({ name: 'OPEN', retention: RetentionPolicy.Interest }, ['retention']));
    });
    const tree = openTree({ shop: { url } });
    assert.deepEqual((await tree.rows('shop')).slice(2), ['CLOSED | rejects publishers', 'OPEN | unfinished apply']);
    assert.deepEqual(await tree.rows(), ['shop | unfinished apply']);
    assert.match(await tree.tooltip('shop', 'OPEN'), /temporary values for retention.*apply the same files again/);
  });

  it('describe the account and each kind of stream and consumer', async () => {
    const { url } = await startServer({ config: accounts });
    await createStreamsOfEveryKind(url, shopUser);
    const tree = openTree({ shop: { url, user: 'shop', password: 'shop' } });
    await eventually(async () =>
      assert.deepEqual(await tree.rows('shop'), [
        'Account | 7 streams · 1.3 MiB',
        'Configuration files | click to export',
        'CACHE | 1 message',
        'KV_settings | 1 key',
        'OBJ_photos | 293 KiB',
        'ORDERS | 1.2K messages',
        'ORDERS_COPY | 1.2K messages',
        'TOGETHER | 1.2K messages',
        'YEAR_2025 | 1 message',
      ]),
    );
    assert.deepEqual(await tree.rows('shop', 'ORDERS'), [
      'DISPATCH | 1.2K pending',
      'PUSHED | 0 pending',
      'passing | 1.2K pending',
    ]);
    const orders = await tree.tooltip('shop', 'ORDERS');
    assert.match(orders, /Subjects: orders\.>\nMessages: 1,200\nBytes: 316 KiB\n/);
    assert.match(orders, /Created: \d{4}-\d\d-\d\d \d\d:\d\d:\d\d$/);
    assert.match(await tree.tooltip('shop', 'TOGETHER'), /Sources: ORDERS, CACHE\n/);
    assert.match(await tree.tooltip('shop', 'ORDERS', 'DISPATCH'), /Delivered up to: stream sequence 5, /);
    assert.match(
      await tree.tooltip('shop', 'Account'),
      /1\.3 MiB of 1\.0 GiB\nMemory storage: 26 B of 64 MiB\nStreams: 7 of 20\nConsumers: 6 of 100\n/,
    );
    assert.match(await tree.tooltip('shop', 'ORDERS', 'DISPATCH'), /1,195 pending · 5 unacknowledged/);
    assert.match(await tree.tooltip('shop', 'ORDERS', 'passing'), /1,200 pending · ephemeral/);
  });

  it('report a lost connection, then resume live updates after the server restarts', async () => {
    const server = await startServer();
    const { url, port } = server;
    const tree = openTree({ shop: { url } });
    assert.equal((await tree.rows('shop')).at(-1), 'No streams');
    await server.stop();
    await eventually(async () => assert.deepEqual(await tree.rows(), ['shop | connection lost']));

    await startServer({ port });
    await withClient(url, (_, jsm) => jsm.streams.add({ name: 'NEW', subjects: ['new'] }));
    await eventually(async () => assert.deepEqual(await tree.rows(), ['shop']));
    await eventually(async () => assert.match((await tree.rows('shop')).at(-1) ?? '', /^NEW \| 0 messages/));
    await withClient(url, (nc) => nc.jetstream().publish('new', 'x'));
    await eventually(async () => assert.match((await tree.rows('shop')).at(-1) ?? '', /^NEW \| 1 message/));
  });

  it('show a context as selected if it is selected right after the contexts are first read', async function () {
    // Run only on Linux. On other operating systems, the extension relies on VS Code's file watcher, which starts
    // later.
    if (process.platform !== 'linux') this.skip();
    const { url } = await startServer();
    const tree = openTree({ shop: { url } });
    assert.deepEqual(await tree.rows(), ['shop']);
    writeFileSync(temp('nats', 'context.txt'), 'shop');
    await eventually(async () => assert.deepEqual(await tree.rows(), ['shop | selected']));
  });

  it('reflect changes that the NATS CLI makes to contexts', async () => {
    const [first, second] = await Promise.all([startServer(), startServer({ config: accounts })]);
    await withClient(first.url, (_, jsm) => jsm.streams.add({ name: 'FIRST' }));
    await withClient(second.url, (_, jsm) => jsm.streams.add({ name: 'SECOND' }), shopUser);
    const tree = openTree({ shop: { url: first.url } });
    writeFileSync(temp('nats', 'context.txt'), 'shop');
    const runCli = (...args: string[]) => runNatsCliOrThrow(['context', ...args], { configHome: temp() });
    const expectContexts = (...rows: string[]) => eventually(async () => assert.deepEqual(await tree.rows(), rows));
    const expectStream = (row: RegExp) =>
      eventually(async () => assert.match((await tree.rows('cli')).at(-1) ?? '', row));
    await expectContexts('shop | selected');

    await runCli('add', 'cli', '--server', first.url);
    await expectContexts('cli', 'shop | selected');
    await runCli('select', 'cli');
    await expectContexts('cli | selected', 'shop');
    await expectStream(/^FIRST/);
    await runCli('add', 'cli', '--server', second.url, '--user', 'shop', '--password', 'shop');
    await expectStream(/^SECOND/);
    await runCli('select', 'shop');
    await runCli('rm', '--force', 'cli');
    await expectContexts('shop | selected');
  });
});
