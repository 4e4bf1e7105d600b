import assert from 'node:assert/strict';
import { commands, window, workspace } from 'vscode';
import type { BackupResult, DrillResult } from '../../src/extension/api';
import { eventually } from '../support/eventually';
import { natsServerPath, natsServerVersions } from '../support/servers/tools';
import { runCommand, setUserSetting } from '../support/vscode/remoteLocation';
import { useSampleContext } from '../support/vscode/sampleContext';
import { useScriptedPrompts } from '../support/vscode/scriptedPrompts';

const context = 'drill-host';

describe('a drill in VS Code @full', () => {
  useSampleContext(context);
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

  it('prompts before it downloads another version', async () => {
    const command = prompts.run('runDrill', { source: await backUp() });
    await prompts.pick('Another version…');
    await prompts.type(/Version of nats-server/, '2.99.0');
    await prompts.answerDialog(/Download nats-server 2\.99\.0\?/);
    await prompts.notification(/needs nats-server 2\.99\.0/);
    await command;
  });
});
