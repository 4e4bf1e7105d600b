import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import type { SalvageResult } from '../../../src/engine/results/salvageResults';
import { testKey } from '../../support/encryption/testKeys';
import { numbered } from '../../support/engine/useMergeSite';
import { useTool } from '../../support/engine/useTool';
import { type ToolSite, useToolSite } from '../../support/history/toolSite';
import { useS3Server } from '../../support/storage/s3Server';

describe('restore --existing merge', () => {
  let site: ToolSite;
  useToolSite((started) => (site = started));
  const merge = (...args: string[]) =>
    site.run(0, 'restore', ...args, '--existing', 'merge', '--confirm', 'ORDERS', '--yes');
  const isLossOpen = async () => {
    await site.runUnchecked('backup');
    return (await site.runUnchecked('status')).exitCode !== 0;
  };

  it('closes a recorded loss only once everything has returned', async () => {
    await site.create('ORDERS', 100);
    const backup = await site.backUp();
    await site.wipe();
    await site.create('ORDERS', 30);
    assert.equal(await isLossOpen(), true);
    assert.match(
      await merge(backup, '--until', '80'),
      /renumbers 30 newer messages by \+100[^]*a data loss stays open/,
    );
    assert.equal(await isLossOpen(), true);
    assert.match(await merge(backup), /Merged 20 messages into ORDERS, which kept its own 110/);
    assert.equal(await isLossOpen(), false);
    assert.match(await merge(backup), /ORDERS is unchanged/);
    assert.deepEqual(await site.countMessages(), { ORDERS: 130 });
  });

  it('leaves a loss open if the backup is older than the last good one', async () => {
    await site.create('ORDERS', 100);
    const older = await site.backUp();
    await site.publish('ORDERS', 20);
    await site.backUp();
    await site.purge('ORDERS');
    assert.match(await merge(older), /Sequences 101 to 120 are in neither/);
    assert.equal(await isLossOpen(), true);
  });

  it('repairs a bucket without its name, restores a missing stream and skips a complete one', async () => {
    await site.changeKeys('KV_CONFIG', 'put', numbered('key', 30));
    for (const name of ['GONE', 'FINE']) await site.create(name, 5);
    const backup = await site.backUp();
    await site.purge('KV_CONFIG');
    await site.delete('GONE');
    assert.match(await merge(backup, '--dry-run'), /merge KV_CONFIG.*brings back 30 keys/);
    assert.deepEqual(await site.countMessages(), { KV_CONFIG: 0, FINE: 5 });
    await merge(backup);
    assert.deepEqual(await site.countMessages(), { KV_CONFIG: 30, FINE: 5, GONE: 5 });
    assert.equal(await isLossOpen(), false);
  });

  it('reads a salvaged set', async () => {
    await site.create('ORDERS', 40);
    await site.server.end();
    const { directory = '' } = await site.runForResult<SalvageResult>(0, 'salvage', site.server.storeDirectory);
    await site.wipe();
    await site.create('ORDERS', 3);
    await merge(directory);
    assert.deepEqual(await site.countMessages(), { ORDERS: 43 });
  });

  describe('with object storage', () => {
    const s3 = useS3Server();
    const tool = useTool();

    it('reads encrypted increments of a stream and a bucket', async () => {
      Object.assign(tool.env, s3.env);
      writeFileSync(tool.folder('key'), testKey.identity, { mode: 0o600 });
      const target = [
        '--server',
        site.server.url,
        '--name',
        'prod',
        '--directory',
        await s3.newLocation(),
        '--recipient',
        testKey.recipient,
      ];
      await site.create('ORDERS');
      for (const count of [100, 5]) {
        await site.publish('ORDERS', count);
        await site.changeKeys('KV_CONFIG', 'put', numbered(`key${count}-`, count));
        await tool.run(0, 'backup', ...target, '--incremental');
      }
      for (const name of ['ORDERS', 'KV_CONFIG']) await site.purge(name);
      await site.publish('ORDERS', 7);
      const options = ['--identity', 'key', '--safety-directory', 'safety', '--confirm', 'ORDERS', '--yes'];
      await tool.run(0, 'restore', ...target, ...options, '--existing', 'merge');
      assert.deepEqual(await site.countMessages(), { ORDERS: 112, KV_CONFIG: 105 });
      await tool.run(0, 'backup', ...target, '--incremental');
    });
  });
});
