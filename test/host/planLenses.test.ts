import assert from 'node:assert/strict';
import { commands, Range, TabInputText, Uri, window, workspace, WorkspaceEdit, type CodeLens } from 'vscode';
import { uriSchemes, type CommandTarget } from '../../src/extension/ids';
import { tabsOf } from '../../src/extension/services/documents/tabs';
import { eventually } from '../support/eventually';
import { deleteStream, withClient } from '../support/streams/sampleStreams';
import { useSampleContext } from '../support/vscode/sampleContext';

const context = 'planned';

/** A tree row as a command argument. It is a class because commands treat a plain object as options. */
class TreeRow implements CommandTarget {
  readonly context = context;
  constructor(fields: CommandTarget) {
    Object.assign(this, fields);
  }
}

/** Waits for a tab with this scheme, other than `previous`, and returns the URI of its document. */
function findDocument(scheme: string, previous?: Uri): Promise<Uri> {
  return eventually(() => {
    const inputs = window.tabGroups.all.flatMap(({ tabs }) => tabs.map(({ input }) => input));
    const uris = inputs.flatMap((input) => (input instanceof TabInputText ? [input.uri] : []));
    const found = uris.find((uri) => uri.scheme === scheme && uri.toString() !== previous?.toString());
    return found ?? assert.fail(`no ${scheme} document is open`);
  });
}

/** Waits for a CodeLens whose title starts with this text. */
function findLens(uri: Uri, title: string): Promise<NonNullable<CodeLens['command']>> {
  return eventually(async () => {
    await workspace.openTextDocument(uri);
    const lenses = await commands.executeCommand<CodeLens[]>('vscode.executeCodeLensProvider', uri, 9);
    const found = lenses.find(({ command }) => command?.title.startsWith(title))?.command;
    return found ?? assert.fail(`"${title}" is not among: ${lenses.map(({ command }) => command?.title).join(', ')}`);
  });
}

/** Starts the command of a CodeLens. Does not wait for it, because a command that opens a plan runs until the plan is closed. */
async function clickLens(uri: Uri, title: string): Promise<void> {
  const lens = await findLens(uri, title);
  void commands.executeCommand(lens.command, ...((lens.arguments ?? []) as unknown[]));
}

function waitForText(uri: Uri, expected: RegExp): Promise<void> {
  return eventually(async () => assert.match((await workspace.openTextDocument(uri)).getText(), expected));
}

/** Waits until a plan has opened its diff in the second editor group and has the focus again. */
function waitForDiff(plan: Uri): Promise<void> {
  return eventually(() => {
    assert.ok(window.tabGroups.all[1]?.activeTab, 'no diff is open next to the plan');
    assert.equal(window.activeTextEditor?.document.uri.toString(), plan.toString());
  });
}

describe('the CodeLenses of a plan', () => {
  afterEach(() => commands.executeCommand('workbench.action.closeAllEditors'));
  const sample = useSampleContext(context);
  beforeEach(() => commands.executeCommand('jetstream.backupConfiguration', { context }));

  const openPlanOfOrders = async () => {
    await clickLens(Uri.file(sample.path('config', 'stream_ORDERS.json')), 'Apply to planned');
    return await findDocument(uriSchemes.plan);
  };

  it('apply an update after updates are switched on, and undo it', async () => {
    await deleteStream(sample.url(), 'EVENTS');
    sample.editFile('stream_ORDERS.json', '"max_msgs": -1', '"max_msgs": 100000');
    sample.editFile('stream_KV_settings.json', '"storage": "file"', '"storage": "memory"');
    void commands.executeCommand('jetstream.restoreConfiguration', new TreeRow({ source: sample.path('config') }));
    const plan = await findDocument(uriSchemes.plan);
    await clickLens(plan, 'Update Streams That Exist: Off');
    await findLens(plan, 'Update Streams That Exist: On');
    await waitForText(plan, /max_msgs\s+-1 → 100000\s+\(unlimited → 100,000 messages\)/);
    await clickLens(plan, 'Apply (2)');
    await waitForText(plan, /Applied: 1 created, 1 updated, 1 refused, 2 unchanged/);
    assert.equal((await sample.readOrders()).config.max_msgs, 100000);

    await clickLens(plan, 'Undo');
    const undoPlan = await findDocument(uriSchemes.plan, plan);
    await clickLens(undoPlan, 'Apply (1)');
    await waitForText(undoPlan, /Applied: 1 updated/);
    assert.equal((await sample.readOrders()).config.max_msgs, -1);
  });

  it('start with updates switched on if there is nothing to create', async () => {
    sample.editFile('stream_ORDERS.json', '"max_msgs": -1', '"max_msgs": 100');
    const plan = await openPlanOfOrders();
    assert.equal(plan.path, '/Plan for planned');
    await findLens(plan, 'Update Streams That Exist: On');
    await findLens(plan, 'Apply (1)');
    await waitForText(plan, /DELETES 400 messages of ORDERS/);
    await waitForDiff(plan);
  });

  it('still apply the plan after one of its two editors is closed', async () => {
    sample.editFile('stream_ORDERS.json', '"max_msgs": -1', '"max_msgs": 100000');
    const plan = await openPlanOfOrders();
    await waitForDiff(plan);
    await commands.executeCommand('workbench.action.splitEditorDown');
    await eventually(() => assert.equal(tabsOf(plan).length, 2));
    await window.tabGroups.close(tabsOf(plan).slice(1));
    await eventually(() => assert.equal(tabsOf(plan).length, 1));
    await clickLens(plan, 'Apply (1)');
    await waitForText(plan, /Applied: 1 updated/);
  });

  it('apply a saved draft to the selected streams, which closes the draft', async () => {
    const rows = [new TreeRow({ stream: 'EVENTS' }), new TreeRow({ stream: 'ORDERS' })];
    await commands.executeCommand('jetstream.changeStreams', rows[0], rows);
    const draft = await findDocument(uriSchemes.draft);
    await findLens(draft, 'Plan the Change of 2 Streams of planned');
    const { lineCount } = await workspace.openTextDocument(draft);
    const edit = new WorkspaceEdit();
    edit.replace(draft, new Range(0, 0, lineCount, 0), '{\n  "max_age": 86400000000000,\n}\n');
    await workspace.applyEdit(edit);
    await commands.executeCommand('workbench.action.files.save');

    await clickLens(await findDocument(uriSchemes.plan), 'Apply (2)');
    await eventually(() => assert.deepEqual(tabsOf(draft), []));
    const streams = await withClient(sample.url(), (_, jsm) => jsm.streams.list().next());
    const changed = streams.filter(({ config }) => config.max_age === 86_400_000_000_000);
    assert.deepEqual(changed.map(({ config }) => config.name).sort(), ['EVENTS', 'ORDERS']);
  });
});
