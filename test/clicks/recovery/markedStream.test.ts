import assert from 'node:assert/strict';
import { AckPolicy } from 'nats';
import { withApplyMark, withMark } from '../../../src/engine/config/fields/marks';
import { useCleanUp } from '../../support/disk/cleanUp';
import { useTempDir } from '../../support/disk/tempDir';
import { eventually } from '../../support/eventually';
import { startNatsServer } from '../../support/servers/natsServer';
import { newestVersion } from '../../support/servers/tools';
import { requestApi } from '../../support/streams/consumerClients';
import { withClient } from '../../support/streams/sampleStreams';
import { openWithContexts } from '../../support/vscode/openWithContexts';

describe('A stream whose restore was killed on another machine', () => {
  // Register cleanup first. Hooks run in registration order, so VS Code closes before its folder is removed.
  const cleanUp = useCleanUp();
  const temp = useTempDir();

  it('is reported in the Recovery view, which sets its retention back', async () => {
    const { url } = cleanUp(await startNatsServer({ version: newestVersion }), (each) => each.stop());
    await withClient(url, async (client, jsm) => {
      const config = withMark('restore', { name: 'JOBS', retention: 'interest' }, { retention: 'limits' });
      await requestApi(client, 'STREAM.CREATE.JOBS', config);
      await jsm.consumers.add('JOBS', { durable_name: 'worker', ack_policy: AckPolicy.Explicit });
      await client.jetstream().publish('JOBS');
    });
    const vscode = cleanUp(await openWithContexts(temp(), { shop: { url } }), (each) => each.close());
    await vscode.openContainer('JetStream');
    await vscode.runContextMenuEntry('Contexts', /^shop/, 'Assess Recovery…');
    await vscode.treeRow('Recovery', /^JOBSunfinished restore/);
    await (await vscode.treeRow('Recovery', /^Resolve Operation on JOBS…/)).click();
    await vscode.waitForDialog(/will be set back: retention interest.*no restore of JOBS is still running/);
    await vscode.screenshot('marked-finish');
    await vscode.answerDialog('Finish');
    await vscode.waitForInputPrompt(/Make sure that the restore of JOBS has ended/);
    await vscode.typeInput('JOBS');
    await vscode.waitForTreeRowRemoval('Recovery', /^Resolve Operation on JOBS…/);
    await vscode.screenshot('marked-finished');
    const { config, state } = await withClient(url, (_, jsm) => jsm.streams.info('JOBS'));
    assert.deepEqual([config.retention, state.messages], ['interest', 1]);
  });
});

describe('A stream whose apply was killed while it accepts messages', () => {
  const cleanUp = useCleanUp();
  const temp = useTempDir();

  it('is at risk in the Recovery view, and its runbook says how to finish the apply', async () => {
    const { url } = cleanUp(await startNatsServer({ version: newestVersion }), (each) => each.stop());
    const config = withApplyMark({ name: 'JOBS', retention: 'interest' }, ['retention'], {});
    await withClient(url, (client) => requestApi(client, 'STREAM.CREATE.JOBS', config));
    const vscode = cleanUp(await openWithContexts(temp(), { shop: { url } }), (each) => each.close());
    await vscode.openContainer('JetStream');
    await vscode.runContextMenuEntry('Contexts', /^shop/, 'Assess Recovery…');
    await vscode.treeRow('Recovery', /^JOBSunfinished apply/);
    await vscode.screenshot('unfinished-apply');
    await vscode.clickRowButton('Recovery', /^shop/, 'Open Runbook');
    await eventually(async () => assert.match(await vscode.editorText(), /apply\s+the\s+same\s+files\s+again/));
    await vscode.screenshot('unfinished-apply-runbook');
  });
});
