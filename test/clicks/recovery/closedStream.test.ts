import assert from 'node:assert/strict';
import { createFollowers } from '../../support/application/followers';
import { backlog, history, mergeCommand, useSwapSite, type SwapStep } from '../../support/application/useSwapSite';
import { useCleanUp } from '../../support/disk/cleanUp';
import { readPayloads } from '../../support/engine/replaceRun';
import { eventually } from '../../support/eventually';
import { newestV1Version } from '../../support/servers/tools';
import { deleteStream, withClient } from '../../support/streams/sampleStreams';
import { openWithContexts } from '../../support/vscode/openWithContexts';
import type { VscodePage } from '../../support/vscode/vscodePage';

describe('A stream that a killed operation has left closed', () => {
  // Register cleanup first. Hooks run in registration order, so VS Code closes before its folder is removed.
  const cleanUp = useCleanUp();
  const site = useSwapSite(newestV1Version, 1);
  const { folder } = site.tool;
  const resolveRow = /^Resolve Operation on ORDERS…/;
  const ownLocation = () => folder('workspace', 'jetstream-backups');
  const relayUrl = () => site.target()[1] ?? '';

  async function killAndOpen(safetyFolder: string, step: SwapStep) {
    await site.loseBacklog();
    await site.tool.run(0, 'backup', '--server', relayUrl(), '--name', 'test', '--directory', ownLocation());
    await site.kill([...mergeCommand, '--stream', 'ORDERS', '--safety-directory', safetyFolder], step);
    return await open();
  }

  async function open(row = resolveRow) {
    const vscode = cleanUp(await openWithContexts(folder(), { test: { url: relayUrl() } }), (each) => each.close());
    await vscode.openContainer('JetStream');
    await vscode.expandTreeRow('Contexts', /^test/);
    await vscode.treeRow('Contexts', row);
    return vscode;
  }

  async function assertMerged(): Promise<void> {
    assert.deepEqual(await readPayloads(site.url(), 'ORDERS'), [...history, ...backlog]);
    await site.assertOpen();
  }

  async function assertNoResolutionInRecovery(vscode: VscodePage): Promise<void> {
    await vscode.runContextMenuEntry('Contexts', /^test/, 'Assess Recovery…');
    await vscode.treeRow('Recovery', /^test/);
    await vscode.screenshot('closed-running-recovery');
    assert.doesNotMatch(await vscode.view('Recovery').innerText(), /Resolve/);
  }

  it("is resolved from its context's row in the next window", async () => {
    const vscode = await killAndOpen(ownLocation(), 'before the upload');
    await vscode.treeRow('Contexts', /^testunfinished operation/);
    await vscode.clickRowButton('Contexts', /^test/, 'Resolve Unfinished Operation…');
    await vscode.quickPickRow('Finish…').waitFor();
    await vscode.screenshot('closed-own');
    assert.doesNotMatch(await vscode.view('Contexts').innerText(), /lost|No streams/i);
    await vscode.pickQuickPick('Roll Back…');
    await vscode.answerDialog('Roll Back');
    await vscode.waitForNotification(/Restored ORDERS/);
    await vscode.waitForTreeRowRemoval('Contexts', resolveRow);
    await vscode.waitForTreeRowRemoval('Contexts', /^testunfinished operation/);
    assert.deepEqual(await readPayloads(site.url(), 'ORDERS'), history);
  });

  it('is not offered for a resolution while its operation is running, but as soon as that is killed', async () => {
    await site.loseBacklog();
    // Open the window first, because that can take longer than the tool waits for its held request.
    const vscode = await open(/^ORDERS/);
    const hold = (step: SwapStep) => (step === 'before the upload' ? new Promise(() => undefined) : undefined);
    const { child, ended } = site.start([...mergeCommand, '--safety-directory', ownLocation()], hold);
    const kill = async () => {
      child.kill('SIGKILL');
      await ended;
    };
    cleanUp(child, kill);
    await vscode.treeRow('Contexts', /^testoperation in progress/);
    await vscode.treeRow('Contexts', /^ORDERSrejects publishers/);
    await vscode.screenshot('closed-running');
    assert.doesNotMatch(await vscode.view('Contexts').innerText(), /Resolve|unfinished/);
    await assertNoResolutionInRecovery(vscode);
    await kill();
    await vscode.treeRow('Recovery', resolveRow);
    await vscode.treeRow('Contexts', resolveRow);
    await vscode.waitForNotification(/Publishers of ORDERS in test may be rejected/);
  });

  it('is not offered for a resolution while this window is replacing it', async () => {
    await site.createBacklog();
    await site.tool.run(0, 'backup', '--server', relayUrl(), '--name', 'test', '--directory', ownLocation());
    const vscode = await open(/^ORDERS/);
    await vscode.runCommand('NATS JetStream: Restore Streams…');
    await vscode.pickNewestBackup();
    await vscode.review.choose('ORDERS', 'Replace');
    let proceed = (): void => undefined;
    const checked = new Promise<void>((resolve) => (proceed = resolve));
    const reached = site.holdAtSteps((step) => (step === 'before the upload' ? checked : undefined));
    await vscode.review.press('Delete and Replace');
    await vscode.typeInput('ORDERS');
    await eventually(() => assert.ok(reached.has('before the upload')));
    await assertNoResolutionInRecovery(vscode).finally(proceed);
    await vscode.waitForNotification(/Restored ORDERS/);
  });

  it('is reopened by a repair if the record is on another machine', async () => {
    const createEvents = () => withClient(site.url(), (_, jsm) => jsm.streams.add({ name: 'EVENTS' }));
    await createEvents();
    await withClient(site.url(), (nc) => nc.jetstream().publish('EVENTS'));
    const vscode = await killAndOpen(folder('other'), 'after the comparison');
    await deleteStream(site.url(), 'EVENTS');
    await createEvents();
    await (await vscode.treeRow('Contexts', /^Restore Lost Streams…/)).click();
    await vscode.waitForDialog(/Resolve the operation on stream ORDERS in test\?.*will accept messages again/);
    await vscode.screenshot('closed-reopen');
    await vscode.answerDialog('Resolve');
    await vscode.waitForNotification(/Stream ORDERS accepts messages again/);
    await vscode.waitForTreeRowRemoval('Contexts', resolveRow);
    await vscode.review.waitFor(/EVENTS/);
    await deleteStream(site.url(), 'EVENTS');
    await assertMerged();
  });

  it('stays closed for its followers until the offered repair restores it', async () => {
    await site.createBacklog();
    for (const location of [folder('sets'), ownLocation()])
      await site.tool.run(0, 'backup', '--server', relayUrl(), '--name', 'test', '--directory', location);
    await createFollowers(site.url(), 'ORDERS');
    await deleteStream(site.url(), 'ORDERS');
    await site.kill(['repair'], 'before the comparison');
    const vscode = await open();
    await (await vscode.treeRow('Contexts', resolveRow)).click();
    await vscode.answerDialog('Resolve');
    await vscode.waitForNotification(/ORDERS stays closed until it is restored/);
    await vscode.screenshot('closed-followed');
    await vscode.clickNotification(/ORDERS stays closed/, 'Restore Lost Messages of ORDERS…');
    await vscode.answerDialog('Resolve');
    await vscode.review.waitFor(/ORDERS will be restored/);
    await assert.rejects(site.declare(), /overlap/);
    await vscode.review.repair('Restore', 'test');
    assert.doesNotMatch(await (await vscode.waitForNotification(/Restored ORDERS/)).innerText(), /stays closed/);
    await vscode.waitForTreeRowRemoval('Contexts', resolveRow);
    assert.deepEqual(await readPayloads(site.url(), 'ORDERS'), [...history, ...backlog]);
  });

  it('is reported as closed if the user declines to finish another operation', async () => {
    const other = 'ORDERS_EU';
    await site.createBacklog();
    const create = (name: string) => withClient(site.url(), (_, jsm) => jsm.streams.add({ name }));
    for (const name of [other, 'EVENTS']) {
      await create(name);
      await withClient(site.url(), (nc) => nc.jetstream().publish(name));
    }
    for (const location of [folder('sets'), ownLocation()])
      await site.tool.run(0, 'backup', '--server', relayUrl(), '--name', 'test', '--directory', location);
    await createFollowers(site.url(), 'ORDERS');
    await deleteStream(site.url(), 'ORDERS');
    await site.kill(['repair', '--stream', 'ORDERS'], 'before the comparison');
    await withClient(site.url(), (_, jsm) => jsm.streams.purge(other));
    const options = ['--stream', other, '--confirm', other, '--safety-directory', ownLocation()];
    await site.kill([...mergeCommand, ...options], 'before the deletion');
    await deleteStream(site.url(), 'EVENTS');
    await create('EVENTS');
    const vscode = await open(/^Restore Lost Streams…/);
    await (await vscode.treeRow('Contexts', /^Restore Lost Streams…/)).click();
    await vscode.answerDialog('Resolve');
    await vscode.waitForDialog(/Finish the operation on stream ORDERS_EU/);
    await vscode.answerDialog('Cancel');
    await vscode.waitForNotification(/ORDERS stays closed until it is restored/);
    await vscode.screenshot('closed-declined');
  });

  it('is merged by Finish…, whose success is no warning', async () => {
    const vscode = await killAndOpen(ownLocation(), 'before the upload');
    await (await vscode.treeRow('Contexts', resolveRow)).click();
    await vscode.pickQuickPick('Finish…');
    const dialog = await vscode.waitForDialog(/Finish the operation on stream ORDERS/);
    await vscode.screenshot('closed-finish-dialog');
    await dialog.locator('.dialog-buttons .monaco-button:not(.secondary)').click();
    await vscode.waitForInputPrompt(/ORDERS/);
    await vscode.typeInput('ORDERS');
    const result = await vscode.waitForNotification(/Merged ORDERS/);
    assert.equal(await result.locator('.codicon-warning').count(), 0);
    await vscode.waitForTreeRowRemoval('Contexts', resolveRow);
    await vscode.screenshot('closed-finished');
    await assertMerged();
  });

  it('stays closed until the machine with its safety backup resolves it', async () => {
    const vscode = await killAndOpen(folder('other'), 'before the upload');
    await (await vscode.treeRow('Contexts', resolveRow)).click();
    await vscode.waitForNotification(/Stream ORDERS stays closed/);
    await vscode.runCommand('NATS JetStream: Assess Recovery…');
    await vscode.treeRow('Recovery', resolveRow);
    await vscode.screenshot('closed-elsewhere');
    await site.run(0, 'repair', '--safety-directory', folder('other'));
    await vscode.waitForTreeRowRemoval('Contexts', resolveRow);
    await assertMerged();
  });
});
