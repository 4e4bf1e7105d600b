import assert from 'node:assert/strict';
import { existsSync, renameSync, writeFileSync } from 'node:fs';
import { AckPolicy } from 'nats';
import { commands, Range, TabInputText, Uri, ViewColumn, window, workspace, WorkspaceEdit } from 'vscode';
import { uriSchemes } from '../../../src/extension/ids';
import { tabsOf } from '../../../src/extension/services/documents/tabs';
import { eventually } from '../../support/eventually';
import { deleteStream, withClient } from '../../support/streams/sampleStreams';
import { findPageButton, pressPageButton } from '../../support/vscode/pages/pageButtons';
import { useSampleContext } from '../../support/vscode/sampleContext';
import { clickLens, findLens, useScriptedPrompts } from '../../support/vscode/scriptedPrompts';

const context = 'planned';

/** Waits for a tab with this scheme, other than `previous`, and returns the URI of its document. */
function findDocument(scheme: string, previous?: Uri): Promise<Uri> {
  return eventually(() => {
    const inputs = window.tabGroups.all.flatMap(({ tabs }) => tabs.map(({ input }) => input));
    const uris = inputs.flatMap((input) => (input instanceof TabInputText ? [input.uri] : []));
    const found = uris.find((uri) => uri.scheme === scheme && uri.toString() !== previous?.toString());
    return found ?? assert.fail(`no ${scheme} document is open`);
  });
}

function waitForText(uri: Uri, expected: RegExp): Promise<void> {
  return eventually(async () => assert.match((await workspace.openTextDocument(uri)).getText(), expected));
}

/** Waits until a plan's diff is open in the second editor group and the plan has regained the focus. */
function waitForDiff(plan: Uri): Promise<void> {
  return eventually(() => {
    assert.ok(window.tabGroups.all[1]?.activeTab, 'no diff is open next to the plan');
    assert.equal(window.activeTextEditor?.document.uri.toString(), plan.toString());
  });
}

describe('the buttons of a plan', () => {
  const prompts = useScriptedPrompts();
  const sample = useSampleContext(context);
  beforeEach(() => commands.executeCommand('jetstream.backupConfiguration', { context }));

  const openPlanOfOrders = async () => {
    void clickLens('Apply to planned', Uri.file(sample.path('config', 'stream_ORDERS.json')));
    return await findDocument(uriSchemes.plan);
  };

  it('apply and undo a stream update after updates are turned off and on again', async () => {
    await deleteStream(sample.url(), 'EVENTS');
    sample.editFile('stream_ORDERS.json', '"max_msgs": -1', '"max_msgs": 100000');
    sample.editFile('stream_KV_settings.json', '"storage": "file"', '"storage": "memory"');
    void prompts.run('restoreConfiguration', { context, source: sample.path('config') });
    const plan = await findDocument(uriSchemes.plan);
    await waitForDiff(plan);
    await pressPageButton('Skip Updates', plan);
    await pressPageButton('Include Updates', plan);
    await waitForText(plan, /max_msgs\s+unlimited → 100,000 messages/);
    await pressPageButton('Apply (2)', plan);
    await waitForText(plan, /Applied: 1 created, 1 updated, 1 rejected, 2 unchanged/);
    assert.equal((await sample.readOrders()).config.max_msgs, 100000);

    await pressPageButton('Undo Updates', plan);
    const undoPlan = await findDocument(uriSchemes.plan, plan);
    await pressPageButton('Apply (1)', undoPlan);
    await waitForText(undoPlan, /Applied: 1 updated/);
    assert.equal((await sample.readOrders()).config.max_msgs, -1);
  });

  it('offer the merge of the deleted messages after an undo', async () => {
    sample.editFile('stream_ORDERS.json', '"max_msgs": -1', '"max_msgs": 100');
    const plan = await openPlanOfOrders();
    await waitForDiff(plan);
    await pressPageButton('Apply (1)', plan);
    await prompts.answerDialog(/^Applying this plan will delete messages/, 'Back Up and Delete…');
    await prompts.type(/ORDERS will lose 400 messages/, 'ORDERS');
    await pressPageButton('Undo', plan);
    const undoPlan = await findDocument(uriSchemes.plan, plan);
    await waitForText(undoPlan, /deleted 400 messages from ORDERS, which an undo does not bring back/);
    await pressPageButton('Only Undo (1)', undoPlan);
    await prompts.waitFor('notification', /1 updated\. The undone change deleted 400 messages/);
    await waitForText(undoPlan, /^ Merge ORDERS from .*… $/m);
  });

  it('offer neither a retry nor an undo after a failed recreation, which may have changed the stream', async () => {
    sample.editFile('stream_EVENTS.json', '"limits"', '"workqueue"');
    const running = clickLens('Apply to planned', Uri.file(sample.path('config', 'stream_EVENTS.json')));
    const plan = await findDocument(uriSchemes.plan);
    await pressPageButton('Recreate…', plan);
    await waitForDiff(plan);
    // A work queue cannot have this consumer.
    await withClient(sample.url(), (_, jsm) =>
      jsm.consumers.add('EVENTS', { durable_name: 'LATE', ack_policy: AckPolicy.None }),
    );
    await pressPageButton('Apply (1)', plan);
    await prompts.type(/^EVENTS will reject publishers/, 'EVENTS');
    await prompts.notification(/^The recreation of EVENTS in planned failed\./);
    await running;
    await waitForText(plan, /Not applied: 1 failed\./);
    assert.doesNotMatch((await workspace.openTextDocument(plan)).getText(), /Undo|Apply/);
  });

  describe('after a change', () => {
    const file = () => sample.path('config', 'stream_ORDERS.json');
    let plan: Uri;
    beforeEach(async () => {
      sample.editFile('stream_ORDERS.json', '"max_msgs": -1', '"max_msgs": 1000');
      void prompts.run('restoreConfiguration', { context, source: file() });
      plan = await findDocument(uriSchemes.plan);
      await waitForDiff(plan);
    });

    async function assertApplies(maxMessages: number): Promise<void> {
      assert.equal(existsSync(sample.path('undo')), false);
      await pressPageButton('Apply (1)', plan);
      await waitForText(plan, /Applied: 1 updated/);
      assert.equal((await sample.readOrders()).config.max_msgs, maxMessages);
    }

    it('apply the corrected file with one click', async () => {
      sample.editFile('stream_ORDERS.json', '"max_msgs": 1000', '"max_msgs": 2000');
      await waitForText(plan, /unlimited → 2,000/);
      await assertApplies(2000);
    });

    it('need another click if the server has changed', async () => {
      await sample.updateOrders({ max_msgs: 3000 });
      await pressPageButton('Apply (1)', plan);
      await prompts.notification(/^Nothing was sent/);
      await waitForText(plan, /3,000 messages → 1,000/);
      await assertApplies(1000);
    });

    it('send nothing while the file is missing', async () => {
      renameSync(file(), `${file()}.moved`);
      await waitForText(plan, /may be out of date/);
      await pressPageButton('Apply (1)', plan);
      await prompts.notification(/may be out of date/);
      renameSync(`${file()}.moved`, file());
      await waitForText(plan, /^(?![^]*out of date)/);
      await assertApplies(1000);
    });
  });

  it('send nothing if a file is added during the confirmation', async () => {
    const warning = /^Applying this plan will delete messages/;
    sample.editFile('stream_ORDERS.json', '"max_msgs": -1', '"max_msgs": 100');
    void prompts.run('restoreConfiguration', { context, source: sample.path('config') });
    const plan = await findDocument(uriSchemes.plan);
    await waitForDiff(plan);
    await pressPageButton('Apply (1)', plan);
    await prompts.waitFor('dialog', warning);
    writeFileSync(sample.path('config', 'stream_LATE.json'), JSON.stringify({ name: 'LATE', subjects: ['late'] }));
    await prompts.answerDialog(warning, 'Back Up and Delete…');
    await prompts.type(/ORDERS will lose 400 messages/, 'ORDERS');
    await prompts.notification(/^Nothing was sent/);
    await waitForText(plan, /Apply \(2\)/);
    assert.equal((await sample.readOrders()).state.messages, 500);
  });

  it('are in one row', async () => {
    sample.editFile('stream_ORDERS.json', '"max_msgs": -1', '"max_msgs": 100');
    const plan = await openPlanOfOrders();
    assert.equal(plan.path, '/Plan for planned');
    await waitForText(plan, /^ Apply \(1\) +Cancel +Skip Updates +Diff $/m);
    await findPageButton('Apply (1)', plan);
    await waitForText(plan, /DELETES 400 messages from ORDERS/);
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
    await window.showTextDocument(plan, { viewColumn: ViewColumn.One });
    await pressPageButton('Apply (1)', plan);
    await waitForText(plan, /Applied: 1 updated/);
  });

  it('apply a saved draft to the selected streams and then close the draft', async () => {
    await prompts.run('changeStreams', { context, stream: 'EVENTS' }, { context, stream: 'ORDERS' });
    const draft = await findDocument(uriSchemes.draft);
    await findLens(/^Preview Changes to 2 Streams in planned/, draft);
    const { lineCount } = await workspace.openTextDocument(draft);
    const edit = new WorkspaceEdit();
    edit.replace(draft, new Range(0, 0, lineCount, 0), '{\n  "max_age": 86400000000000,\n}\n');
    await workspace.applyEdit(edit);
    await commands.executeCommand('workbench.action.files.save');

    await pressPageButton('Apply (2)', await findDocument(uriSchemes.plan));
    await eventually(() => assert.deepEqual(tabsOf(draft), []));
    const streams = await withClient(sample.url(), (_, jsm) => jsm.streams.list().next());
    const changed = streams.filter(({ config }) => config.max_age === 86_400_000_000_000);
    assert.deepEqual(changed.map(({ config }) => config.name).sort(), ['EVENTS', 'ORDERS']);
  });
});
