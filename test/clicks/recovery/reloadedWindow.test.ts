import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { AckPolicy, RetentionPolicy } from 'nats';
import { isKnownAbandoned, parseFence } from '../../../src/engine/jobs/journal/fenceState';
import { maxWaveStreams } from '../../../src/engine/jobs/restore/waves/selectWave';
import { isFenceName } from '../../../src/engine/util/fenceName';
import { useCleanUp } from '../../support/disk/cleanUp';
import { readPayloads } from '../../support/engine/replaceRun';
import { useTool } from '../../support/engine/useTool';
import { eventually } from '../../support/eventually';
import { startCluster } from '../../support/servers/cluster';
import { startNatsServer } from '../../support/servers/natsServer';
import { startRelay } from '../../support/servers/network/relay';
import { natsServerVersions, newestV1Version } from '../../support/servers/tools';
import { deleteStream, withClient } from '../../support/streams/sampleStreams';
import { openWithContexts } from '../../support/vscode/openWithContexts';

const noteKey = 'jetstream.runningRestores';

describe('A window that is reloaded while streams are closed', () => {
  // Register cleanup first. Hooks run in registration order, so VS Code closes before its folder is removed.
  const cleanUp = useCleanUp();
  const tool = useTool();

  const publish = (url: string, stream: string, payload: string) =>
    withClient(url, (nc) => eventually(() => nc.jetstream().publish(stream, payload, { msgID: payload })));

  const readFences = (url: string) =>
    withClient(url, async (_, jsm) => {
      const names = (await jsm.streams.names().next()).filter(isFenceName);
      const infos = await Promise.all(names.map((name) => jsm.streams.info(name)));
      return infos.map(({ config: { name, metadata = {} } }) => parseFence({ name, metadata }));
    });

  /** Backs up streams that have one unread message each, and opens a window in which they can be restored. */
  async function openSite(
    url: string,
    streams: string[],
    config: { retention: RetentionPolicy; num_replicas: number },
    holdTraffic?: (traffic: string) => Promise<unknown> | undefined,
  ) {
    for (const name of streams) {
      await withClient(url, async (_, jsm) => {
        await jsm.streams.add({ name, subjects: [name], ...config });
        await jsm.consumers.add(name, { durable_name: 'worker', ack_policy: AckPolicy.Explicit });
      });
      await publish(url, name, 'old');
    }
    let shouldStall: ((traffic: string) => boolean) | undefined;
    const hold = (bytes: Buffer) => {
      const traffic = bytes.toString('latin1');
      return shouldStall?.(traffic) ? new Promise(() => undefined) : holdTraffic?.(traffic);
    };
    const relay = cleanUp(await startRelay({ target: new URL(url).host, hold }), (each) => each.cut());
    const location = tool.folder('workspace', 'jetstream-backups');
    await tool.run(0, 'backup', '--server', relay.url, '--name', 'shop', '--directory', location);
    const vscode = cleanUp(await openWithContexts(tool.folder(), { shop: { url: relay.url } }), (each) => each.close());
    await vscode.openContainer('JetStream');

    /** Reloads the window at the first traffic that `isReached` accepts. The old window cannot clean up after that. */
    const reloadDuring = async (start: () => Promise<void>, isReached: (traffic: string) => boolean) => {
      let isStalled = false;
      shouldStall = (traffic) => (isStalled ||= isReached(traffic));
      await start();
      await eventually(() => assert.ok(isStalled));
      await vscode.waitForStoredState(noteKey);
      await vscode.shutDown();
      await eventually(async () => assert.ok((await readFences(url)).every(isKnownAbandoned)));
      await vscode.open();
      shouldStall = undefined;
      relay.dropConnections();
      await vscode.openContainer('JetStream');
    };
    return { vscode, location, relay, reloadDuring };
  }

  async function assertRestoredAndOpen(url: string, streams: string[]): Promise<void> {
    for (const stream of streams) {
      await publish(url, stream, 'next');
      assert.deepEqual(await readPayloads(url, stream), ['old', 'next']);
    }
    assert.deepEqual(await readFences(url), []);
  }

  it('finishes the replace of all queues of a cluster with one confirmation', async function () {
    this.timeout(2 * this.timeout());
    const { url } = cleanUp(await startCluster({ version: natsServerVersions.at(-1) ?? '' }), (each) => each.stop());
    const streams = ['EMAILS', 'INVOICES', 'ORDERS', 'REPORTS'];
    const { vscode, reloadDuring } = await openSite(url, streams, {
      retention: RetentionPolicy.Workqueue,
      num_replicas: 3,
    });
    for (const stream of streams) await publish(url, stream, 'new');
    await vscode.runCommand('NATS JetStream: Restore Streams…');
    await vscode.pickNewestBackup();
    for (const stream of streams) await vscode.review.choose(stream, 'Replace');
    const uploads = new Set<string>();
    await reloadDuring(
      () => vscode.review.repair('Delete and Replace', 'shop'),
      (traffic) => {
        for (const [, stream = ''] of traffic.matchAll(/STREAM\.RESTORE\.(\w+) \S+ [1-9]/g)) uploads.add(stream);
        return streams.every((stream) => uploads.has(stream));
      },
    );

    const notification = /Publishers of .* in shop may be rejected until you resolve 4 unfinished operations/;
    await vscode.expandTreeRow('Contexts', /^shop/);
    await vscode.treeRow('Contexts', /^Resolve 4 Operations…/);
    for (const stream of streams) await vscode.treeRow('Contexts', new RegExp(`^${stream}rejects publishers`));
    await vscode.waitForNotification(notification);
    await vscode.screenshot('reloaded-replace');
    assert.doesNotMatch(await vscode.view('Contexts').innerText(), /down|lost/);
    await vscode.clickNotification(notification, 'Finish…');
    await vscode.waitForDialog(/Finish 4 operations in shop\?.*4 streams \(EMAILS, INVOICES, ORDERS and 1 more\)/);
    await vscode.screenshot('reloaded-replace-plan');
    await vscode.answerDialog('Finish');
    await vscode.waitForNotification(/Restored 4 streams into shop|Resolved 4 of 4 operations/);
    await vscode.waitForTreeRowRemoval('Contexts', /^Resolve|unfinished operation/);
    for (const stream of streams) await vscode.treeRow('Contexts', new RegExp(`^${stream}1 message`));
    await vscode.screenshot('reloaded-replace-done');
    await assertRestoredAndOpen(url, streams);
  });

  it('finishes a plain restore with one confirmation, although its context is collapsed', async () => {
    // A standalone server restores an interest stream closed only from a V1 archive.
    const { url } = cleanUp(await startNatsServer({ version: newestV1Version }), (each) => each.stop());
    const { vscode, reloadDuring } = await openSite(url, ['EVENTS'], {
      retention: RetentionPolicy.Interest,
      num_replicas: 1,
    });
    await deleteStream(url, 'EVENTS');
    await vscode.runCommand('NATS JetStream: Restore Streams…');
    await vscode.pickNewestBackup();
    await reloadDuring(
      () => vscode.review.press('Restore'),
      (traffic) => traffic.includes('CONSUMER.LIST.EVENTS'),
    );

    const notification = /The restore into shop was interrupted\. Publishers of EVENTS are rejected/;
    await vscode.waitForNotification(notification);
    await vscode.screenshot('reloaded-restore');
    await vscode.clickNotification(notification, 'Finish Restore…');
    await vscode.review.press('Restore');
    await vscode.waitForNotification(/Restored EVENTS into shop/);
    await vscode.expandTreeRow('Contexts', /^shop/);
    await vscode.treeRow('Contexts', /^EVENTS1 message/);
    await vscode.screenshot('reloaded-restore-done');
    await assertRestoredAndOpen(url, ['EVENTS']);
  });

  it('leaves no closed stream if it can still reach the server while it closes', async () => {
    const { url } = cleanUp(await startNatsServer({ version: newestV1Version }), (each) => each.stop());
    let isRestoring = false;
    let closing: Promise<void> | undefined;
    const config = { retention: RetentionPolicy.Interest, num_replicas: 1 };
    // The request continues as soon as the shutdown has begun, because VS Code gives the extension only five seconds.
    const closeWindow = (): Promise<void> => (closing ??= vscode.shutDown());
    const { vscode } = await openSite(url, ['EVENTS'], config, (traffic) =>
      isRestoring && traffic.includes('CONSUMER.LIST.EVENTS') ? closeWindow() : undefined,
    );
    await deleteStream(url, 'EVENTS');
    await vscode.runCommand('NATS JetStream: Restore Streams…');
    await vscode.pickNewestBackup();
    isRestoring = true;
    await vscode.review.press('Restore');
    await eventually(() => assert.ok(closing));
    await closing;

    await eventually(async () => assert.deepEqual(await readFences(url), []));
    const streams = await withClient(url, (_, jsm) => jsm.streams.list().next());
    for (const { config } of streams) assert.deepEqual(config.subjects, ['EVENTS']);
  });

  it('does not report a restore that the previous extension host is still running', async () => {
    const { url } = cleanUp(await startNatsServer({ version: newestV1Version }), (each) => each.stop());
    let phase: 'setup' | 'restoring' | 'held' | 'reloaded' = 'setup';
    let listings = 0;
    const config = { retention: RetentionPolicy.Interest, num_replicas: 1 };
    const { vscode } = await openSite(url, ['EVENTS'], config, (traffic) => {
      if (phase === 'reloaded' && traffic.includes('API.STREAM.LIST')) listings += 1;
      if (phase === 'setup' || !traffic.includes('CONSUMER.LIST.EVENTS')) return undefined;
      if (phase === 'restoring') phase = 'held';
      // The new window lists the streams again only if it is waiting for the restore.
      return eventually(() => assert.ok(listings >= 2));
    });
    await deleteStream(url, 'EVENTS');
    await vscode.runCommand('NATS JetStream: Restore Streams…');
    await vscode.pickNewestBackup();
    phase = 'restoring';
    await vscode.review.press('Restore');
    await eventually(() => assert.equal(phase, 'held'));
    await vscode.waitForStoredState(noteKey);
    await vscode.reloadWithoutShutdown();
    phase = 'reloaded';
    await vscode.openContainer('JetStream');

    await eventually(async () => assert.deepEqual(await readFences(url), []));
    await assertRestoredAndOpen(url, ['EVENTS']);
    assert.doesNotMatch(await vscode.page.locator('.monaco-workbench').innerText(), /was interrupted|unfinished/);
  });

  it("shows the tool's plain restore as in progress, and discards it once the tool is killed", async () => {
    const { url } = cleanUp(await startNatsServer({ version: newestV1Version }), (each) => each.stop());
    const { vscode, location } = await openSite(url, ['EVENTS'], {
      retention: RetentionPolicy.Interest,
      num_replicas: 1,
    });
    await deleteStream(url, 'EVENTS');
    let isStopped = false;
    const hold = (bytes: Buffer) => {
      if (isStopped || !bytes.includes('CONSUMER.LIST.EVENTS')) return undefined;
      isStopped = child.kill('SIGSTOP');
      return new Promise(() => undefined);
    };
    const relay = cleanUp(await startRelay({ target: new URL(url).host, hold }), (each) => each.cut());
    const { child } = tool.start('restore', '--yes', '--server', relay.url, '--name', 'shop', '--directory', location);
    cleanUp(child, (each) => Promise.resolve(void each.kill('SIGKILL')));
    await eventually(() => assert.ok(isStopped));

    await vscode.expandTreeRow('Contexts', /^shop/);
    await vscode.treeRow('Contexts', /^shop.*operation in progress/);
    await vscode.screenshot('tool-restore-running');
    assert.doesNotMatch(await vscode.view('Contexts').innerText(), /Resolve/);
    // The process still exists, but its heartbeat has stopped.
    await vscode.treeRow('Contexts', /^shop.*unfinished operation/);
    child.kill('SIGKILL');
    await once(child, 'close');
    await (await vscode.treeRow('Contexts', /^Resolve/)).click();
    await vscode.waitForDialog(/The interrupted restore of EVENTS will be discarded/);
    await vscode.answerDialog('Resolve');
    await vscode.clickNotification(/Restore EVENTS again/, 'Restore Again…');
    await vscode.pickNewestBackup();
    await vscode.review.press('Restore');
    await vscode.waitForNotification(/Restored EVENTS into shop/);
    await assertRestoredAndOpen(url, ['EVENTS']);
  });

  it('offers the streams that an interrupted replace had not reached', async function () {
    this.timeout(2 * this.timeout());
    const { url } = cleanUp(await startNatsServer({ version: natsServerVersions.at(-1) ?? '' }), (each) => each.stop());
    const streams = Array.from({ length: 20 }, (_, index) => `S${index + 10}`);
    const { vscode, relay, location, reloadDuring } = await openSite(url, streams, {
      retention: RetentionPolicy.Limits,
      num_replicas: 1,
    });
    for (const stream of streams) await publish(url, stream, 'new');
    await vscode.runCommand('NATS JetStream: Restore Streams…');
    await vscode.pickNewestBackup();
    for (const stream of streams) await vscode.review.choose(stream, 'Replace');
    const uploads = new Set<string>();
    await reloadDuring(
      () => vscode.review.repair('Delete and Replace', 'shop'),
      (traffic) => {
        for (const [, stream = ''] of traffic.matchAll(/STREAM\.RESTORE\.(\w+) \S+ [1-9]/g)) uploads.add(stream);
        return uploads.size >= maxWaveStreams;
      },
    );

    await vscode.clickNotification(/may be rejected until you resolve/, 'Finish…');
    await vscode.waitForDialog(/Finish .* in shop\?/);
    await vscode.answerDialog('Finish');
    const notification = /The interrupted run had not reached/;
    await vscode.waitForNotification(notification);
    await vscode.screenshot('reloaded-waves');
    await vscode.clickNotification(notification, 'Restore Remaining Streams…');
    await vscode.review.repair('Delete and Replace', 'shop');
    await vscode.waitForNotification(/Restored \d+ streams into shop(?!.*had not reached)/);
    await eventually(async () => assert.deepEqual(await readPayloads(url, streams.at(-1)!), ['old']));
    // An opened stream can wait for the server's lock to delete its fence. If the stalled link fails first, a repair must do that.
    const readPhases = async () => (await readFences(url)).map(({ state }) => state.phase);
    await eventually(async () => assert.ok((await readPhases()).every((phase) => phase === 'verified')));
    if ((await readPhases()).length > 0)
      await tool.run(0, 'repair', '--yes', '--server', relay.url, '--name', 'shop', '--directory', location);
    await assertRestoredAndOpen(url, streams);
  });

  /** Closes the window while it replaces the first stream after a wave. The link works, so the window cleans up. */
  async function closeDuringSecondWave() {
    const { url } = cleanUp(await startNatsServer({ version: natsServerVersions.at(-1) ?? '' }), (each) => each.stop());
    const streams = Array.from({ length: maxWaveStreams + 4 }, (_, index) => `S${index + 10}`);
    const remaining = streams.slice(maxWaveStreams);
    let isRestoring = false;
    let closing: Promise<void> | undefined;
    const closeWindow = (): Promise<void> =>
      (closing ??= site.vscode.waitForStoredState(noteKey).then(() => site.vscode.shutDown()));
    const site = await openSite(url, streams, { retention: RetentionPolicy.Limits, num_replicas: 1 }, (traffic) =>
      isRestoring && remaining.some((name) => traffic.includes(`STREAM.SNAPSHOT.${name}`)) ? closeWindow() : undefined,
    );
    const { vscode, location } = site;
    for (const stream of streams) await publish(url, stream, 'new');
    await vscode.runCommand('NATS JetStream: Restore Streams…');
    await vscode.pickNewestBackup();
    for (const stream of streams) await vscode.review.choose(stream, 'Replace');
    isRestoring = true;
    await vscode.review.repair('Delete and Replace', 'shop');
    await eventually(() => assert.ok(closing));
    await closing;
    await eventually(() => assert.deepEqual(readdirSync(join(location, '.operations')), []));
    const readActions = async () => {
      await vscode.review.waitFor(remaining.at(-1)!);
      const chosen = await vscode.review.frame.locator('tbody .action select option:checked').allTextContents();
      // The first row is the one for all streams.
      return chosen.slice(1);
    };
    return { ...site, url, streams, readActions };
  }

  it('preselects only the unreached streams that are unchanged, even after a start without the server', async function () {
    this.timeout(2 * this.timeout());
    const { vscode, url, streams, location, relay, readActions } = await closeDuringSecondWave();
    relay.resetFor();
    await vscode.open();
    await vscode.openContainer('JetStream');
    await vscode.waitForNotification(/The restore into shop was interrupted\. Some of its streams may be unfinished/);
    await vscode.screenshot('reloaded-unreachable');
    await vscode.clickNotification(/was interrupted/, 'Finish Restore…');
    await vscode.waitForNotification(/127\.0\.0\.1/);
    await vscode.screenshot('reloaded-still-unreachable');
    await vscode.shutDown();
    relay.resetFor(0);
    await vscode.open();
    await vscode.openContainer('JetStream');
    const notification = /The restore into shop was interrupted\. Some of its streams may not have been restored/;
    await vscode.waitForNotification(notification);

    // The notification is already open while the tool replaces a stream.
    const replace = ['--stream', 'S26', '--existing', 'replace', '--confirm', 'S26'];
    await tool.run(0, 'restore', '--yes', '--server', url, '--name', 'shop', '--directory', location, ...replace);
    const kept = streams.slice(0, maxWaveStreams + 1);
    for (const stream of kept) await publish(url, stream, 'next');
    await vscode.clickNotification(notification, 'Finish Restore…');
    await vscode.review.waitFor('Skip is preselected for S26, which');
    // Closing the review is no decision.
    await vscode.runCommand('View: Close All Editors');
    await vscode.shutDown();
    await vscode.open();
    await vscode.openContainer('JetStream');
    await vscode.waitForNotification(notification);
    await vscode.screenshot('reloaded-again');
    await vscode.clickNotification(notification, 'Finish Restore…');
    await vscode.review.waitFor('Skip is preselected for S26, which');
    assert.deepEqual(await readActions(), ['Skip', 'Replace', 'Replace', 'Replace']);
    await vscode.review.button('Delete and Replace').waitFor();
    await vscode.screenshot('reloaded-remaining');
    await vscode.review.repair('Delete and Replace', 'shop');
    await vscode.waitForNotification(/Restored 3 streams into shop/);
    for (const stream of streams)
      assert.deepEqual(await readPayloads(url, stream), kept.includes(stream) ? ['old', 'next'] : ['old'], stream);
  });

  it('preselects no replace in a protected context', async function () {
    this.timeout(2 * this.timeout());
    const { vscode, readActions } = await closeDuringSecondWave();
    const file = join(vscode.userDataDir, 'User', 'settings.json');
    const settings = JSON.parse(readFileSync(file, 'utf8')) as object;
    writeFileSync(file, JSON.stringify({ ...settings, 'jetstream.protectedContexts': ['shop'] }));
    await vscode.open();
    await vscode.openContainer('JetStream');
    await vscode.clickNotification(/The restore into shop was interrupted/, 'Finish Restore…');
    assert.deepEqual(await readActions(), ['Skip', 'Skip', 'Skip', 'Skip']);
    await vscode.screenshot('reloaded-protected');
  });
});
