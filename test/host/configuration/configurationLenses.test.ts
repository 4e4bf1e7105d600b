import assert from 'node:assert/strict';
import { mkdirSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import {
  commands,
  ConfigurationTarget,
  Position,
  TabInputTextDiff,
  Uri,
  window,
  workspace,
  WorkspaceEdit,
  type TextDocument,
} from 'vscode';
import type { BackupResult } from '../../../src/extension/api';
import type { CommandTarget } from '../../../src/extension/ids';
import { eventually } from '../../support/eventually';
import { writeContext } from '../../support/vscode/hostContext';
import { readLenses } from '../../support/vscode/scriptedPrompts';
import { startNatsServer, type NatsServer } from '../../support/servers/natsServer';
import { createSampleStreams } from '../../support/streams/sampleStreams';
import { natsServerVersions } from '../../support/servers/tools';

const stream = { name: 'ORDERS', subjects: ['orders.>'], retention: 'limits', storage: 'file', max_msgs: 700 };

describe('the CodeLenses of configuration files', () => {
  const backupFolder = join(realpathSync(workspace.workspaceFolders?.[0]?.uri.fsPath ?? ''), 'jetstream-backups');
  let server: NatsServer;

  before(async () => {
    server = await startNatsServer({ version: natsServerVersions.at(-1) ?? '' });
    await createSampleStreams(server.url);
    writeContext('lens one', { url: server.url });
    writeContext('lens-two', { url: server.url });
    await commands.executeCommand('jetstream.refresh', {});
    await commands.executeCommand('jetstream.selectContext', { name: 'lens-two' });
  });
  afterEach(() => commands.executeCommand('workbench.action.closeAllEditors'));
  after(async () => {
    await server.stop();
    rmSync(backupFolder, { recursive: true, force: true });
  });

  const writeAndOpen = async (parts: string[], content: object): Promise<TextDocument> => {
    const file = join(backupFolder, ...parts);
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, `${JSON.stringify(content, null, 2)}\n`);
    return await workspace.openTextDocument(file);
  };
  /** Returns the title, command, context and source of each CodeLens. */
  const readLensSummaries = async (uri: Uri) =>
    (await readLenses(uri)).map(({ command }) => {
      const [target] = (command?.arguments ?? []) as CommandTarget[];
      return [command?.title, command?.command, target?.context, target?.source];
    });
  const expectedLenses = (source: string, context: string) => [
    ['Diff with Server', 'jetstream.compareWithLive', context, source],
    [`Apply to ${context}`, 'jetstream.restoreConfiguration', context, source],
    ['Apply to Another Context…', 'jetstream.applyToOtherContext', context, source],
  ];

  it('use the context whose folder contains the file, and never the selected context', async () => {
    const contextFile = await writeAndOpen(['lens one', 'config', 'stream_ORDERS.json'], stream);
    await eventually(async () =>
      assert.deepEqual(await readLensSummaries(contextFile.uri), expectedLenses(contextFile.fileName, 'lens one')),
    );
    const elsewhere = await writeAndOpen(['..', 'elsewhere', 'stream_ORDERS.json'], stream);
    assert.deepEqual(await readLensSummaries(elsewhere.uri), [
      ['Diff with Server…', 'jetstream.compareWithLive', undefined, elsewhere.fileName],
      ['Apply to…', 'jetstream.restoreConfiguration', undefined, elsewhere.fileName],
    ]);
    rmSync(dirname(elsewhere.fileName), { recursive: true });
  });

  it("use the context in a backup set's manifest, regardless of the folder name", async () => {
    const options = { context: 'lens one', directory: join(backupFolder, 'before the move') };
    const { directory = '' } = await commands.executeCommand<BackupResult>('jetstream.backupAccount', options);
    const file = join(realpathSync(directory), 'config', 'stream_ORDERS_consumer_NEW.json');
    // A file in a backup is not editable, so it offers a restore instead of Apply.
    await eventually(async () =>
      assert.deepEqual(await readLensSummaries(Uri.file(file)), [
        ['Diff with Server', 'jetstream.compareWithLive', 'lens one', file],
        ['Apply Configuration…', 'jetstream.restoreConfiguration', 'lens one', file],
      ]),
    );
  });

  it('prompt for a context if the file is in the folder of a context that does not exist', async () => {
    const file = await writeAndOpen(['gone', 'config', 'stream_ORDERS.json'], stream);
    assert.deepEqual(await readLensSummaries(file.uri), [
      ['Diff with Server…', 'jetstream.compareWithLive', undefined, file.fileName],
      ['Apply to… (context gone does not exist)', 'jetstream.restoreConfiguration', undefined, file.fileName],
    ]);
  });

  it('do not appear on files that are not configuration files', async () => {
    for (const name of ['stream_settings.json', 'settings.json']) {
      const content = { url: 'x', retention_days: 3 };
      assert.deepEqual(
        await readLensSummaries((await writeAndOpen(['lens one', 'config', name], content)).uri),
        [],
        name,
      );
    }
  });

  it('stay while a file has unsaved edits', async () => {
    // In a browser, VS Code saves automatically after one second.
    const setting = workspace.getConfiguration('files');
    await setting.update('autoSave', 'off', ConfigurationTarget.Global);
    const document = await writeAndOpen(['lens one', 'config', 'stream_EDITED.json'], stream);
    await window.showTextDocument(document);
    const edit = new WorkspaceEdit();
    edit.insert(document.uri, new Position(1, 0), '\n');
    await workspace.applyEdit(edit);
    assert.deepEqual(await readLensSummaries(document.uri), expectedLenses(document.fileName, 'lens one'));
    await commands.executeCommand('workbench.action.files.save');
    await setting.update('autoSave', undefined, ConfigurationTarget.Global);
  });

  it('compare the file with the server', async () => {
    const document = await writeAndOpen(['lens one', 'config', 'stream_ORDERS.json'], stream);
    const [compare] = await readLenses(document.uri);
    await commands.executeCommand(
      compare?.command?.command ?? '',
      ...((compare?.command?.arguments ?? []) as unknown[]),
    );
    await eventually(() => {
      const input = window.tabGroups.activeTabGroup.activeTab?.input;
      assert.ok(input instanceof TabInputTextDiff, 'no diff is open');
      assert.equal(input.modified.fsPath, document.fileName);
      assert.equal(input.original.scheme, 'jetstream-live');
    });
  });
});
