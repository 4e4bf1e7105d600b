import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { StoreCompression, type StreamConfig } from 'nats';
import { textOfWarning } from '../../../../src/engine/jobs/run/planNotes';
import { useSwapSite } from '../../../support/application/useSwapSite';
import { useTempDir } from '../../../support/disk/tempDir';
import { backupRequest, plainSettings, restoreRequest, runBackup, runRestore } from '../../../support/engine/engineRun';
import { eventually } from '../../../support/eventually';
import { eachServerOf } from '../../../support/servers/eachServer';
import { buildDeniedUserConfig } from '../../../support/servers/limitedAccounts';
import { natsServerVersions } from '../../../support/servers/tools';
import { deleteStream, withClient } from '../../../support/streams/sampleStreams';

/** The last release that forgets the message IDs of a V2 archive. */
const forgetfulVersion = '2.15.2';
const warning = /retry may be stored twice/;

const publish = (url: string, options: { msgID?: string }) =>
  withClient(url, (nc) => eventually(() => nc.jetstream().publish('ORDERS.new', 'order', options)));
const isRecognized = async (url: string) => (await publish(url, { msgID: 'order-1' })).duplicate;

eachServerOf([...natsServerVersions, forgetfulVersion], 'a restored stream with message IDs', (server, version) => {
  const temp = useTempDir();
  afterEach(() => deleteStream(server().url, 'ORDERS'));

  /** Backs up and restores a stream with one message, and returns whether the plan warned. */
  async function restoreAndCheckForWarning(message: { msgID?: string }, config: Partial<StreamConfig> = {}) {
    await withClient(server().url, (_, jsm) => jsm.streams.add({ name: 'ORDERS', subjects: ['ORDERS.*'], ...config }));
    await publish(server().url, message);
    const windowEnd = Date.now() + (config.duplicate_window ?? 0) / 1e6;
    const settings = plainSettings(server().url);
    const { directory = '' } = (await runBackup(backupRequest(settings, temp('sets')))).result;
    await deleteStream(server().url, 'ORDERS');
    await eventually(() => assert.ok(Date.now() > windowEnd));
    const { plan } = await runRestore(restoreRequest(settings, directory));
    return plan.streams.some(({ warnings }) => warnings.map(textOfWarning).some((text) => warning.test(text)));
  }

  it('recognizes a retry after the restore @versions', async () => {
    assert.equal(await restoreAndCheckForWarning({ msgID: 'order-1' }), false);
    assert.ok(await isRecognized(server().url));
  });

  if (version !== forgetfulVersion) return;
  const compressed = { compression: StoreCompression.S2 };

  it('gets a warning if it is compressed, and therefore forgets them', async () => {
    assert.equal(await restoreAndCheckForWarning({ msgID: 'order-1' }, compressed), true);
    assert.ok(!(await isRecognized(server().url)));
  });

  it('gets no warning if no message has an ID', async () => {
    assert.equal(await restoreAndCheckForWarning({}, compressed), false);
  });

  it('gets no warning once the duplicate window has passed', async () => {
    const config = { ...compressed, duplicate_window: 100e6 };
    assert.equal(await restoreAndCheckForWarning({ msgID: 'order-1' }, config), false);
  });
});

describe(`the message IDs of a stream that is restored to a cluster of nats-server ${forgetfulVersion}`, () => {
  const site = useSwapSite(forgetfulVersion, 3);

  it('are kept without a consumer', async () => {
    await withClient(site.url(), (_, jsm) =>
      jsm.streams.add({ name: 'ORDERS', subjects: ['ORDERS.*'], num_replicas: 3 }),
    );
    await publish(site.url(), { msgID: 'order-1' });
    await site.tool.run(0, 'backup', ...site.target());
    await deleteStream(site.url(), 'ORDERS');
    assert.doesNotMatch((await site.run(0, 'restore')).out, warning);
    assert.ok(await isRecognized(site.url()));
  });
});

describe(`the message IDs of a stream that cannot be uploaded as V1 to nats-server ${forgetfulVersion}`, () => {
  const site = useSwapSite(forgetfulVersion, 1, buildDeniedUserConfig('restore', '$JS.API.STREAM.DELETE.*'));
  const target = () => ['--server', site.url().replace('//', '//restore:secret@'), ...site.location()];
  beforeEach(async () => {
    await site.declare();
    await publish(site.url(), { msgID: 'order-1' });
    await site.tool.run(0, 'backup', ...target());
    await deleteStream(site.url(), 'ORDERS');
  });

  it('cause a warning if a V1 upload could delete skipped files', async () => {
    await site.restart();
    assert.match((await site.tool.run(0, 'restore', ...target(), '--yes')).out, warning);
    assert.ok(!(await isRecognized(site.url())));
  });

  it('are kept if only a temporary copy cannot be written', async () => {
    writeFileSync(site.tool.folder('file'), '');
    site.tool.env['TMPDIR'] = join(site.tool.folder('file'), 'temporary');
    assert.doesNotMatch((await site.tool.run(0, 'restore', ...target(), '--yes')).out, warning);
    assert.ok(await isRecognized(site.url()));
  });
});
