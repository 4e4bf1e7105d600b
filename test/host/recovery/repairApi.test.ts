import assert from 'node:assert/strict';
import { commands } from 'vscode';
import type { RepairOptions, RepairResult } from '../../../src/extension/api';
import { useCleanUp } from '../../support/disk/cleanUp';
import { readPayloads } from '../../support/engine/replaceRun';
import { startNatsServer } from '../../support/servers/natsServer';
import { natsServerVersions } from '../../support/servers/tools';
import { createNumberedStream, publishNumbered } from '../../support/streams/consumerClients';
import { withClient } from '../../support/streams/sampleStreams';
import { writeContext } from '../../support/vscode/hostContext';

describe('jetstream.repair', () => {
  const cleanUp = useCleanUp();
  const context = 'repaired';
  const repair = async (options: Partial<RepairOptions> = {}) =>
    await commands.executeCommand<RepairResult>('jetstream.repair', { context, ...options });

  it('merges a purged stream only if it is confirmed, and restores a deleted one only by name', async () => {
    const { url } = cleanUp(await startNatsServer({ version: natsServerVersions.at(-1) ?? '' }), (each) => each.stop());
    writeContext(context, { url });
    for (const name of ['KEPT', 'ORDERS', 'OLD']) await createNumberedStream(url, name, 50);
    await commands.executeCommand('jetstream.backupAccount', { context, data: true });
    const saved = await readPayloads(url, 'ORDERS');
    await withClient(url, async (_, jsm) => {
      await jsm.streams.purge('ORDERS');
      await jsm.streams.delete('OLD');
    });
    await publishNumbered(url, 'ORDERS', 3);
    const newer = await readPayloads(url, 'ORDERS');

    const { plan } = await repair({ dryRun: true });
    assert.deepEqual(
      plan.map(({ name, action }) => `${name} ${action}`),
      ['OLD none', 'ORDERS merge'],
    );
    await assert.rejects(repair(), { code: 'confirmationRequired', option: 'confirm' });
    assert.deepEqual(await readPayloads(url, 'ORDERS'), newer);

    const { streams, remaining, gaps } = await repair({ confirm: 'ORDERS' });
    assert.deepEqual([streams.map(({ name, error }) => error ?? name), remaining, gaps], [['ORDERS'], [], []]);
    assert.deepEqual(await readPayloads(url, 'ORDERS'), [...saved, ...newer]);
    assert.deepEqual((await repair()).streams, []);

    await repair({ streams: 'OLD' });
    assert.equal((await readPayloads(url, 'OLD')).length, 50);
  });
});
