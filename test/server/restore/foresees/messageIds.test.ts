import assert from 'node:assert/strict';
import { textOfWarning } from '../../../../src/engine/jobs/run/planNotes';
import { useTempDir } from '../../../support/disk/tempDir';
import { backupRequest, plainSettings, restoreRequest, runBackup, runRestore } from '../../../support/engine/engineRun';
import { eventually } from '../../../support/eventually';
import { eachServerOf } from '../../../support/servers/eachServer';
import { natsServerVersions } from '../../../support/servers/tools';
import { deleteStream, withClient } from '../../../support/streams/sampleStreams';

// Server 2.15.2 is the last that forgets them.
eachServerOf([...natsServerVersions, '2.15.2'], 'the warning about forgotten message IDs', (server) => {
  const temp = useTempDir();
  afterEach(() => deleteStream(server().url, 'ORDERS'));
  const publish = (options: { msgID?: string }) =>
    withClient(server().url, (nc) => nc.jetstream().publish('orders', 'order', options));

  /** Backs up and restores a stream with one message, and returns whether the plan warned. */
  async function restoreAndCheckForWarning(message: { msgID?: string }, windowMs = 120_000): Promise<boolean> {
    const config = { name: 'ORDERS', subjects: ['orders'], duplicate_window: windowMs * 1e6 };
    await withClient(server().url, (_, jsm) => jsm.streams.add(config));
    await publish(message);
    const published = Date.now();
    const settings = plainSettings(server().url);
    const { directory = '' } = (await runBackup(backupRequest(settings, temp('sets')))).result;
    await deleteStream(server().url, 'ORDERS');
    if (windowMs < 1000) await eventually(() => assert.ok(Date.now() > published + windowMs));
    const { plan } = await runRestore(restoreRequest(settings, directory));
    return plan.streams.some(({ warnings }) =>
      warnings.map(textOfWarning).some((text) => text.includes('retry may be stored twice')),
    );
  }

  it('appears exactly if the server stores a retry again @versions', async () => {
    const hasWarned = await restoreAndCheckForWarning({ msgID: 'order-1' });
    assert.equal(hasWarned, !(await publish({ msgID: 'order-1' })).duplicate);
  });

  it('does not appear for messages without an ID', async () => {
    assert.equal(await restoreAndCheckForWarning({}), false);
  });

  it('does not appear once the duplicate window has passed', async () => {
    assert.equal(await restoreAndCheckForWarning({ msgID: 'order-1' }, 100), false);
  });
});
