import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { AckPolicy, RetentionPolicy } from 'nats';
import { commands, workspace, type TextDocumentShowOptions } from 'vscode';
import type { StreamConfig } from '../../../src/engine';
import { formatConfiguration } from '../../../src/engine/config/text/canonicalJson';
import { parseJson } from '../../../src/engine/helpers';
import { Disposables } from '../../../src/extension/services/disposables';
import type { DriftTracker } from '../../../src/extension/services/configuration/drift';
import type { ContextsTree } from '../../../src/extension/views/contexts/contextsView';
import type { Row } from '../../../src/extension/views/row';
import { writeFiles } from '../../support/disk/writeFiles';
import { eachServer } from '../../support/servers/eachServer';
import { eventually } from '../../support/eventually';
import { createContextsTree } from '../../support/vscode/trees/contextsTree';
import { writeContext } from '../../support/vscode/hostContext';
import { startNatsServer, type NatsServer } from '../../support/servers/natsServer';
import { createRichStreams } from '../../support/streams/richStreams';
import { deleteStream, createSampleStreams, withClient } from '../../support/streams/sampleStreams';
import { createManyStreams } from '../../support/streams/streamsOfEveryKind';
import { assertNonBlocking } from '../../support/vscode/threadLoad';
import { natsServerVersions } from '../../support/servers/tools';
import { watchRequests } from '../../support/servers/watchRequests';
import { tooltipOf } from '../../support/vscode/trees/rowText';

const backupFolder = join(workspace.workspaceFolders?.[0]?.uri.fsPath ?? '', 'jetstream-backups');

/** A Contexts tree with its own services. */
class DriftTreeDriver {
  private readonly disposables = new Disposables();
  readonly drift: DriftTracker;
  private readonly tree: ContextsTree;

  constructor(private readonly context: string) {
    ({ tree: this.tree, drift: this.drift } = createContextsTree(this.disposables));
  }

  async row(...names: string[]): Promise<Row> {
    let row = (await this.tree.getChildren()).find((each) => each.context === this.context);
    for (const name of names) {
      const rows: Row[] = await this.tree.getChildren(row);
      row = rows.find((each) => labelOf(each) === name);
      assert.ok(row, `there is no ${name} among ${rows.map(labelOf).join(', ')}`);
    }
    assert.ok(row, `there is no context ${this.context}`);
    return row;
  }

  /** Returns the children of a row with their decorations, such as `ORDERS differs`. */
  async readDecoratedLabels(...names: string[]): Promise<string[]> {
    const rows = await this.tree.getChildren(await this.row(...names));
    return rows.map((row) => `${labelOf(row)} ${row.item().resourceUri?.query ?? ''}`.trim());
  }

  async readFilesSummary(): Promise<string> {
    return /State: (.*\S)/.exec(tooltipOf(await this.row('Configuration files')))?.[1] ?? '';
  }

  dispose(): void {
    this.disposables.dispose();
  }
}

function labelOf(row: Row): string {
  const { label } = row.item();
  return typeof label === 'string' ? label : '';
}

function replaceInFile(file: string, from: string, to: string): void {
  const text = readFileSync(file, 'utf8');
  assert.ok(text.includes(from), `${file} has no ${from}`);
  writeFileSync(file, text.replace(from, to));
}

describe('configuration drift in the Contexts tree', () => {
  const version = natsServerVersions.at(-1) ?? '';
  const config = join(backupFolder, 'drifting', 'config');
  let server: NatsServer;
  let tree: DriftTreeDriver;

  beforeEach(async () => {
    rmSync(join(backupFolder, 'drifting'), { recursive: true, force: true });
    server = await startNatsServer({ version });
    await createSampleStreams(server.url);
    writeContext('drifting', { url: server.url });
    tree = new DriftTreeDriver('drifting');
  });
  afterEach(async () => {
    tree.dispose();
    await server.stop();
    rmSync(join(backupFolder, 'drifting'), { recursive: true, force: true });
  });

  const backUp = () => commands.executeCommand('jetstream.backupConfiguration', { context: 'drifting' });

  it('marks a collapsed stream whose consumer differs', async () => {
    await backUp();
    replaceInFile(join(config, 'stream_ORDERS_consumer_NEW.json'), '"max_ack_pending": 1000', '"max_ack_pending": 7');
    await eventually(async () => assert.equal((await tree.row('ORDERS')).item().description, 'consumer drift'));
    assert.match(tooltipOf(await tree.row('ORDERS')), /Consumers that do not match their files: NEW/);
    assert.equal((await tree.row('ORDERS', 'NEW')).item().contextValue, 'consumer durable differs');
  });

  it('is shown only while the context has a configuration folder', async () => {
    const assertOffersExport = async () =>
      assert.equal((await tree.row('Configuration files')).item().description, 'click to export');
    await assertOffersExport();
    await backUp();
    await eventually(async () => assert.equal(await tree.readFilesSummary(), 'in sync'));
    assert.deepEqual(await tree.readDecoratedLabels(), [
      'Account',
      'Configuration files',
      'EVENTS',
      'KV_settings',
      'ORDERS',
    ]);
    assert.deepEqual(await tree.readDecoratedLabels('Configuration files'), [
      'EVENTS',
      'KV_settings',
      'ORDERS',
      'DISPATCH',
      'NEW',
    ]);
    rmSync(config, { recursive: true });
    await eventually(assertOffersExport);
  });

  it("folds the other files while one differs, and finds each stream's file", async () => {
    const findFile = (stream: string) => tree.drift.findStreamFile('drifting', stream);
    await tree.row('ORDERS');
    assert.equal(findFile('ORDERS'), undefined);
    await backUp();
    replaceInFile(join(config, 'stream_ORDERS.json'), '"max_msgs": -1', '"max_msgs": 5');
    writeFileSync(join(config, 'stream_EVENTS.json'), '{');
    await eventually(async () =>
      assert.deepEqual(await tree.readDecoratedLabels('Configuration files'), [
        'ORDERS differs',
        'stream_EVENTS.json',
        '3 other files',
      ]),
    );
    const readFolded = () => tree.row('Configuration files', '3 other files');
    await eventually(async () => assert.equal((await readFolded()).item().description, 'in sync'));
    assert.deepEqual(
      (await (await readFolded()).children()).map((row) => [labelOf(row), row.item().description, row.path]),
      [
        ['KV_settings', undefined, join(config, 'stream_KV_settings.json')],
        ['DISPATCH', 'ORDERS', join(config, 'stream_ORDERS_consumer_DISPATCH.json')],
        ['NEW', 'ORDERS', join(config, 'stream_ORDERS_consumer_NEW.json')],
      ],
    );
    for (const stream of ['EVENTS', 'ORDERS']) assert.equal(findFile(stream), join(config, `stream_${stream}.json`));
    assert.equal((await tree.row('KV_settings')).item().command, undefined);
  });

  it('distinguishes unusable files that have the same name', async () => {
    const streams = ['EVENTS', 'ORDERS'];
    for (const name of streams) writeFiles(config, { [`${name}/stream.json`]: { name, max_age: '1h' } });
    await eventually(async () => assert.match(await tree.readFilesSummary(), /^2 files unusable/));
    for (const name of streams)
      assert.equal(tree.drift.findStreamFile('drifting', name), join(config, name, 'stream.json'));
    const rows = await (await tree.row('Configuration files')).children();
    assert.deepEqual(
      rows.slice(0, 2).map((row) => row.item().description),
      streams,
    );
  });

  it('renders the row of an unusable file again if its error moves to another line', async () => {
    writeFiles(config, { 'stream_ORDERS.json': '{ x' });
    const readLine = async () => {
      const { command } = (await tree.row('Configuration files', 'stream_ORDERS.json')).item();
      return (command?.arguments?.[1] as TextDocumentShowOptions).selection?.start.line;
    };
    await eventually(async () => assert.equal(await readLine(), 0));
    const lines: unknown[] = [];
    // VS Code requests a row only after a change.
    tree.drift.onDidChange(async () => lines.push(await readLine()));
    writeFiles(config, { 'stream_ORDERS.json': '{\n\n x' });
    await eventually(() => assert.equal(lines.at(-1), 2));
  });

  it('names the stream of a consumer that differs or is missing, except below that stream', async () => {
    await backUp();
    const dispatch = join(config, 'stream_ORDERS_consumer_DISPATCH.json');
    writeFileSync(dispatch, readFileSync(dispatch, 'utf8').replace('{', '{"description":"Edited",'));
    writeFileSync(join(config, 'stream_ORDERS_consumer_OLD.json'), '{"durable_name":"OLD","ack_policy":"explicit"}');
    const readDescription = async (...path: string[]) => (await tree.row(...path)).item().description;
    await eventually(async () => assert.equal(await readDescription('ORDERS', 'OLD'), 'missing'));
    assert.equal(await readDescription('Configuration files', 'DISPATCH'), 'ORDERS · 1 field');
    assert.equal(await readDescription('Configuration files', 'OLD'), 'ORDERS · missing');
  });

  it("gives a stream's row a command without arguments, which VS Code keeps during a redraw", async () => {
    const { command } = (await tree.row('ORDERS')).item();
    assert.ok(command);
    assert.equal(command.arguments, undefined);
  });

  it('updates when files are changed, added or deleted, without querying the server', async () => {
    await backUp();
    const { subjects, connection } = await watchRequests(server.url);
    await eventually(async () => assert.equal(await tree.readFilesSummary(), 'in sync'));
    assert.deepEqual(await tree.readDecoratedLabels('ORDERS'), ['DISPATCH', 'NEW']);
    const expectedRequests = [
      'CONSUMER.LIST.ORDERS',
      'CONSUMER.LIST.ORDERS',
      'INFO',
      'STREAM.INFO.ORDERS',
      'STREAM.LIST',
    ];
    await eventually(() => assert.deepEqual([...subjects].sort(), expectedRequests));

    replaceInFile(join(config, 'stream_ORDERS.json'), '"max_msgs": -1', '"max_msgs": 5');
    await eventually(async () => assert.equal(await tree.readFilesSummary(), '1 differs'));
    const tooltip = (await tree.row('ORDERS')).tooltip()?.value ?? '';
    assert.match(tooltip, /Differs from stream\\_ORDERS\.json in 1 field\. Run Diff Configuration with Server/);
    assert.match(tooltip, /max\\_msgs: unlimited&nbsp;→&nbsp;5&nbsp;messages/);
    replaceInFile(join(config, 'stream_ORDERS_consumer_NEW.json'), '"max_ack_pending": 1000', '"max_ack_pending": 7');
    rmSync(join(config, 'stream_ORDERS_consumer_DISPATCH.json'));
    rmSync(join(config, 'stream_EVENTS.json'));
    writeFileSync(join(config, 'stream_GONE.json'), '{"name":"GONE","subjects":["gone"]}');
    writeFileSync(join(config, 'stream_GONE_consumer_A.json'), '{"durable_name":"A","ack_policy":"explicit"}');
    writeFileSync(join(config, 'stream_ORDERS_consumer_LOST.json'), '{"durable_name":"LOST"}');
    writeFileSync(join(config, 'stream_KV_settings.json'), '{');
    await eventually(async () => {
      const expected = '1 file unusable · 2 differ · 2 not on the server · 2 without a file';
      assert.equal((await tree.row('Configuration files')).item().description, '1 unusable');
      assert.equal(await tree.readFilesSummary(), expected);
    });
    assert.deepEqual(await tree.readDecoratedLabels(), [
      'Account',
      'Configuration files',
      'EVENTS withoutFile',
      'KV_settings unreadable',
      'ORDERS differs',
    ]);
    assert.match((await tree.row('EVENTS')).tooltip()?.value ?? '', /Not in the configuration files/);
    const ordersDrift = ['DISPATCH withoutFile', 'NEW differs', 'LOST onlyInFiles'];
    await eventually(async () => assert.deepEqual(await tree.readDecoratedLabels('ORDERS'), ordersDrift));
    assert.deepEqual(await tree.readDecoratedLabels('Configuration files'), [
      'ORDERS differs',
      'NEW differs',
      'GONE onlyInFiles',
      'LOST onlyInFiles',
      'stream_KV_settings.json',
      '2 without a file',
    ]);
    assert.match(tooltipOf(await tree.row('Configuration files', '2 without a file')), /EVENTS, DISPATCH of ORDERS/);
    assert.deepEqual([...subjects].sort(), expectedRequests, 'the server received additional requests');
    await connection.close();
  });

  it('does not re-render a row whose drift is unchanged, because rendering closes its tooltip', async () => {
    await backUp();
    replaceInFile(join(config, 'stream_ORDERS.json'), '"max_msgs": -1', '"max_msgs": 5');
    await eventually(async () => assert.equal(await tree.readFilesSummary(), '1 differs'));
    const changedNames: string[] = [];
    tree.drift.onDidChange(({ names }) =>
      changedNames.push(...names.map(({ stream, consumer }) => consumer ?? stream)),
    );
    // Expand ORDERS to fetch its stream info, which contains more server metadata than its entry in a listing. That
    // difference must not count as a change.
    await tree.readDecoratedLabels('ORDERS');
    replaceInFile(join(config, 'stream_ORDERS_consumer_NEW.json'), '"max_ack_pending": 1000', '"max_ack_pending": 7');
    await eventually(() => assert.ok(changedNames.length > 0));
    assert.deepEqual(changedNames, ['NEW']);
  });

  it('counts the consumers of a stream that is not expanded', async () => {
    await backUp();
    replaceInFile(join(config, 'stream_EVENTS.json'), '"max_msgs": -1', '"max_msgs": 5');
    replaceInFile(join(config, 'stream_ORDERS_consumer_NEW.json'), '"max_ack_pending": 1000', '"max_ack_pending": 7');
    rmSync(join(config, 'stream_ORDERS_consumer_DISPATCH.json'));
    writeFileSync(join(config, 'stream_EVENTS_consumer_LOST.json'), '{"durable_name":"LOST"}');
    await eventually(async () =>
      assert.equal(await tree.readFilesSummary(), '2 differ · 1 not on the server · 1 without a file'),
    );
    assert.equal(tree.drift.countDriftByContext().get('drifting'), 2);
  });

  it('leaves out the consumer that the server creates to source a work queue', async () => {
    await withClient(server.url, async (_, jsm) => {
      await jsm.streams.add({ name: 'JOBS', subjects: ['jobs'], retention: RetentionPolicy.Workqueue });
      await jsm.streams.add({ name: 'COPY', sources: [{ name: 'JOBS' }] });
      await eventually(async () => assert.match((await jsm.consumers.list('JOBS').next())[0]?.name ?? '', /^JS_SRC_/));
    });
    await backUp();
    writeFileSync(
      join(config, 'stream_JOBS_consumer_JS_SRC_a1b2c3d4.json'),
      '{"durable_name":"JS_SRC_a1b2c3d4","sourcing":true}',
    );
    await eventually(async () => assert.equal(await tree.readFilesSummary(), 'in sync'));
  });

  it('is recomputed when the streams are listed again', async () => {
    await backUp();
    await eventually(async () => assert.equal(await tree.readFilesSummary(), 'in sync'));
    await withClient(server.url, async (_, jsm) => {
      await jsm.streams.add({ name: 'NEWER', subjects: ['newer'] });
      await jsm.consumers.add('NEWER', { durable_name: 'D', ack_policy: AckPolicy.Explicit });
    });
    await deleteStream(server.url, 'EVENTS');
    (await tree.row()).clearChildren();
    await eventually(async () => {
      await tree.readDecoratedLabels();
      assert.equal(await tree.readFilesSummary(), '1 not on the server · 1 without a file');
    });
    await eventually(async () => assert.deepEqual(await tree.readDecoratedLabels('NEWER'), ['D withoutFile']));
    const [gone] = (await (await tree.row('Configuration files')).children()).filter(
      ({ stream }) => stream === 'EVENTS',
    );
    assert.deepEqual([gone?.context, gone?.source], ['drifting', config]);
  });
});

describe('configuration drift for a user who may not list the consumers of one stream', () => {
  it('reports that these consumers are not compared', async () => {
    const permissions = 'permissions: { publish: { deny: "$JS.API.CONSUMER.*.ORDERS" } }';
    const users = `users: [{ user: all, password: secret-1 }, { user: some, password: secret-2, ${permissions} }]`;
    const config = `no_auth_user: all, authorization { ${users} }`;
    const server = await startNatsServer({ version: natsServerVersions.at(-1) ?? '', config });
    const directory = join(backupFolder, 'limited', 'config');
    writeContext('unlimited', { url: server.url });
    writeContext('limited', { url: server.url, user: 'some', password: 'secret-2' });
    const tree = new DriftTreeDriver('limited');
    try {
      await createSampleStreams(server.url);
      await commands.executeCommand('jetstream.backupConfiguration', { context: 'unlimited', directory });
      await eventually(async () => assert.equal(await tree.readFilesSummary(), 'consumers of 1 stream not compared'));
    } finally {
      tree.dispose();
      await server.stop();
      rmSync(join(backupFolder, 'limited'), { recursive: true, force: true });
    }
  });
});

eachServer('exported configuration', (server, version) => {
  it('shows no drift from the server', async () => {
    const context = `unchanged-${version}`;
    await createSampleStreams(server().url);
    await withClient(server().url, async (nc) => await createRichStreams(nc, Number(version.split('.')[1])));
    writeContext(context, { url: server().url });
    await commands.executeCommand('jetstream.backupConfiguration', { context });
    const tree = new DriftTreeDriver(context);
    try {
      for (const row of await (await tree.row()).children()) await row.children();
      await eventually(async () => assert.equal(await tree.readFilesSummary(), 'in sync'));
    } finally {
      tree.dispose();
      rmSync(join(backupFolder, context), { recursive: true, force: true });
    }
  });
});

describe('the configuration files of 2,000 streams', () => {
  const version = natsServerVersions.at(-1) ?? '';
  const config = join(backupFolder, 'crowd', 'config');
  let server: NatsServer;

  before(async () => {
    server = await startNatsServer({
      version,
      config: 'accounts { A { jetstream: enabled, users [{user: a, password: a}] } }',
    });
    await createManyStreams(server.url, 2000, { user: 'a', pass: 'a' });
    writeContext('crowd', { url: server.url, user: 'a', password: 'a' });
    mkdirSync(config, { recursive: true });
    await withClient(
      server.url,
      async (_, jsm) => {
        for await (const { config: stream } of jsm.streams.list()) {
          const text = formatConfiguration('stream', parseJson(JSON.stringify(stream)) as StreamConfig);
          // Half of the files differ only by a server default. One has a real difference.
          const fileText = Number(stream.name.slice(1)) % 2 === 0 ? text : text.replace('  "max_age": 0,\n', '');
          writeFileSync(join(config, `stream_${stream.name}.json`), fileText);
        }
      },
      { user: 'a', pass: 'a' },
    );
    replaceInFile(join(config, 'stream_S0100.json'), '"max_msgs": -1', '"max_msgs": 9');
  });
  after(async () => {
    await server.stop();
    rmSync(join(backupFolder, 'crowd'), { recursive: true, force: true });
  });

  it('are compared without blocking the extension host', async () => {
    await assertNonBlocking('comparing', async () => {
      const tree = new DriftTreeDriver('crowd');
      try {
        await eventually(async () => assert.equal(await tree.readFilesSummary(), '1 differs'));
      } finally {
        tree.dispose();
      }
    });
  });
});
