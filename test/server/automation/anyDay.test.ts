import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import type { KV } from 'nats';
import type { EntryHistory } from '../../../src/engine';
import { sha256Of } from '../../../src/engine/disk/privateFile';
import { useToolSite, type ToolSite } from '../../support/history/toolSite';
import { natsServerPath } from '../../support/servers/tools';
import { withClient } from '../../support/streams/sampleStreams';

describe('the backups of an earlier day', () => {
  let site: ToolSite;
  useToolSite((started) => (site = started));
  const withBucket = (body: (kv: KV) => Promise<unknown>, history = 1) =>
    withClient(site.server.url, async (nc) => body(await nc.jetstream().views.kv('CONFIG', { history })));
  /** Writes values and takes a backup. Returns its set, and a time after it. */
  async function passDay(values: Record<string, string>, history?: number) {
    await withBucket(async (kv) => {
      for (const [key, value] of Object.entries(values)) await kv.put(key, value);
    }, history);
    return { set: await site.backUp(), evening: new Date().toISOString() };
  }
  const readOutput = async (...args: string[]) => (await site.runUnchecked(...args)).out;
  const readHistory = (exitCode: number, ...args: string[]) =>
    site.runForResult<EntryHistory>(exitCode, 'get', 'latest', 'CONFIG', 'url', '--history', ...args);

  it('give get the value from before a time @quick', async () => {
    const { evening } = await passDay({ url: 'tuesday' });
    await passDay({ url: 'wednesday' });
    assert.equal(await readOutput('get', 'latest', 'CONFIG', 'url', '--before', evening), 'tuesday');
  });

  it('are named if they have a value from between the last backup and the time', async () => {
    await passDay({ a: '1', url: 'monday' }, 2);
    await withBucket((kv) => kv.put('url', 'tuesday'));
    const noon = new Date(Date.now() + 1).toISOString();
    const { set } = await passDay({});
    const get = (key: string) => site.run(0, 'get', 'latest', 'CONFIG', key, '--before', noon);
    assert.ok((await get('url')).includes(`The backup ${basename(set)} has that change as revision 3.`));
    assert.doesNotMatch(await get('a'), /changed/);
    await withBucket((kv) => kv.put('url', 'wednesday'));
    await passDay({ url: 'thursday' });
    const output = await site.run(3, 'messages', 'latest', 'KV_CONFIG', '--until', noon);
    assert.ok(output.includes(`The backup ${basename(set)} has selected messages`));
  });

  it('are selected by --before in messages, verify, drill and copy', async () => {
    const { set, evening } = await passDay({ url: 'tuesday' });
    await passDay({ url: 'wednesday' });
    const before = ['--before', evening];
    assert.match(await readOutput('messages', 'latest', 'KV_CONFIG', ...before), /tuesday/);
    assert.ok((await site.run(0, 'verify', ...before)).includes(set));
    await site.run(0, 'copy', 'latest', 'offsite', ...before);
    assert.deepEqual(
      site.listSets('offsite').map((each) => basename(each)),
      [basename(set)],
    );
    await site.run(
      0,
      'drill',
      'latest',
      ...before,
      '--server-binary',
      natsServerPath(site.server.version),
      '--report',
      'drill.md',
    );
    const report = readFileSync(join(site.folder, 'drill.md'), 'utf8');
    assert.match(report, /with JetStream Backup \d[^]*It is not a recovery time/);
    assert.match(
      report,
      new RegExp(`\\| prod \\| \\\\?\\$G \\| ${sha256Of(readFileSync(join(set, 'manifest.json')))} \\|`),
    );
    assert.match(await site.run(2, 'verify', set, ...before), /cannot be combined with a source/);
    assert.match(
      await site.run(1, 'get', 'latest', 'CONFIG', 'url', '--before', '1d ago'),
      /For the oldest one, specify a time after/,
    );
  });

  it('give each revision once, even if a recreated bucket reuses its number', async () => {
    const first = await passDay({ url: 'a' });
    await site.delete('KV_CONFIG');
    await passDay({ url: 'b' });
    const last = await passDay({ other: 'x' });
    const { revisions, backups } = await readHistory(0);
    assert.deepEqual(
      revisions.map(({ revision, sources }) => [Number(revision), sources]),
      [
        [1, [last.set]],
        [1, [first.set]],
      ],
    );
    assert.equal(backups, 2);
    assert.equal((await readHistory(0, '--before', first.evening)).revisions.length, 1);
  });

  it('are read for a history only if they can add a revision', async () => {
    await passDay({}, 2);
    // The Go client and the NATS CLI set this field.
    await site.update('KV_CONFIG', { deny_delete: true });
    for (const url of ['a', 'b', 'c']) await passDay({ url, busy: url }, 2);
    for (const busy of ['d', 'e', 'f']) await passDay({ busy }, 2);
    const { revisions, backups } = await readHistory(0);
    assert.deepEqual([revisions.map(({ revision }) => Number(revision)), backups], [[5, 3, 1], 2]);
  });

  it('give the rest of a history and exit code 3 if one is unreadable @quick', async () => {
    await passDay({ url: 'a' });
    writeFileSync(join((await passDay({ url: 'b' })).set, 'manifest.json'), '{');
    assert.match(await site.run(3, 'get', 'latest', 'CONFIG', 'url', '--history'), /^1 .*\nCould not read /m);
  });

  it('are named if the latest one lacks values from the time of --until @quick', async () => {
    const { set, evening } = await passDay({ a: '1', b: '1', c: '1' });
    await passDay({ b: '2', c: '2' });
    const { exitCode, out, output } = await site.runUnchecked('messages', 'latest', 'KV_CONFIG', '--until', evening);
    assert.deepEqual([exitCode, out.split('\n').length - 1], [3, 1]);
    assert.ok(output.includes(`The backup ${basename(set)} has selected messages`));
    await site.run(0, 'messages', 'latest', 'KV_CONFIG', '--until', evening, '--subject', '$KV.CONFIG.a');
  });

  it('only cause a warning if a stream has lost messages from the time of --until', async () => {
    await site.create('ORDERS', 3);
    const { evening } = await passDay({});
    await site.publish('ORDERS', 3);
    await site.backUp();
    const read = () => site.run(0, 'messages', 'latest', 'ORDERS', '--until', evening);
    assert.doesNotMatch(await read(), /no longer has/);
    await site.purge('ORDERS', 2);
    await site.backUp();
    assert.match(await read(), /no longer has/);
  });
});
