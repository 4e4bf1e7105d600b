import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { eachServerTiered } from '../../../support/servers/eachServer';
import { backupRequest, plainSettings, restoreRequest, runBackup, runRestore } from '../../../support/engine/engineRun';
import { deleteStream, createSampleStreams, readStream, withClient } from '../../../support/streams/sampleStreams';
import { useTempDir } from '../../../support/disk/tempDir';

eachServerTiered('a restore that updates existing streams', (server) => {
  const temp = useTempDir();
  before(() => createSampleStreams(server().url));

  it("applies the backup's configuration and restores missing streams with their messages @quick", async () => {
    const settings = plainSettings(server().url);
    const { directory = '' } = (await runBackup(backupRequest(settings, temp()))).result;
    const events = await readStream(server().url, 'EVENTS');
    await deleteStream(server().url, 'EVENTS');
    await withClient(server().url, async (nc, jsm) => {
      await jsm.streams.update('ORDERS', { description: 'changed since', max_msgs: 1_000_000 });
      await jsm.consumers.delete('ORDERS', 'DISPATCH');
      await nc.jetstream().publish('orders.new.1', 'since the backup');
    });
    const undoFolder = temp('undo');
    const request = restoreRequest(settings, directory, { existing: 'update', undoFolder });
    const { plan, result } = await runRestore(request);
    assert.deepEqual(plan.streams.map(({ name, action }) => `${action} ${name}`).sort(), [
      'restore EVENTS',
      'skip KV_settings',
      'update ORDERS',
    ]);
    assert.deepEqual(result.streams.map(({ name, outcome, error }) => [name, outcome, error]).sort(), [
      ['EVENTS', 'restored', undefined],
      ['KV_settings', 'skipped', undefined],
      ['ORDERS', 'updated', undefined],
    ]);
    await withClient(server().url, async (_, jsm) => {
      const { config, state } = await jsm.streams.info('ORDERS');
      assert.deepEqual([config.description, config.max_msgs, state.messages], [undefined, -1, 501]);
      assert.equal((await jsm.consumers.info('ORDERS', 'DISPATCH')).config.max_deliver, 5);
    });
    assert.deepEqual(await readStream(server().url, 'EVENTS'), events);
    const again = await runRestore(request);
    assert.deepEqual(new Set(again.result.streams.map(({ outcome }) => outcome)), new Set(['skipped']));
    assert.ok(existsSync(join(undoFolder, '.gitignore')));
  });

  it('reports streams that could not be updated and restores the rest', async () => {
    const settings = plainSettings(server().url);
    const { directory = '' } = (await runBackup(backupRequest(settings, temp()))).result;
    await withClient(server().url, (_, jsm) => jsm.streams.update('ORDERS', { description: 'changed again' }));
    await deleteStream(server().url, 'EVENTS');
    // The undo folder cannot be created, because its parent is a file.
    const undoFolder = join(directory, 'manifest.json', 'undo');
    const { result } = await runRestore(restoreRequest(settings, directory, { existing: 'update', undoFolder }));
    const outcomes = new Map(result.streams.map(({ name, outcome, error }) => [name, [outcome, error?.code]]));
    assert.deepEqual(outcomes.get('EVENTS'), ['restored', undefined]);
    assert.deepEqual(outcomes.get('ORDERS'), ['failed', 'fileAccess']);
  });
});
