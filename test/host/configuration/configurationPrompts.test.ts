import assert from 'node:assert/strict';
import { copyFileSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { basename } from 'node:path';
import { commands, Range, TabInputTextDiff, Uri, window, workspace, WorkspaceEdit } from 'vscode';
import type { BackupResult } from '../../../src/extension/api';
import { eventually } from '../../support/eventually';
import { deleteStream, withClient } from '../../support/streams/sampleStreams';
import { pressPageButton } from '../../support/vscode/pages/pageButtons';
import { useSampleContext } from '../../support/vscode/sampleContext';
import { useScriptedPrompts } from '../../support/vscode/scriptedPrompts';

const context = 'prompted';

describe('interactive configuration commands', () => {
  const prompts = useScriptedPrompts();
  const sample = useSampleContext(context);

  const tabLabels = () => window.tabGroups.all.flatMap(({ tabs }) => tabs.map(({ label }) => label));
  const writeFiles = () => commands.executeCommand('jetstream.backupConfiguration', { context });
  const backUp = async (command: 'backupAccount' | 'backupStream', options: object = {}) => {
    const { directory } = await commands.executeCommand<BackupResult>(`jetstream.${command}`, { context, ...options });
    return directory ?? assert.fail('no backup set was written');
  };
  /** Waits until the active editor is a diff, and returns its label and the text of its right side. */
  const readDiff = () =>
    eventually(async () => {
      const tab = window.tabGroups.activeTabGroup.activeTab;
      assert.ok(tab?.input instanceof TabInputTextDiff, `no diff is active among: ${tabLabels().join(', ')}`);
      return { label: tab.label, right: (await workspace.openTextDocument(tab.input.modified)).getText() };
    });

  describe('backupConfiguration', () => {
    it('opens the changed files from its notification', async () => {
      await writeFiles();
      await sample.updateOrders({ max_msgs: 5000 });
      rmSync(sample.path('config', 'stream_ORDERS_consumer_NEW.json'));
      const running = prompts.run('backupConfiguration', { context });
      await prompts.answerDialog(/^Overwrite 1 file/, 'Overwrite');
      await running;
      await commands.executeCommand('workbench.action.closeAllEditors');
      const summary = /2 files written, 3 unchanged.* The previous files are saved in jetstream-backups.prompted.undo/;
      await prompts.notification(summary, 'Open Changed Files');
      await eventually(() =>
        assert.deepEqual(tabLabels().sort(), ['stream_ORDERS.json', 'stream_ORDERS_consumer_NEW.json']),
      );
    });

    it('shows the diff of an edit that was not applied, and keeps the edit if the user cancels', async () => {
      await writeFiles();
      sample.editFile('stream_ORDERS.json', '"max_msgs": -1', '"max_msgs": 100000');
      const running = prompts.run('backupConfiguration', { context });
      const text = await prompts.answerDialog(/^Overwrite 1 file with the configuration of prompted\?/);
      await running;
      assert.match(
        text,
        /ORDERS: max_msgs is 100,000 messages in the file and unlimited on the server\.[^]*"undo" folder/,
      );
      assert.equal((await readDiff()).label, 'stream_ORDERS.json (live in prompted) ↔ file');
      assert.match(readFileSync(sample.path('config', 'stream_ORDERS.json'), 'utf8'), /"max_msgs": 100000/);
    });

    it('applies the edit instead of overwriting it on request', async () => {
      await writeFiles();
      sample.editFile('stream_ORDERS.json', '"max_msgs": -1', '"max_msgs": 100000');
      const running = prompts.run('backupConfiguration', { context });
      await prompts.answerDialog(/^Overwrite 1 file/, 'Apply Instead…');
      await pressPageButton('Apply (1)');
      await running;
      assert.equal((await sample.readOrders()).config.max_msgs, 100_000);
    });

    describe('of a row', () => {
      const row = { context, stream: 'ORDERS', consumer: 'NEW' };
      const read = (name: string) => readFileSync(sample.path('config', name), 'utf8');
      beforeEach(async () => {
        await writeFiles();
        sample.editFile('stream_ORDERS.json', '"max_msgs": -1', '"max_msgs": 100000');
        sample.editFile('stream_ORDERS_consumer_NEW.json', '"ack_wait": 30000000000', '"ack_wait": 60000000000');
        rmSync(sample.path('config', 'stream_ORDERS_consumer_DISPATCH.json'));
      });

      it('writes only the file of a selected consumer', async () => {
        const running = prompts.run('backupConfiguration', row);
        const text = await prompts.answerDialog(/^Overwrite/, 'Overwrite');
        await running;
        assert.match(read('stream_ORDERS.json'), /"max_msgs": 100000/);
        assert.match(read('stream_ORDERS_consumer_NEW.json'), /"ack_wait": 30000000000/);
        assert.ok(!existsSync(sample.path('config', 'stream_ORDERS_consumer_DISPATCH.json')));
        assert.match(text, /NEW of ORDERS: ack_wait is 1 min in the file and 30 s on the server\./);
        assert.doesNotMatch(text, /max_msgs|DISPATCH/);
      });

      it('asks before it overwrites one of two files that define a selected consumer differently', async () => {
        const copy = 'stream_ORDERS_consumer_copy.json';
        copyFileSync(sample.path('config', 'stream_ORDERS_consumer_NEW.json'), sample.path('config', copy));
        sample.editFile(copy, '60000000000', '90000000000');
        const running = prompts.run('backupConfiguration', row);
        const text = await prompts.answerDialog(/^Overwrite the files/);
        await running;
        assert.match(text, /stream_ORDERS_consumer_copy\.json could not be compared/);
        assert.match(read('stream_ORDERS_consumer_NEW.json'), /"ack_wait": 60000000000/);
      });

      it('applies only the file of a selected consumer instead', async () => {
        const running = prompts.run('backupConfiguration', row);
        await prompts.answerDialog(/^Overwrite 1 file/, 'Apply Instead…');
        await pressPageButton('Apply (1)');
        await running;
        assert.equal((await sample.readOrders()).config.max_msgs, -1);
      });

      it('lists the files that it adds for a selected stream', async () => {
        const running = prompts.run('backupConfiguration', { context, stream: 'ORDERS' });
        const text = await prompts.answerDialog(/^Overwrite 2 files/);
        await running;
        assert.match(text, /also adds 1 file, for DISPATCH of ORDERS\./);
      });
    });

    it('asks before it overwrites a field that the server does not know', async () => {
      await writeFiles();
      sample.editFile('stream_ORDERS.json', '"max_msgs": -1', '"max_msgs": -1, "max_mesages": 5');
      const running = prompts.run('backupConfiguration', { context });
      assert.match(await prompts.answerDialog(/^Overwrite 1 file/), /max_mesages is 5 in the file/);
      await running;
    });

    it('asks before it overwrites one of two files that define a stream differently', async () => {
      await writeFiles();
      copyFileSync(sample.path('config', 'stream_EVENTS.json'), sample.path('config', 'stream_copy.json'));
      sample.editFile('stream_EVENTS.json', '"max_age": 0', '"max_age": 86400000000000');
      const running = prompts.run('backupConfiguration', { context });
      assert.match(await prompts.answerDialog(/^Overwrite the files/), /could not be compared/);
      await running;
    });

    it('writes into an empty folder without asking', async () => {
      mkdirSync(sample.path('config'), { recursive: true });
      await prompts.run('backupConfiguration', { context });
      await prompts.notification(/5 files written/);
    });

    it('opens the other changed files in order if the first one was deleted', async () => {
      mkdirSync(sample.path('config'), { recursive: true });
      await prompts.run('backupConfiguration', { context });
      const summary = /Configuration of prompted: 5 files written/;
      await prompts.waitFor('notification', summary);
      rmSync(sample.path('config', 'stream_EVENTS.json'));
      await prompts.notification(summary, 'Open Changed Files');
      const others = readdirSync(sample.path('config')).filter((name) => name.startsWith('stream_'));
      await eventually(() => assert.deepEqual(tabLabels(), ['stream_EVENTS.json', ...others.sort()]));
    });

    it('removes the file of a deleted stream only after confirmation', async () => {
      const file = sample.path('config', 'stream_EVENTS.json');
      await writeFiles();
      await deleteStream(sample.url(), 'EVENTS');
      await prompts.run('backupConfiguration', { context });
      await prompts.notification(
        /Found 1 file for streams or consumers that were deleted or not applied yet: stream_EVENTS\.json\./,
        'Remove Obsolete Files…',
      );
      const prompt = /^Remove 1 file for streams or consumers that do not exist in prompted\?/;
      await prompts.waitFor('dialog', prompt);
      assert.ok(existsSync(file));
      await prompts.answerDialog(prompt, 'Remove');
      await prompts.notification(/Removed 1 file for streams or consumers that are not on the server/);
      assert.ok(!existsSync(file));
    });
  });

  describe('restoreConfiguration', () => {
    it('reports the streams that it created and updated', async () => {
      await writeFiles();
      await deleteStream(sample.url(), 'EVENTS');
      sample.editFile('stream_ORDERS.json', '"max_msgs": -1', '"max_msgs": 100000');
      const running = prompts.run('restoreConfiguration', { context });
      await prompts.pick('Configuration files of prompted');
      await pressPageButton('Apply (2)');
      await prompts.notification(/Configuration of prompted: 1 created, 1 updated/);
      await running;
    });

    it('warns that a missing stream will be empty, and names the backup that has its messages', async () => {
      await writeFiles();
      const backup = await backUp('backupAccount', { data: true });
      await deleteStream(sample.url(), 'EVENTS');
      // The stream is missing from the latest backup.
      await backUp('backupAccount', { data: true });
      const running = prompts.run('restoreConfiguration', { context, source: sample.path('config') });
      const text = await eventually(
        () =>
          window.visibleTextEditors.map(({ document }) => document.getText()).find((each) => /^Plan for/.test(each)) ??
          assert.fail('no plan is visible'),
      );
      assert.match(text, /EVENTS will be empty/);
      assert.ok(text.includes(`restore the stream instead, from the backup ${backup}`), text);
      assert.match(text, /^ Restore EVENTS… $/m);
      await pressPageButton('Cancel');
      await running;
    });

    it('deletes messages only after the user accepts a warning and types the stream name', async () => {
      const readOrders = async () => {
        const { config, state } = await sample.readOrders();
        return { maxMsgs: config.max_msgs, maxAge: config.max_age, messages: state.messages };
      };
      const warning = /^Applying this plan will delete messages in prompted\./;
      await writeFiles();
      sample.editFile('stream_ORDERS.json', '"max_msgs": -1', '"max_msgs": 100');
      const running = prompts.run('restoreConfiguration', { context, source: sample.path('config') });
      await pressPageButton('Apply (1)');
      await prompts.answerDialog(warning);

      await pressPageButton('Apply (1)');
      await prompts.answerDialog(warning, 'Back Up and Delete…');
      const confirmation = /ORDERS will lose 400 messages\. Type the name of the stream/;
      await prompts.typeInvalid(confirmation, 'orders', /^Type ORDERS to confirm/);
      assert.deepEqual(await readOrders(), { maxMsgs: -1, maxAge: 0, messages: 500 });

      await prompts.type(confirmation, 'ORDERS');
      const summary = /Configuration of prompted: 1 updated, 400 messages deleted\./;
      await prompts.waitFor('notification', summary);
      await running;
      assert.deepEqual(await readOrders(), { maxMsgs: 100, maxAge: 0, messages: 100 });
      const set = readdirSync(sample.path()).find((name) => /^\d/.test(name)) ?? '';
      assert.match(readFileSync(sample.path(set, 'data', 'ORDERS', 'backup.json'), 'utf8'), /"messages": ?500/);

      await prompts.notification(summary, 'Undo');
      await pressPageButton('Undo and Merge…');
      await prompts.type(/ORDERS will be paused/, 'ORDERS');
      // The merge also affects the consumer NEW, which the plan did not state.
      await (await prompts.review('Restore ORDERS into prompted')).press('Merge');
      await prompts.type(/ORDERS/, 'ORDERS');
      await prompts.notification(/^Merged ORDERS/);
      await prompts.notification(/Configuration of prompted: 1 updated\. The file .* has the values that this undo/);
      assert.deepEqual(await readOrders(), { maxMsgs: -1, maxAge: 0, messages: 500 });
    });
  });

  describe('restoreStream of an existing stream', () => {
    let source: string;
    beforeEach(async () => {
      source = await backUp('backupStream', { streams: 'ORDERS' });
      await sample.updateOrders({ max_msgs: 100 });
    });

    it('opens a diff from the review screen and restores nothing', async () => {
      const running = prompts.run('restoreStream', { context, source });
      const review = await prompts.review('Restore ORDERS into prompted');
      review.follow('ORDERS', 'compare');
      review.dispose();
      await running;
      assert.match((await readDiff()).label, /stream_ORDERS\.json.*live in prompted/);
      assert.equal((await sample.readOrders()).config.max_msgs, 100);
    });

    it('updates the row of a stream whose diff turns out to be empty', async () => {
      const running = prompts.run('restoreStream', { context, source });
      const review = await prompts.review('Restore ORDERS into prompted');
      await eventually(() => assert.equal(review.row('ORDERS').comparison?.text, '1 field differs'));
      await sample.updateOrders({ max_msgs: -1 });
      review.follow('ORDERS', 'compare');
      await prompts.notification(/ORDERS and its durable consumers are configured as in the backup/);
      assert.equal(review.row('ORDERS').comparison?.text, 'Same configuration');
      review.dispose();
      await running;
    });

    it('leaves the messages unchanged if the user updates only the configuration', async () => {
      const running = prompts.run('restoreStream', { context, source });
      const review = await prompts.review('Restore ORDERS into prompted');
      review.choose('ORDERS', 'Update configuration only');
      await eventually(() => assert.equal(review.row('ORDERS').cells[2]?.text, 'None'));
      await review.press('Preview Changes');
      await pressPageButton('Apply (1)');
      await prompts.notification(/Configuration of prompted: 1 updated/);
      await running;
      const { config, state } = await sample.readOrders();
      assert.deepEqual([config.max_msgs, config.max_age, state.messages], [-1, 0, 100]);
    });
  });

  describe('compareWithLive', () => {
    beforeEach(writeFiles);

    it('reports no difference if the server matches the configuration files', async () => {
      await prompts.run('compareWithLive', { context });
      await prompts.notification(
        /No difference in configuration: jetstream-backups\/prompted\/config ↔ the server of prompted, 3 streams and 2 consumers/,
      );
    });

    it('compares only the selected stream', async () => {
      sample.editFile('stream_ORDERS.json', '"max_age": 0', '"max_age": 86400000000000');
      await deleteStream(sample.url(), 'EVENTS');
      await prompts.run('compareWithLive', { context, stream: 'ORDERS' });
      const { label, right } = await readDiff();
      assert.equal(label, 'stream_ORDERS.json (live in prompted) ↔ file');
      assert.match(right, /"ORDERS"/);
    });

    it('opens all differences of a context in one editor', async () => {
      sample.editFile('stream_ORDERS.json', '"max_age": 0', '"max_age": 86400000000000');
      sample.editFile('stream_ORDERS_consumer_DISPATCH.json', '"max_deliver": 5', '"max_deliver": 9');
      await deleteStream(sample.url(), 'EVENTS');
      await prompts.run('compareWithLive', { context });
      await eventually(() =>
        assert.deepEqual(tabLabels(), ['live in prompted ↔ jetstream-backups/prompted/config (3 files)']),
      );
      const running = commands.executeCommand('jetstream.applyComparison');
      await pressPageButton('Apply (3)');
      await running;
      assert.equal((await sample.readOrders()).config.max_age, 86_400_000_000_000);
    });

    it('applies only what the diff shows, including an edit that is not saved', async () => {
      const name = 'stream_ORDERS_consumer_DISPATCH.json';
      sample.editFile('stream_ORDERS.json', '"max_age": 0', '"max_age": 86400000000000');
      sample.editFile(name, '"max_deliver": 5', '"max_deliver": 9');
      await prompts.run('compareWithLive', { context, stream: 'ORDERS', consumer: 'DISPATCH' });
      await readDiff();
      const document = await workspace.openTextDocument(Uri.file(sample.path('config', name)));
      // An earlier test has loaded this document, and VS Code notices the changes on disk only later.
      await commands.executeCommand('workbench.action.files.revert');
      await eventually(() => assert.match(document.getText(), /"max_deliver": 9/));
      const edit = new WorkspaceEdit();
      const text = document.getText().replace('"max_deliver": 9', '"max_deliver": 11');
      edit.replace(document.uri, new Range(0, 0, document.lineCount, 0), text);
      assert.ok(await workspace.applyEdit(edit));
      const running = prompts.run('restoreConfiguration');
      await pressPageButton('Apply (1)');
      await running;
      const consumer = await withClient(sample.url(), (_, jsm) => jsm.consumers.info('ORDERS', 'DISPATCH'));
      assert.deepEqual([consumer.config.max_deliver, (await sample.readOrders()).config.max_age], [11, 0]);
    });
  });

  describe('compareBackups', () => {
    let older: string;
    let newer: string;
    beforeEach(async () => {
      await writeFiles();
      older = await backUp('backupAccount', { data: false });
      await sample.updateOrders({ max_msgs: 7000 });
      newer = await backUp('backupAccount', { data: false });
    });

    it('shows the newer of two selected backups on the right', async () => {
      await prompts.run('compareBackups', { source: newer }, { source: older });
      const { label, right } = await readDiff();
      assert.match(label, /stream_ORDERS\.json \(backup .*\) ↔ backup /);
      assert.match(right, /"max_msgs": 7000/);
    });

    it('offers only the other backups if one is selected', async () => {
      const running = prompts.run('compareBackups', { source: newer });
      const items = await prompts.itemsIncluding('Choose a Folder…');
      const offered = items.flatMap(({ detail }) => (detail?.startsWith(sample.path()) ? basename(detail) : []));
      assert.deepEqual(offered.sort(), [basename(older), 'config']);
      await prompts.pick(context);
      await running;
      assert.match((await readDiff()).label, /backup .* ↔ jetstream-backups\/prompted\/config/);
    });
  });

  describe('backupAccountConfiguration', () => {
    it('writes a backup set without messages', async () => {
      const running = prompts.run('backupAccountConfiguration', { context });
      await prompts.notification(/Saved the configuration/);
      await running;
      const [set = ''] = readdirSync(sample.path()).filter((name) => !name.startsWith('.'));
      assert.ok(existsSync(sample.path(set, 'config', 'stream_ORDERS.json')));
      assert.ok(!existsSync(sample.path(set, 'data', 'ORDERS')));
    });
  });
});
