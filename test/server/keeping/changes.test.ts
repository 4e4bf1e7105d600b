import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { basename } from 'node:path';
import type { KV } from 'nats';
import { useKeepingSite } from '../../support/cli/useKeepingSite';
import { createConsumer } from '../../support/streams/consumerClients';

describe('what the backups of a location hold', () => {
  const site = useKeepingSite();
  const withBucket = <T>(body: (kv: KV) => Promise<T>) =>
    site.withServer(async (nc) => await body(await nc.jetstream().views.kv('CONFIG')));
  const put = (values: Record<string, string>) =>
    withBucket((kv) => Promise.all(Object.entries(values).map(([key, value]) => kv.put(key, value))));

  it('is measured for each stream by list and the metrics', async () => {
    for (const name of ['A', 'B']) await site.create(name);
    await site.publish('b.x', 500);
    for (let count = 0; count < 2; count++) await site.backUp();
    const { restorePoints = [], sets } = await site.list('--stream', '*');
    const sum = (items: { bytes: number }[]) => items.reduce((total, { bytes }) => total + bytes, 0);
    const stored = sum(restorePoints.filter(({ stream }) => stream === 'B'));
    assert.ok(stored > 0.7 * sum(sets) && stored < sum(sets), `${stored} of ${sum(sets)}`);
    assert.match(await site.print(0, 'list', '--stream', '*'), /^STREAM +SETS +STORED\nB +2 .*\nA +2 /m);
    await site.run(0, 'status', '--metrics-file', 'backup.prom');
    assert.match(
      readFileSync(site.folder('backup.prom'), 'utf8'),
      new RegExp(`stream_stored_bytes\\{.*stream="B".*\\} ${stored}$`, 'm'),
    );
  });

  it('is compared by diff, which never prints a value', async () => {
    await site.create('A');
    await put({ same: 'secret', again: 'secret', changed: 'secret', deleted: 'secret' });
    const first = basename(await site.backUp());
    assert.match(await site.print(0, 'diff', first, 'latest'), /differ in 0 of 2/);
    await put({ again: 'secret', changed: 'other secret', added: 'secret' });
    await withBucket((kv) => kv.delete('deleted'));
    await site.withServer((_, jsm) => jsm.streams.update('A', { max_msgs: 5 }));
    await createConsumer(site.url(), 'A', 'reader');
    await site.backUp();
    assert.match(
      await site.print(5, 'diff', first, 'latest'),
      /changed stream A\n +max_msgs: .*5 messages\nadded consumer reader of A/,
    );
    const { out } = await site.run(5, 'diff', first, 'latest', '--stream', 'KV_CONFIG');
    assert.deepEqual(out.match(/^\w+ key .*/gm)?.sort(), [
      'added key "added"',
      'changed key "changed"',
      'deleted key "deleted"',
    ]);
    assert.doesNotMatch(
      (await site.run(5, 'diff', first, 'latest', '--stream', 'KV_CONFIG', '--json')).out,
      /secret|c2VjcmV0/,
    );
    assert.match(await site.print(1, 'diff', first, 'latest', '--stream', 'B*'), /Neither backup has stream B/);
  });

  it('reverts only the keys that were last changed in a period @quick', async () => {
    await put({ early: 'good', bad: 'good', gone: 'good', fixed: 'good' });
    await site.backUp();
    await put({ early: 'wanted' });
    const since = new Date(Date.now() + 1).toISOString();
    await site.run(0, 'list');
    await put({ bad: 'bad', fixed: 'bad', added: 'bad' });
    await withBucket((kv) => kv.delete('gone'));
    const until = new Date(Date.now() + 1).toISOString();
    await site.backUp();
    await put({ fixed: 'wanted' });
    const restore = ['restore', '--stream', 'KV_CONFIG', '--key', '*', '--yes', '--changed-since', since];
    assert.match(
      await site.print(0, ...restore, '--changed-until', until),
      /not deleted: 1 key \("added"\)[^]*kept: 1 key \("fixed"\)/,
    );
    const keys = ['early', 'bad', 'gone', 'fixed', 'added'];
    const values = await withBucket((kv) => Promise.all(keys.map(async (key) => (await kv.get(key))?.string())));
    assert.deepEqual(values, ['wanted', 'good', 'good', 'wanted', 'bad']);
    assert.match(await site.print(0, ...restore, '--changed-until', until), /No selected key[^]*Nothing was changed/);
    assert.match(await site.print(2, ...restore, '--changed-until', '2020-01-01T00:00:00Z'), /must not be before/);
  });
});
