import assert from 'node:assert/strict';
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  realpathSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import {
  commands,
  ConfigurationTarget,
  languages,
  tasks,
  Uri,
  window,
  workspace,
  type CompletionList,
  type Hover,
  type MarkdownString,
} from 'vscode';
import type { BackupConfigurationResult, RestoreConfigurationResult } from '../../../src/extension/api';
import { Disposables } from '../../../src/extension/services/disposables';
import { eventually } from '../../support/eventually';
import { withClient } from '../../support/streams/sampleStreams';
import { pressPageButton } from '../../support/vscode/pages/pageButtons';
import { useSampleContext } from '../../support/vscode/sampleContext';
import { clickLens, findLens, readLensTitles, useScriptedPrompts } from '../../support/vscode/scriptedPrompts';
import { createContextsTree } from '../../support/vscode/trees/contextsTree';

describe('configuration folders', () => {
  const prompts = useScriptedPrompts();
  const blue = useSampleContext('blue');
  const green = useSampleContext('green');
  const root = workspace.workspaceFolders?.[0] ?? assert.fail('no folder is open');
  // Each test has its own folder, because VS Code keeps the documents of deleted files.
  let testCount = 0;
  const relative = (name: string) => `infra${testCount}/${name}`;
  const path = (name = '') => join(realpathSync(root.uri.fsPath), relative(name));
  const settings = () => workspace.getConfiguration('jetstream', root);
  const setMapping = (value?: object) =>
    settings().update('configurationFolders', value, ConfigurationTarget.WorkspaceFolder);
  const readMapping = () => ({ ...settings().get<object>('configurationFolders') });
  const save = (context: string) =>
    commands.executeCommand<BackupConfigurationResult>('jetstream.backupConfiguration', { context });
  const write = (name: string, content: object) => {
    mkdirSync(dirname(path(name)), { recursive: true });
    writeFileSync(path(name), JSON.stringify(content, null, 2));
    return Uri.file(path(name));
  };
  const writeOrders = async (name: string, maxMessages = 1000) =>
    write(name, { ...(await blue.readOrders()).config, max_msgs: maxMessages });
  const readLimits = () => Promise.all([blue, green].map(async (each) => (await each.readOrders()).config.max_msgs));
  const readAndCancelPlan = async (context: string, running: Promise<void>) => {
    const plan = await eventually(() => {
      const texts = window.visibleTextEditors.map(({ document }) => document.getText());
      return texts.find((text) => text.startsWith(`Plan for context ${context}`)) ?? assert.fail('no plan is open');
    });
    await pressPageButton('Cancel');
    await running;
    return plan;
  };
  let disposables: Disposables;

  beforeEach(() => {
    testCount += 1;
    disposables = new Disposables();
  });
  afterEach(async () => {
    disposables.dispose();
    await setMapping(undefined);
    rmSync(path(), { recursive: true, force: true });
  });

  describe('saving', () => {
    it('writes no setting if the first save keeps the default folder, and does not ask again', async () => {
      const running = prompts.run('backupConfiguration', { context: 'blue' });
      await prompts.pick('jetstream-backups/blue/config');
      await running;
      await prompts.run('backupConfiguration', { context: 'blue' });
      assert.ok(existsSync(blue.path('config', 'stream_ORDERS.json')));
      assert.deepEqual(readMapping(), {});
    });

    it('prompts for a mapped folder that was renamed, instead of creating it again', async () => {
      await setMapping({ blue: relative('old') });
      await save('blue');
      renameSync(path('old'), path('new'));
      await blue.updateOrders({ max_msgs: 1000 });
      const running = prompts.run('backupConfiguration', { context: 'blue' });
      await prompts.pick('Choose an Existing Folder…');
      await prompts.chooseFolder(path('new'));
      await prompts.answerDialog(/^Overwrite 1 file/, 'Overwrite');
      await running;
      assert.deepEqual([readdirSync(path()), readMapping()], [['new'], { blue: relative('new') }]);
    });

    it('rejects a folder that would mix the files of several contexts', async () => {
      await setMapping({ green: relative('green') });
      const running = prompts.run('backupConfiguration', { context: 'blue' });
      await prompts.pick('Enter a Path…');
      await prompts.typeInvalid(/^Path/, '.', /contains the backup folder/);
      await prompts.typeInvalid(/^Path/, relative(''), /contains the configuration folder of green/);
      await prompts.typeInvalid(/^Path/, relative('green/blue'), /is inside the configuration folder of green/);
      await prompts.type(/^Path/, relative('blue'));
      await running;
      assert.deepEqual(readMapping(), { green: relative('green'), blue: relative('blue') });
    });

    it('names the other context before it shares a folder or overwrites shared files', async () => {
      await setMapping({ green: relative('shared') });
      await writeOrders('shared/orders.json');
      const running = prompts.run('backupConfiguration', { context: 'blue' });
      await prompts.pick('Choose an Existing Folder…');
      await prompts.chooseFolder(path('shared'));
      await prompts.answerDialog(/belongs to green\. Share it with blue\?/, 'Share Folder');
      await prompts.answerDialog(/^Overwrite 1 file.*\nThese files also belong to green\./);
      await running;
      assert.deepEqual(readdirSync(path('shared')), ['orders.json']);
      assert.deepEqual(readMapping(), { green: relative('shared') }, 'a canceled save must not map the folder');
    });

    it("uses the workspace's name for a context that the user has matched, until the user changes the match", async () => {
      await setMapping({ team: relative('team') });
      const saving = prompts.run('backupConfiguration', { context: 'blue' });
      await prompts.pick('blue');
      await prompts.pick(relative('team'));
      await saving;
      const file = Uri.file(path('team/stream_ORDERS.json'));
      await findLens('Apply to blue', file);
      const matching = prompts.run('matchContext');
      await prompts.pick('green');
      await matching;
      await findLens('Apply to green', file);
      const moving = prompts.run('chooseConfigurationFolder', { context: 'green' });
      await prompts.pick('Enter a Path…');
      await prompts.type(/^Path/, relative('moved'));
      await moving;
      assert.deepEqual(readMapping(), { team: relative('moved') });
      assert.equal((await save('green')).directory, green.path('config'), 'the API keeps its default');
    });

    it('adds only the file of a promoted consumer to the folder of the target', async () => {
      await setMapping({ blue: relative('blue'), green: relative('green') });
      mkdirSync(path('green'), { recursive: true });
      const file = write('blue/mail.json', { stream_name: 'ORDERS', durable_name: 'MAIL' });
      const running = prompts.run('applyToOtherContext', { source: file.fsPath });
      await prompts.pick('green');
      await pressPageButton('Apply (1)');
      await running;
      await prompts.notification(/^Update the files of green/, 'Export Configuration…');
      await prompts.notification(/1 file written/);
      assert.deepEqual(readdirSync(path('green')), ['stream_ORDERS_consumer_MAIL.json']);
    });

    it('adds only the chosen streams to a folder that has files', async () => {
      await setMapping({ blue: relative('blue') });
      write('blue/events.json', (await withClient(blue.url(), (_, jsm) => jsm.streams.info('EVENTS'))).config);
      const running = prompts.run('backupConfiguration', { context: 'blue' });
      await prompts.pick('KV_settings');
      await running;
      assert.deepEqual(readdirSync(path('blue')), ['events.json', 'stream_KV_settings.json']);
    });

    it('keeps undo copies in the backup folder, even if the mapped folder resembles one', async () => {
      await setMapping({ blue: relative('blue/config') });
      const file = await writeOrders('blue/config/orders.json');
      const options = { context: 'blue', source: file.fsPath, updateStreams: true };
      const { saved } = await commands.executeCommand<RestoreConfigurationResult>(
        'jetstream.restoreConfiguration',
        options,
      );
      await blue.updateOrders({ max_msgs: 2000 });
      const { directory, replaced } = await save('blue');
      assert.equal(directory, path('blue/config'));
      for (const copies of [saved, replaced]) assert.equal(dirname(copies ?? ''), blue.path('undo'));
      assert.deepEqual(readdirSync(path('blue')), ['config']);
    });

    it('reports an unusable entry instead of using the default folder', async () => {
      for (const value of [7, '', '.', 's3://bucket/nats', '${env:NATS}/blue', relative('')]) {
        await setMapping({ blue: value, green: relative('green') });
        await assert.rejects(async () => await save('blue'), {
          code: 'invalidOption',
          message: /jetstream\.configurationFolders/,
        });
      }
      await prompts.notification(/^Cannot use the entry for blue .* contains the configuration folder of green/);
      assert.ok(!existsSync(blue.path()));
      assert.equal((await save('green')).directory, path('green'));
    });
  });

  describe('the target of a file', () => {
    it('is requested for an unmapped file, and remembered on request', async () => {
      const file = await writeOrders('nats/streams/stream_ORDERS.json');
      const running = clickLens('Apply to…', file);
      await prompts.pick('green');
      await pressPageButton('Apply (1)');
      await running;
      assert.deepEqual(await readLimits(), [-1, 1000]);
      assert.deepEqual(readMapping(), {});
      await prompts.notification(/^Remember infra\d+\/nats as the configuration folder of green\?/, 'Remember');
      await findLens('Apply to green', file);
      assert.deepEqual(readMapping(), { green: relative('nats') });
    });

    it('can be remembered after a diff of an open file with any name', async () => {
      const file = await writeOrders('nats/orders.json');
      await window.showTextDocument(file);
      assert.deepEqual(await readLensTitles(file), []);
      const running = prompts.run('compareWithLive');
      await prompts.pick('blue');
      await running;
      await prompts.notification(/^Remember /, 'Remember');
      await findLens('Apply to blue', file);
    });

    for (const name of ['mail.json', 'mail.conf'])
      it(`gets the unsaved first file ${name} of one of several folders`, async () => {
        await setMapping({ blue: relative('blue'), green: relative('green') });
        await writeOrders('blue/orders.json');
        const mail = write(`green/${name}`, {});
        writeFileSync(mail.fsPath, '');
        // In a browser, VS Code saves automatically after one second.
        await workspace.getConfiguration('files').update('autoSave', 'off', ConfigurationTarget.Global);
        try {
          const editor = await window.showTextDocument(mail);
          await editor.edit((edit) => edit.insert(editor.selection.start, '{ "name": "MAIL", "subjects": ["mail"] }'));
          const row = { context: 'blue', source: path('blue'), otherSources: [path('green')] };
          assert.match(await readAndCancelPlan('blue', prompts.run('restoreConfiguration', row)), /stream MAIL/);
        } finally {
          await workspace.getConfiguration('files').update('autoSave', undefined, ConfigurationTarget.Global);
        }
      });

    it('is requested in a shared folder, even if only one of its contexts exists', async () => {
      await setMapping({ green: relative('shared'), absent: relative('shared') });
      const running = clickLens('Apply to…', await writeOrders('shared/orders.json'));
      await prompts.pick('None of These');
      const [first] = await prompts.readQuickPickItems(/The files belong to green and absent\./);
      assert.equal(first?.label, 'green');
      await prompts.pick('green');
      assert.doesNotMatch(await readAndCancelPlan('green', running), /applies files of/);
    });

    it("has a warning if a parent folder brings in another context's files", async () => {
      await setMapping({ blue: relative('blue') });
      await writeOrders('blue/orders.json');
      const running = prompts.run('restoreConfiguration', { source: path() });
      await prompts.pick('green');
      assert.match(await readAndCancelPlan('green', running), /⚠ This plan applies files of blue to green\./);
    });

    it('has a warning in a default folder that a mapped one has replaced', async () => {
      await save('blue');
      await setMapping({ blue: relative('blue') });
      await blue.updateOrders({ max_msgs: 2000 });
      const running = prompts.run('restoreConfiguration', { source: blue.path('config') });
      assert.match(await readAndCancelPlan('blue', running), /⚠ These files may be outdated/);
    });

    it("repeats the warning if another context's files would delete messages", async () => {
      await setMapping({ blue: relative('blue') });
      await writeOrders('blue/orders.json', 10);
      const running = prompts.run('restoreConfiguration', { context: 'green' });
      await prompts.pick('Configuration files of blue');
      await pressPageButton('Apply (1)');
      await prompts.answerDialog(/delete messages in green\.\nThis plan applies files of blue to green\./);
      await readAndCancelPlan('green', running);
      assert.deepEqual(await readLimits(), [-1, -1]);
    });
  });

  describe('a consumer file whose stream is ambiguous', () => {
    const consumer = { durable_name: 'AUDIT', ack_policy: 'explicit' };
    const readConsumer = () => withClient(blue.url(), (_, jsm) => jsm.consumers.info('EVENTS', 'AUDIT'));
    let file: Uri;
    beforeEach(async () => {
      await setMapping({ blue: relative('blue') });
      await save('blue');
      file = write('blue/audit.json', consumer);
    });

    it('is applied to the chosen stream, which can then be recorded in the file', async () => {
      const running = clickLens('Apply to blue', file);
      await prompts.pick('EVENTS');
      await pressPageButton('Apply (1)');
      await running;
      await readConsumer();
      await prompts.notification(/adding "stream_name" to .*audit\.json/, 'Add Stream Name');
      await eventually(() =>
        assert.deepEqual(JSON.parse(readFileSync(file.fsPath, 'utf8')), { ...consumer, stream_name: 'EVENTS' }),
      );
    });

    it('keeps the answer from a diff for its plan', async () => {
      const comparing = clickLens('Diff with Server', file);
      await prompts.pick('EVENTS');
      await comparing;
      const applying = prompts.run('applyComparison');
      await pressPageButton('Apply (1)');
      await applying;
      await readConsumer();
    });

    it('is listed as unused if the user skips it', async () => {
      const running = prompts.run('restoreConfiguration', { source: path('blue') });
      await prompts.pick('Skip This File');
      assert.match(await readAndCancelPlan('blue', running), /Files that could not be used \(1\)\n.*audit\.json/);
    });

    it("is not claimed by the API's stream filter for a folder", async () => {
      await commands.executeCommand('jetstream.restoreConfiguration', {
        context: 'blue',
        source: path('blue'),
        streams: 'EVENTS',
      });
      await assert.rejects(readConsumer, /consumer not found/);
    });

    it('gets no duplicate from a save', async () => {
      const options = { context: 'blue', source: file.fsPath, streams: 'EVENTS' };
      await commands.executeCommand('jetstream.restoreConfiguration', options);
      const names = readdirSync(path('blue'));
      const running = prompts.run('backupConfiguration', { context: 'blue' });
      await prompts.pick('EVENTS');
      await running;
      assert.deepEqual(readdirSync(path('blue')), names);
      assert.match(readFileSync(file.fsPath, 'utf8'), /"stream_name": "EVENTS"/);
    });
  });

  it('can be chosen without saving, and are then used by the drift task', async () => {
    await save('blue');
    await writeOrders('blue/orders.json');
    const running = prompts.run('chooseConfigurationFolder', { context: 'blue' });
    await prompts.pick('Choose an Existing Folder…');
    await prompts.chooseFolder(path('blue'));
    await running;
    assert.deepEqual(readdirSync(path('blue')), ['orders.json']);
    const task = (await tasks.fetchTasks({ type: 'jetstream' })).find(({ name }) => name === 'drift blue');
    const exitCode = new Promise((resolve) =>
      disposables.add(tasks.onDidEndTaskProcess((end) => resolve(end.exitCode))),
    );
    await tasks.executeTask(task ?? assert.fail('there is no drift task'));
    assert.equal(await exitCode, 5);
  });

  it('give drift marks that follow the setting and the files in subfolders', async () => {
    await save('blue');
    const { tree, drift } = createContextsTree(disposables);
    await tree.getChildren((await tree.getChildren()).find(({ context }) => context === 'blue'));
    const expectState = (kind: string) =>
      eventually(() => assert.equal(drift.of('blue', { stream: 'ORDERS' })?.kind, kind));
    await expectState('same');
    await writeOrders('blue/shop/streams/orders.json');
    await setMapping({ blue: relative('blue') });
    await expectState('differs');
    await writeOrders('blue/shop/streams/orders.json', -1);
    await expectState('same');
    rmSync(path('blue/shop'), { recursive: true });
    await expectState('withoutFile');
  });

  describe('a file with a name of its own', () => {
    const stream = {
      name: 'A',
      subjects: ['a'],
      retention: 'forever',
      max_age: 864e11,
      max_bytes: '1GB',
      max_mesages: 5,
    };
    const readDiagnostics = (uri: Uri) =>
      languages.getDiagnostics(uri).map(({ range, message, severity }) => [range.start.line, message, severity]);
    beforeEach(() => setMapping({ blue: relative('blue') }));

    for (const [defaultName, content, count] of [
      ['stream_A.json', stream, 3],
      ['stream_A_consumer_B.json', { durable_name: 'B', ack_policy: 'some', subjects: ['a'] }, 2],
    ] as const) {
      it(`has the diagnostics of ${defaultName} while its folder is mapped`, async () => {
        const reference = write(`blue/${defaultName}`, content);
        const file = write('blue/nested/own.json', content);
        for (const uri of [file, reference]) await window.showTextDocument(uri, { preview: false });
        await eventually(() => {
          assert.equal(readDiagnostics(reference).length, count);
          assert.deepEqual(readDiagnostics(file), readDiagnostics(reference));
        });
        await setMapping(undefined);
        await eventually(() => assert.deepEqual(readDiagnostics(file), []));
      });
    }

    it('has hovers and completions', async () => {
      const document = await workspace.openTextDocument(write('blue/own.json', stream));
      const query = <T>(provider: string, text: string) =>
        commands.executeCommand<T>(provider, document.uri, document.positionAt(document.getText().indexOf(text) + 1));
      const hovers = await query<Hover[]>('vscode.executeHoverProvider', '"max_age"');
      const text = hovers.flatMap(({ contents }) => contents.map((each) => (each as MarkdownString).value)).join();
      assert.match(text, /Maximum age of a message/);
      assert.match(text, /\*\*24&nbsp;h\*\*/);
      const { items } = await query<CompletionList>('vscode.executeCompletionItemProvider', '"forever"');
      assert.ok(items.some(({ label }) => label === '"workqueue"'));
    });

    it('has completions while it is new, unless it belongs to another tool', async () => {
      const complete = async (name: string, text: string) => {
        writeFileSync(write(name, {}).fsPath, text);
        const document = await workspace.openTextDocument(path(name));
        const { items } = await commands.executeCommand<CompletionList>(
          'vscode.executeCompletionItemProvider',
          document.uri,
          document.positionAt(text.length - 1),
        );
        return ['NATS stream', 'subjects', 'durable_name'].filter((each) => items.some(({ label }) => label === each));
      };
      assert.deepEqual(await complete('blue/mail.json', ''), ['NATS stream']);
      assert.deepEqual(await complete('blue/named.json', '{ "name": "MAIL", }'), ['subjects', 'durable_name']);
      assert.deepEqual(await complete('blue/tool.json', '{ "version": 1, }'), []);
      assert.deepEqual(await complete('unmapped.json', ''), []);
    });

    it('has no links if it belongs to another tool', async () => {
      const file = write('blue/package.json', { name: 'tools', version: '1.0.0', storage: 'disk' });
      assert.deepEqual(await readLensTitles(file), []);
    });
  });
});
