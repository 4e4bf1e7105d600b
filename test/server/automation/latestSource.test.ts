import assert from 'node:assert/strict';
import { renameSync, symlinkSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { formatSetFolderName, parseSetFolderTime } from '../../../src/engine/backupSet/layout/layout';
import { useToolSite, type ToolSite } from '../../support/history/toolSite';
import { natsServerPath } from '../../support/servers/tools';

describe('the source latest', () => {
  let site: ToolSite;
  useToolSite((started) => (site = started));
  beforeEach(() => site.create('ORDERS', 3));

  /** Returns the number of messages that the tool prints, and the set that it names on standard error. */
  async function readLatest(): Promise<[number, string | undefined]> {
    const { exitCode, out, output } = await site.runUnchecked('messages', 'latest', 'ORDERS');
    assert.equal(exitCode, 0, output);
    return [out.split('\n').length - 1, /The latest backup is (.*)/.exec(output.slice(out.length))?.[1]];
  }

  it('is the newest set with an archive of the stream, even an empty one @quick', async () => {
    await site.backUp();
    await site.purge('ORDERS');
    const empty = await site.backUp();
    await site.backUp('--no-data');
    assert.deepEqual(await readLatest(), [0, empty]);
  });

  it('is the newest set with the bucket for get', async () => {
    await site.changeKeys('KV_A', 'put', ['key']);
    const withBucket = await site.backUp();
    await site.backUp('--stream', 'ORDERS');
    for (const bucket of ['A', 'KV_A'])
      assert.ok((await site.run(0, 'get', 'latest', bucket, 'key')).includes(`The latest backup is ${withBucket}`));
    assert.match(await site.run(1, 'get', 'latest', 'B', 'key'), /archive of bucket B\. The backups have A\./);
    assert.match(await site.run(1, 'messages', 'latest', 'A'), /stream A\. The backups have KV_A and ORDERS\./);
  });

  it('is never a safety backup @quick', async () => {
    const set = await site.backUp();
    await site.publish('ORDERS', 2);
    await site.run(0, 'restore', set, '--existing', 'replace', '--yes', '--confirm', 'ORDERS');
    assert.equal(site.listSets().length, 2);
    assert.deepEqual(await readLatest(), [3, set]);
  });

  it('is unknown if a set that may be newer cannot be read @quick', async () => {
    const readable = await site.backUp();
    const damaged = await site.backUp();
    writeFileSync(join(damaged, 'manifest.json'), '{');
    const assertUnknown = async () =>
      assert.ok((await site.run(1, 'messages', 'latest', 'ORDERS')).includes(`specify ${readable} as the source`));
    await assertUnknown();
    // Names do not order the sets of one second, because their suffix is random in a bucket.
    const ofSameSecond = `${readable}-9`;
    renameSync(damaged, ofSameSecond);
    await assertUnknown();
    const secondBefore = new Date(parseSetFolderTime(basename(readable)) - 1000);
    renameSync(ofSameSecond, join(dirname(readable), formatSetFolderName(secondBefore)));
    assert.deepEqual(await readLatest(), [3, readable]);
  });

  it('yields to a set or a path of that name, even a broken link', async () => {
    const set = await site.backUp();
    await site.publish('ORDERS', 2);
    await site.backUp();
    const renamed = join(dirname(set), 'latest');
    renameSync(set, renamed);
    assert.deepEqual(await readLatest(), [3, undefined]);
    symlinkSync(set, join(site.folder, 'latest'));
    renameSync(renamed, set);
    assert.deepEqual(await readLatest(), [3, undefined]);
    renameSync(set, join(site.folder, 'moved'));
    await site.run(1, 'messages', 'latest', 'ORDERS');
  });

  it('yields to a broken link in the location', async () => {
    const link = join(dirname(await site.backUp()), 'latest');
    symlinkSync('pruned', link);
    for (const args of [['verify'], ['restore', '--dry-run'], ['messages', 'ORDERS'], ['copy', 'offsite']])
      assert.ok((await site.run(1, ...args.toSpliced(1, 0, 'latest'))).includes(link));
  });

  it('restores the last good backup from before a loss @quick', async () => {
    await site.backUp();
    await site.wipe();
    await site.create('ORDERS');
    await site.backUp();
    await site.delete('ORDERS');
    await site.run(0, 'restore', 'latest', '--yes');
    assert.deepEqual(await site.countMessages(), { ORDERS: 3 });
  });

  it('is accepted by verify and drill, but not by other commands or as part of a path', async () => {
    await site.backUp();
    await site.run(0, 'verify', 'latest');
    await site.run(0, 'drill', 'latest', '--server-binary', natsServerPath(site.server.version));
    for (const args of [
      ['drift', 'latest'],
      ['apply', 'latest'],
      ['salvage', 'latest'],
      ['verify', './latest'],
    ])
      assert.match(await site.run(1, ...args), /latest.*not exist/);
  });
});
