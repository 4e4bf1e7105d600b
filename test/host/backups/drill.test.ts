import assert from 'node:assert/strict';
import { commands, window, workspace } from 'vscode';
import type { BackupResult, DrillResult } from '../../../src/extension/api';
import { Disposables } from '../../../src/extension/services/disposables';
import { useCleanUp } from '../../support/disk/cleanUp';
import { makeUnrestorable } from '../../support/engine/drillRun';
import { eventually } from '../../support/eventually';
import { natsServerPath, natsServerVersions } from '../../support/servers/tools';
import { createTestBackupsTree } from '../../support/vscode/trees/backupsTree';
import { runCommand, setUserSetting } from '../../support/vscode/remoteLocation';
import { readRows, textOf, tooltipOf } from '../../support/vscode/trees/rowText';
import { useSampleContext } from '../../support/vscode/sampleContext';
import { useScriptedPrompts } from '../../support/vscode/scriptedPrompts';

const context = 'drill-host';

describe('a drill in VS Code', () => {
  const sample = useSampleContext(context);
  const cleanUp = useCleanUp();
  const prompts = useScriptedPrompts();
  const backUp = async () =>
    (await runCommand<BackupResult>('backupStream', { context, streams: 'ORDERS' })).directory ?? '';

  before(() => setUserSetting('drillServerPath', natsServerPath(natsServerVersions.at(-1) ?? '')));
  after(async () => {
    await setUserSetting('drillServerPath', undefined);
    await commands.executeCommand('workbench.action.closeAllEditors');
  });

  it("resolves with each stream's outcome when called with options", async () => {
    const source = await backUp();
    const { streams } = await runCommand<DrillResult>('runDrill', { context });
    assert.deepEqual(
      streams.map((stream) => [stream.name, stream.outcome, stream.comparedMessages, stream.source]),
      [['ORDERS', 'passed', 500, source]],
    );
    await assert.rejects(runCommand('runDrill', { source, context }), /"context" cannot be combined/);
    await assert.rejects(runCommand('runDrill', { source, serverVersion: '2.99.0' }), /needs nats-server 2\.99\.0/);
  });

  it('opens its report as a preview', async () => {
    const command = prompts.run('runDrill', { source: await backUp() });
    await prompts.pick('The version that wrote the backup');
    await prompts.notification(/^The drill passed \(1 stream passed, 500 messages compared/);
    await command;
    await eventually(() => {
      assert.match(window.tabGroups.activeTabGroup.activeTab?.label ?? '', /Preview.* Restore Drill\.md/);
      const report = workspace.textDocuments.find(({ uri }) => uri.scheme === 'jetstream-report');
      assert.match(report?.getText() ?? '', /\| ORDERS \| passed \|/);
    });
  });

  it('shows a failure on its restore point in the Backups view, and a pass in the tooltip of its set', async () => {
    const good = await backUp();
    const bad = (await runCommand<BackupResult>('backupStream', { context, streams: ['EVENTS', 'ORDERS'] })).directory;
    await makeUnrestorable(bad ?? '', 'ORDERS');
    for (const source of [good, bad]) await runCommand('runDrill', { source });
    const disposables = cleanUp(new Disposables(), (each) => Promise.resolve(each.dispose()));
    const { tree } = await createTestBackupsTree(disposables, sample.path());
    const sets = await readRows(tree, /^drill-host/, /^drill-host/);
    const setAt = (path?: string) => sets.find((each) => each.path === path) ?? assert.fail(`no row for ${path}`);
    assert.match(tooltipOf(setAt(good)), /Last passed drill: .* The drill passed \(1 stream passed/);
    assert.doesNotMatch(textOf(setAt(good)), /drill/);
    assert.match(textOf(setAt(bad)), / \| drill failed$/);
    assert.match(tooltipOf(setAt(bad)), /ORDERS failed a restore drill\. \S/);
    const failedStreams = (await setAt(bad).children()).filter((each) => textOf(each).includes('drill failed'));
    assert.deepEqual(
      failedStreams.map(({ stream }) => stream),
      ['ORDERS'],
    );
  });

  it('prompts before it downloads another version', async () => {
    const command = prompts.run('runDrill', { source: await backUp() });
    await prompts.pick('Another version…');
    await prompts.type(/Version of nats-server/, '2.99.0');
    await prompts.answerDialog(/Download nats-server 2\.99\.0\?/);
    await prompts.notification(/needs nats-server 2\.99\.0/);
    await command;
  });
});
