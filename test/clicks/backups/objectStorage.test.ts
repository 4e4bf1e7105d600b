import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { generateKey } from '../../../src/engine/jobs/safety/keys';
import { useCleanUp } from '../../support/disk/cleanUp';
import { useTempDir } from '../../support/disk/tempDir';
import { runtime } from '../../support/engine/engineRun';
import { useTool } from '../../support/engine/useTool';
import { eventually } from '../../support/eventually';
import { startNatsServer } from '../../support/servers/natsServer';
import { startRelay } from '../../support/servers/network/relay';
import { natsServerVersions } from '../../support/servers/tools';
import { useArchiveMock } from '../../support/storage/archiveMock';
import { startFaultyProxy } from '../../support/storage/faultyProxy';
import { startMinio } from '../../support/storage/minio';
import { useObjectStore, useS3Server, type S3Server } from '../../support/storage/s3Server';
import { createSampleStreams, readStream } from '../../support/streams/sampleStreams';
import { writeContextFiles } from '../../support/vscode/contextFiles';
import { openWithContexts } from '../../support/vscode/openWithContexts';
import type { VscodePage } from '../../support/vscode/vscodePage';

async function answer(vscode: VscodePage, prompt: RegExp, text: string): Promise<void> {
  await vscode.waitForInputPrompt(prompt);
  await vscode.typeInput(text);
}

async function addLocation(
  vscode: VscodePage,
  url: string,
  { endpoint, credentials }: Pick<S3Server, 'endpoint' | 'credentials'>,
) {
  await vscode.runCommand('NATS JetStream: Add Backup Location…');
  await vscode.pickQuickPick('Bucket…');
  await answer(vscode, /Address of the bucket/, url);
  await answer(vscode, /URL of the S3-compatible service/, endpoint);
  await vscode.pickQuickPick('Access keys');
  await answer(vscode, /Access key ID/, credentials.accessKeyId);
  await answer(vscode, /Secret access key/, credentials.secretAccessKey);
  await vscode.waitForNotification(/Connected to s3:/);
}

describe('an encrypted backup in a bucket', () => {
  // Register cleanup first. Hooks run in registration order, so VS Code closes before its folder is removed.
  const cleanUp = useCleanUp();
  const s3 = useS3Server();
  const tool = useTool();
  const startServer = async () =>
    cleanUp(await startNatsServer({ version: natsServerVersions.at(-1) ?? '' }), (each) => each.stop());

  it("is restored in a new profile that has only the private key and the bucket's credentials", async () => {
    const original = await startServer();
    const replacement = await startServer();
    await createSampleStreams(original.url);
    const url = await s3.newLocation();
    const key = await generateKey(runtime.threads);
    writeContextFiles(tool.folder(), { shop: { url: original.url } });
    Object.assign(tool.env, s3.env);
    const destination = ['--directory', url, '--s3-endpoint', s3.endpoint];
    await tool.run(0, 'backup', '--context', 'shop', ...destination);
    await tool.run(0, 'backup', '--context', 'shop', ...destination, '--recipient', key.recipient);
    writeFileSync(tool.folder('key.txt'), key.fileText);
    const relay = cleanUp(await startRelay({ target: new URL(s3.endpoint).host }), (each) => each.cut());

    const vscode = await openWithContexts(tool.folder('new-computer'), { shop: { url: replacement.url } });
    cleanUp(vscode, (each) => each.close());
    await vscode.openContainer('JetStream');
    await vscode.widenSideBar(520);
    await vscode.clickTitleButton('Backups', 'Add Backup Location…');
    await vscode.pickQuickPick('Bucket…');
    await answer(vscode, /Address of the bucket/, url);
    await answer(vscode, /URL of the S3-compatible service/, `${s3.endpoint}/mistyped`);
    await vscode.quickPickRow('Access keys').waitFor();
    await vscode.clickQuickInputButton('Back');
    await answer(vscode, /URL of the S3-compatible service/, `http://${new URL(relay.url).host}`);
    await vscode.quickPickRow('Access keys').waitFor();
    await vscode.screenshot('location-credentials');
    await vscode.pickQuickPick('Access keys');
    await answer(vscode, /Access key ID/, s3.credentials.accessKeyId);
    await answer(vscode, /Secret access key/, 'mistyped-secret-key');
    await vscode.answerDialog('Change Credentials…');
    await vscode.pickQuickPick('Access keys');
    await answer(vscode, /Access key ID/, s3.credentials.accessKeyId);
    await answer(vscode, /Secret access key/, s3.credentials.secretAccessKey);
    await vscode.waitForNotification(/Connected to s3:/);

    await vscode.runContextMenuEntry('Backups', { name: /^(?!.*encrypted).* streams$/ }, 'Delete Backup…');
    await vscode.waitForDialog(/last good backup of .*ORDERS from before the encryption keys changed/);
    await vscode.answerDialog('Cancel');

    const set = { name: /encrypted, .* streams$/ };
    await vscode.runContextMenuEntry('Backups', set, 'Open File…');
    await vscode.pickQuickPick('manifest.json');
    await eventually(async () => assert.match(await vscode.editorText(), /jetstream-backup-set/));
    const entries = await vscode.readMenuEntries('Backups', set);
    assert.deepEqual(
      entries.filter((entry) => /Rename|Reveal|Copy Path/.test(entry)),
      ['Copy Path'],
    );
    await vscode.clickRowButton('Backups', set, 'Restore Streams…');
    await vscode.quickPickRow('In a key file').waitFor();
    await vscode.screenshot('location-private-key');
    await vscode.pickQuickPick('In a key file');
    await answer(vscode, /Path of the key file/, tool.folder('key.txt'));
    await vscode.review.button('Restore').waitFor();
    await vscode.screenshot('location-review');
    await vscode.review.press('Restore');
    await vscode.waitForNotification(/Restored .* into shop/);
    for (const stream of ['ORDERS', 'EVENTS', 'KV_settings'])
      assert.deepEqual(await readStream(replacement.url, stream), await readStream(original.url, stream));

    await relay.cut();
    await vscode.clickTitleButton('Backups', 'Refresh');
    assert.deepEqual(await vscode.readMenuEntries('Backups', /^Backup location unreachable/), ['Retry']);
    await vscode.screenshot('location-unreachable');
  });
});

describe('a new location with a slow listing', () => {
  const cleanUp = useCleanUp();
  const s3 = useS3Server();
  const temp = useTempDir();

  it('does not close the Command Palette when its row is selected', async () => {
    const proxy = cleanUp(await startFaultyProxy(s3.endpoint), (each) => each.stop());
    let finishListing = () => {};
    const listing = new Promise<undefined>((resolve) => (finishListing = () => resolve(undefined)));
    // The connection test ends with a deletion.
    const isTested = () => proxy.requests.some(({ method }) => method === 'DELETE');
    proxy.inject(({ key }) => (key === '' && isTested() ? listing : undefined));
    const vscode = cleanUp(await openWithContexts(temp(), {}), (each) => each.close());
    await addLocation(vscode, await s3.newLocation(), { endpoint: proxy.endpoint, credentials: s3.credentials });
    await vscode.view('Backups').waitFor();

    await vscode.page.keyboard.press('F1');
    await vscode.quickInput.waitFor();
    finishListing();
    await vscode.view('Backups').locator('.monaco-list-row.selected').waitFor();
    await vscode.treeRow('Backups', /No backups in this location/);
    await vscode.page.keyboard.type('Schedule Backups');
    await vscode.screenshot('location-selected');
    assert.equal(await vscode.page.locator('.quick-input-box input').inputValue(), '>Schedule Backups');
  });
});

describe('a versioned bucket @full', () => {
  const cleanUp = useCleanUp();
  const s3 = useObjectStore(startMinio);
  const mock = useArchiveMock(s3);
  const tool = useTool();

  /** Backs up the sample streams to a new bucket, and opens VS Code with an empty server. */
  async function startScenario() {
    const start = async () =>
      cleanUp(await startNatsServer({ version: natsServerVersions.at(-1) ?? '' }), (each) => each.stop());
    const original = await start();
    const replacement = await start();
    await createSampleStreams(original.url);
    const url = await s3.newLocation(await s3.store.createBucket({ isVersioned: true }));
    writeContextFiles(tool.folder(), { shop: { url: original.url } });
    Object.assign(tool.env, s3.env);
    await tool.run(0, 'backup', '--context', 'shop', '--directory', url, '--s3-endpoint', s3.endpoint);
    const vscode = await openWithContexts(tool.folder('new-computer'), { shop: { url: replacement.url } });
    cleanUp(vscode, (each) => each.close());
    await vscode.openContainer('JetStream');
    await vscode.widenSideBar(560);
    return { original, replacement, url, vscode };
  }

  it('is restored as it was before everything was deleted', async () => {
    const { original, replacement, url, vscode } = await startScenario();
    // The prompt takes whole seconds.
    const time = new Date(Math.ceil(Date.now() / 1000) * 1000);
    await delay(time.getTime() + 50 - Date.now());
    for (const key of await s3.keys(url)) await s3.delete(`${url}/${key}`);
    await addLocation(vscode, url, s3);
    const offer = await vscode.treeRow('Backups', /Show an earlier time/);
    await vscode.screenshot('as-of-offer');
    await offer.click();
    await vscode.waitForInputPrompt(/Choose a time before/);
    await vscode.screenshot('as-of-prompt');
    await vscode.typeInput(time.toISOString());

    await vscode.treeRow('Backups', /as of /);
    assert.match(await vscode.readRowTooltip('Backups', /as of /), /Read-only, as of: \d{4}-/);
    const entries = await vscode.readMenuEntries('Backups', /\d streams/);
    assert.deepEqual(
      entries.filter((entry) => /Delete|Rename|Prune/.test(entry)),
      [],
    );
    await vscode.clickRowButton('Backups', /\d streams/, 'Restore Streams…');
    await vscode.review.button('Restore').waitFor();
    await vscode.screenshot('as-of-review');
    await vscode.review.press('Restore');
    await vscode.waitForNotification(/Restored .* into shop/);
    assert.deepEqual(await readStream(replacement.url, 'ORDERS'), await readStream(original.url, 'ORDERS'));
    assert.deepEqual(await s3.keys(url), []);
  });

  it('shows a set in an archive storage class as archived, and says how to thaw it', async () => {
    const { url, vscode } = await startScenario();
    mock.archive(/\.s2$/);
    await addLocation(vscode, url, { endpoint: mock.proxy.endpoint, credentials: s3.credentials });
    assert.match(await vscode.readRowTooltip('Backups', /\darchived/, 'archived-set'), /Thaw its objects/);
  });
});
