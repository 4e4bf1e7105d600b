import assert from 'node:assert/strict';
import { Disposables } from '../../../src/extension/services/disposables';
import type { RowTree } from '../../../src/extension/views/rowTree';
import { useTempDir } from '../../support/disk/tempDir';
import { backupRequest, plainSettings, runBackup } from '../../support/engine/engineRun';
import { eventually } from '../../support/eventually';
import { startRelay, type Relay } from '../../support/servers/network/relay';
import { useS3Server } from '../../support/storage/s3Server';
import { setUserSetting } from '../../support/vscode/remoteLocation';
import { useSampleContext } from '../../support/vscode/sampleContext';
import { createTestBackupsTree } from '../../support/vscode/trees/backupsTree';
import {
  accessibleLabelOf,
  anySetRow,
  readRows,
  readRowTexts,
  row,
  tooltipOf,
} from '../../support/vscode/trees/rowText';

const context = 'remote-rows';

describe('the rows of a remote location', () => {
  const s3 = useS3Server();
  const sample = useSampleContext(context);
  const temp = useTempDir();
  const location = /^backups\/test-/;
  const group = [location, /^remote-rows/];
  let disposables: Disposables;
  let relay: Relay;
  let url: string;
  let set: string;

  const backUp = async (folder: string) => {
    const request = backupRequest(plainSettings(sample.url(), context), folder, { streams: ['ORDERS'] });
    return (await runBackup(request)).result.directory ?? '';
  };
  const waitForRows = (tree: RowTree, expected: RegExp, ...path: RegExp[]) =>
    eventually(async () => assert.match((await readRowTexts(tree, ...path)).join('\n'), expected));

  beforeEach(async () => {
    disposables = new Disposables();
    relay = await startRelay({ target: new URL(s3.endpoint).host });
    const endpoint = `http://${new URL(relay.url).host}`;
    s3.useSettings({ endpoint });
    url = await s3.newLocation();
    set = await backUp(url);
    // The installed extension has no access keys for this location, and must not use the developer's own credentials.
    await setUserSetting('backupLocations', [{ url, endpoint, profile: 'jetstream-test-missing-profile' }]);
  });
  afterEach(async () => {
    disposables.dispose();
    await setUserSetting('backupLocations', undefined);
    await setUserSetting('showBackupFiles', undefined);
    await relay.cut();
  });

  it('send no request until the location is expanded, and none when local backups are refreshed', async () => {
    await setUserSetting('showBackupFiles', true);
    const sentBefore = relay.sent;
    const { tree, sets } = await createTestBackupsTree(disposables, temp());
    await sets.listAll();
    assert.match(tooltipOf(row(await tree.getChildren(), location)), /127\.0\.0\.1/);
    assert.equal(relay.sent, sentBefore);
    const readEverything = async () => {
      await waitForRows(tree, /^ORDERS \| 500 messages.*\nmanifest\.json$/, ...group, anySetRow);
      await waitForRows(tree, /stream_ORDERS\.json/, ...group, anySetRow, /ORDERS/);
      await eventually(async () => assert.deepEqual((await sets.readCatalog(context)).unread, []));
    };
    await readEverything();
    const sentAfterListing = relay.sent;
    sets.refresh();
    await readEverything();
    assert.equal(relay.sent, sentAfterListing);
  });

  it('show a new set after a reload', async () => {
    const { tree, sets } = await createTestBackupsTree(disposables, temp());
    await waitForRows(tree, /^remote-rows \| 1 backup$/, location);
    await backUp(url);
    sets.refresh([url]);
    await waitForRows(tree, /^remote-rows \| 2 backups$/, location);
  });

  it('mark a set as damaged once it is expanded, if an archive is missing', async () => {
    await s3.delete(`${set}/${(await s3.keys(set)).find((key) => key.endsWith('.s2'))}`);
    const { tree } = await createTestBackupsTree(disposables, temp());
    await waitForRows(tree, /ORDERS/, ...group, anySetRow);
    assert.match(accessibleLabelOf(row(await readRows(tree, ...group), anySetRow)), /damaged/);
  });

  it('show an error instead of an empty location if the service is unreachable', async () => {
    await relay.cut();
    const { tree } = await createTestBackupsTree(disposables, temp());
    await waitForRows(tree, /^Backup location unreachable$/, location);
  });

  it('do not hold up the local backups if the service does not reply', async () => {
    const local = await backUp(temp());
    const silent = await startRelay({ target: new URL(s3.endpoint).host, hold: () => new Promise(() => undefined) });
    disposables.add({ dispose: () => void silent.cut() });
    s3.useSettings({ endpoint: `http://${new URL(silent.url).host}` });
    const { tree, sets } = await createTestBackupsTree(disposables, temp());
    assert.deepEqual(await readRowTexts(tree, location), ['Waiting for a reply…']);
    const { catalog, unread } = await sets.readCatalog(context);
    assert.equal(catalog.histories.get('ORDERS')?.latest?.set.directory, local);
    assert.equal(unread[0]?.url, url);
  });

  it('report an entry of the setting with a misspelled field, which is not used', async () => {
    await setUserSetting('backupLocations', [{ url, endpiont: s3.endpoint }]);
    const { tree, sets } = await createTestBackupsTree(disposables, temp());
    assert.deepEqual(sets.remote.urls(), []);
    await waitForRows(tree, /^Error \| Entry 1 of the setting "jetstream.backupLocations" is ignored/);
  });
});
