import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { AckPolicy } from 'nats';
import { commands, ConfigurationTarget, workspace } from 'vscode';
import { Disposables } from '../../../src/extension/services/disposables';
import type { Row } from '../../../src/extension/views/row';
import { eventually } from '../../support/eventually';
import { startNatsServer, type NatsServer } from '../../support/servers/natsServer';
import { startRelay } from '../../support/servers/network/relay';
import { natsServerVersions } from '../../support/servers/tools';
import { watchRequests } from '../../support/servers/watchRequests';
import { deleteStream, createSampleStreams, withClient } from '../../support/streams/sampleStreams';
import { createContextsTree, type ContextsTreeFixture } from '../../support/vscode/trees/contextsTree';
import { writeContext } from '../../support/vscode/hostContext';

const version = natsServerVersions.at(-1) ?? '';
const contextFolder = () => join(process.env['XDG_CONFIG_HOME'] ?? '', 'nats', 'context');
const backupFolder = join(workspace.workspaceFolders?.[0]?.uri.fsPath ?? '', 'jetstream-backups');

describe('live updates of the Contexts tree', () => {
  const disposables = new Disposables();
  let server: NatsServer;
  /**
   * Server whose rows are always visible, used as a timing reference. Once it has been polled again, every other server
   * that is still being polled has been polled too.
   */
  let controlServer: NatsServer;
  let visibleTree: ContextsTreeFixture;

  const updateSetting = async (setting: string, value: unknown) =>
    await workspace.getConfiguration('jetstream').update(setting, value, ConfigurationTarget.Global);

  before(async () => {
    await updateSetting('liveRefreshSeconds', 1);
    server = await startNatsServer({ version });
    controlServer = await startNatsServer({ version });
    await createSampleStreams(server.url);
    writeContext('live', { url: server.url });
    writeContext('witness', { url: controlServer.url });
    await expandRow(createContextsTree(disposables), 'witness');
    visibleTree = createContextsTree(disposables);
  });
  after(async () => {
    await updateSetting('liveRefreshSeconds', undefined);
    await updateSetting('protectedContexts', undefined);
    disposables.dispose();
    await controlServer.stop();
    await server.stop();
  });

  /**
   * Expands a row as VS Code does.
   *
   * @returns The row's children.
   */
  async function expandRow({ tree, openRows }: ContextsTreeFixture, context: string, stream?: string): Promise<Row[]> {
    const row = (await tree.getChildren()).find((each) => each.context === context);
    assert.ok(row, `there is no context ${context}`);
    const rows = await tree.getChildren(row);
    openRows.handleExpand(row);
    const streamRow = rows.find((each) => each.stream === stream);
    if (stream === undefined || streamRow === undefined) return rows;
    openRows.handleExpand(streamRow);
    return await tree.getChildren(streamRow);
  }

  const labelOf = (row: Row) => row.item().label as string;
  const textOf = (row: Row) => `${labelOf(row)} ${String(row.item().description)}`;

  /** Waits until the visible expanded rows have been polled a few more times. */
  async function waitForPolls(): Promise<void> {
    const { subjects, connection } = await watchRequests(controlServer.url);
    await eventually(() => assert.ok(subjects.length > 4, `${subjects.length} requests`));
    await connection.close();
  }

  it('show changes made on the server and re-render only the affected rows', async () => {
    const readRowTexts = async (stream?: string) => (await expandRow(visibleTree, 'live', stream)).map(textOf);
    const before = await expandRow(visibleTree, 'live');
    await eventually(async () => assert.match((await readRowTexts()).at(-1) ?? '', /^ORDERS 500 messages/));
    const rendered: (string | undefined)[] = [];
    disposables.add(visibleTree.tree.onDidChangeTreeData((row) => void rendered.push(row && labelOf(row))));
    await withClient(server.url, async (nc) => void (await nc.jetstream().publish('orders.new', 'x')));
    await eventually(async () => assert.match((await readRowTexts()).at(-1) ?? '', /^ORDERS 501 messages/));
    await waitForPolls();
    assert.deepEqual([...new Set(rendered)].sort(), ['ORDERS']);
    assert.equal((await expandRow(visibleTree, 'live')).at(-1), before.at(-1), "the stream's row was replaced");

    await readRowTexts('ORDERS');
    await withClient(server.url, async (_, jsm) => {
      await jsm.consumers.add('ORDERS', { durable_name: 'LATER', ack_policy: AckPolicy.Explicit });
      await jsm.streams.add({ name: 'NEWER', subjects: ['newer'] });
    });
    await eventually(async () =>
      assert.ok((await readRowTexts('ORDERS')).some((row) => row.startsWith('LATER 501 pending'))),
    );
    await eventually(async () => assert.ok((await readRowTexts()).some((row) => row.startsWith('NEWER 0 messages'))));
    await deleteStream(server.url, 'NEWER');
    await eventually(async () => assert.ok(!(await readRowTexts()).some((row) => row.startsWith('NEWER'))));
  });

  it('send no requests while the view is hidden', async () => {
    visibleTree.openRows.setVisible(false);
    await waitForPolls();
    const { subjects, connection } = await watchRequests(server.url);
    await waitForPolls();
    assert.equal(subjects.length, 0, subjects.join(', '));
    visibleTree.openRows.setVisible(true);
    await eventually(() => assert.ok(subjects.includes('INFO')));
    await connection.close();
  });

  it('connect automatically when an unreachable server starts', async () => {
    const late = await startNatsServer({ version });
    await late.stop();
    writeContext('late', { url: late.url });
    await eventually(async () =>
      assert.match((await expandRow(visibleTree, 'late')).map(textOf).join(), /^Connection refused/),
    );
    const restarted = await startNatsServer({ version, port: late.port });
    await eventually(async () =>
      assert.match((await expandRow(visibleTree, 'late')).map(textOf).join(), /^Account.*No streams/),
    );
    await restarted.stop();
    rmSync(join(contextFolder(), 'late.json'));
  });

  it('never connect to a protected or removed context', async () => {
    await updateSetting('protectedContexts', ['guarded']);
    const [guarded, removed] = await Promise.all(
      ['guarded', 'removed'].map(() => startRelay({ target: `127.0.0.1:${server.port}` })),
    );
    assert.ok(guarded && removed);
    writeContext('guarded', { url: guarded.url });
    writeContext('removed', { url: removed.url });
    await eventually(async () =>
      assert.match((await expandRow(visibleTree, 'guarded')).map(textOf).join(), /^Connect /),
    );
    await expandRow(visibleTree, 'removed');
    rmSync(join(contextFolder(), 'removed.json'));
    await eventually(async () =>
      assert.ok(!(await visibleTree.tree.getChildren()).some(({ context }) => context === 'removed')),
    );
    await waitForPolls();
    const bytesBefore = removed.sent + removed.received;
    await waitForPolls();
    assert.deepEqual([guarded.sent + guarded.received, removed.sent + removed.received], [0, bytesBefore]);
    await Promise.all([guarded.cut(), removed.cut()]);
    rmSync(join(contextFolder(), 'guarded.json'));
  });

  it("discard a context's drift report when its URL changes", async () => {
    writeContext('moved', { url: server.url });
    await eventually(async () => await expandRow(visibleTree, 'moved'));
    await commands.executeCommand('jetstream.backupConfiguration', { context: 'moved' });
    await eventually(() => assert.ok(visibleTree.drift.reportOf('moved')));
    const stopped = await startNatsServer({ version });
    await stopped.stop();
    writeContext('moved', { url: stopped.url });
    await eventually(() => assert.equal(visibleTree.drift.reportOf('moved'), undefined));
    rmSync(join(backupFolder, 'moved'), { recursive: true });
    rmSync(join(contextFolder(), 'moved.json'));
  });
});
