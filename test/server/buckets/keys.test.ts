import assert from 'node:assert/strict';
import { MsgHdrsImpl } from 'nats';
import { finishRun } from '../../support/engine/engineRun';
import { useBuckets } from '../../support/engine/useBuckets';
import { eventually } from '../../support/eventually';
import { eachCluster } from '../../support/servers/cluster';
import { eachServerTiered } from '../../support/servers/eachServer';
import { watchRequests } from '../../support/servers/watchRequests';
import { withClient } from '../../support/streams/sampleStreams';

eachServerTiered('keys of a KV bucket', (server) => defineTests(() => server().url, 1));
describe('replicated buckets @full', () => {
  eachCluster('keys of a KV bucket', (cluster) => defineTests(() => cluster().url, 3));
});

function defineTests(url: () => string, replicas: number): void {
  const { client, signal, folder, nats, create, backUp, live, list, read, getKey, plan, restore } = useBuckets(
    url,
    replicas,
  );

  async function createBucket(values: Record<string, string>, history = 5) {
    const bucket = await create('kv', `--history=${history}`);
    const put = (key: string, value: string) => nats('kv', 'put', bucket.name, key, value);
    for (const [key, value] of Object.entries(values)) await put(key, value);
    return { bucket, put, remove: (how: 'del' | 'purge', key: string) => nats('kv', how, bucket.name, key, '--force') };
  }

  it('restores an overwritten key, and can put the overwritten value back @quick', async () => {
    const { bucket, put } = await createBucket({ 'db.url': 'good', other: 'old' }, 1);
    const source = await backUp(bucket);
    await put('db.url', 'bad');
    await put('other', 'new');
    const { entries, savedIn = '' } = await restore(await plan(source, bucket, ['db.url']));
    assert.deepEqual(entries, [{ name: 'db.url', outcome: 'restored', revision: 5n, overwritten: 3n }]);
    assert.deepEqual([await getKey(bucket, 'db.url'), await getKey(bucket, 'other')], ['good', 'new']);
    await restore(await plan(savedIn, bucket, ['db.url']));
    assert.equal(await getKey(bucket, 'db.url'), 'bad');
  });

  it('restores the oldest revision on the server, although the write removes it from the history', async () => {
    const { bucket, put } = await createBucket({ a: 'good' }, 2);
    await put('a', 'bad');
    const listed = await finishRun((ctx) => client.listLiveRevisions(live(bucket), 'a', ctx), signal);
    assert.deepEqual(
      listed.result.map(({ revision }) => revision),
      [1n, 2n],
    );
    const request = { ...live(bucket), entries: [{ name: 'a', revision: 1n }] };
    const planOf = async () => (await finishRun((ctx) => client.planRestore(request, ctx), signal)).result;
    const { entries, savedIn = '' } = await restore(await planOf());
    assert.deepEqual(entries, [{ name: 'a', outcome: 'restored', revision: 3n, overwritten: 2n }]);
    assert.equal(await getKey(bucket, 'a'), 'good');
    assert.equal((await planOf()).entries[0]?.action, 'reject');
    await restore(await plan(savedIn, bucket, ['a']));
    assert.equal(await getKey(bucket, 'a'), 'bad');
  });

  it('reports a key as not written if its header has a name that clients reject', async () => {
    const { bucket, put } = await createBucket({});
    // Unlike `set`, this does not validate the name.
    const headers = MsgHdrsImpl.fromRecord({ Größe: ['1'] });
    await withClient(url(), (nc) =>
      eventually(() => nc.request(`$KV.${bucket.name}.odd`, 'good', { headers, timeout: 5000 })),
    );
    const source = await backUp(bucket);
    await put('odd', 'bad');
    const [{ outcome, error } = {}] = (await restore(await plan(source, bucket, ['odd']))).entries;
    assert.deepEqual([outcome, error?.code], ['failed', 'invalidOption']);
  });

  it('gives each selected key its own result', async () => {
    const { bucket, put, remove } = await createBucket({
      same: '1',
      deleted: '2',
      purged: '3',
      erased: '4',
      raced: '5',
      gone: '6',
    });
    await remove('del', 'gone');
    const source = await backUp(bucket);
    await remove('del', 'deleted');
    await remove('purge', 'purged');
    await withClient(url(), (_, jsm) =>
      jsm.streams.purge(`KV_${bucket.name}`, { filter: `$KV.${bucket.name}.erased` }),
    );
    await put('raced', 'seen');
    const planned = await plan(source, bucket, ['same', 'deleted', 'purged', 'erased', 'raced', 'gone', 'never']);
    assert.deepEqual(
      planned.entries.map(({ action }) => action),
      ['none', 'create', 'create', 'create', 'overwrite', 'reject', 'reject'],
    );
    await put('raced', 'unseen');
    const { entries, savedIn } = await restore(planned);
    assert.deepEqual(
      entries.map(({ outcome, error }) => error?.code ?? outcome),
      ['unchanged', 'restored', 'restored', 'restored', 'changedMeanwhile', 'entryNotFound', 'entryNotFound'],
    );
    assert.match(entries[5]?.error?.message ?? '', /was deleted .* last revision with a value is 6\./);
    assert.equal(savedIn, undefined);
    for (const [key, value] of Object.entries({ deleted: '2', purged: '3', erased: '4', raced: 'unseen' }))
      assert.equal(await getKey(bucket, key), value);
    assert.deepEqual((await nats('kv', 'history', bucket.name, 'deleted')).match(/PUT|DELETE/g), [
      'PUT',
      'DELETE',
      'PUT',
    ]);
    assert.deepEqual((await nats('kv', 'history', bucket.name, 'same')).match(/PUT/g), ['PUT']);
  });

  it('saves and overwrites only the keys that are unchanged since the plan', async () => {
    const { bucket, put } = await createBucket({ a: 'good', b: 'good', c: 'good', d: 'good' });
    const source = await backUp(bucket);
    for (const key of ['d', 'c', 'b', 'a']) await put(key, 'bad');
    const planned = await plan(source, bucket, ['a', 'b', 'c', 'd']);
    await put('d', 'newest');
    await withClient(url(), (_, jsm) => jsm.streams.purge(`KV_${bucket.name}`, { filter: `$KV.${bucket.name}.b` }));
    const { entries, savedIn = '' } = await restore(planned);
    assert.deepEqual(
      entries.map(({ outcome, error }) => error?.code ?? outcome),
      ['restored', 'changedMeanwhile', 'restored', 'changedMeanwhile'],
    );
    assert.deepEqual(
      (await list({ source: savedIn, bucket })).entries.map(({ name }) => name),
      ['a', 'c'],
    );
    assert.equal(await getKey(bucket, 'd'), 'newest');
  });

  it('restores an earlier revision only over the revision that the user saw', async () => {
    const { bucket, put } = await createBucket({ a: 'first' });
    await put('a', 'second');
    const source = await backUp(bucket);
    const stale = await restore(await plan(source, bucket, [{ name: 'a', revision: 1n, expectedRevision: 1n }]));
    assert.equal(stale.entries[0]?.error?.code, 'changedMeanwhile');
    assert.equal(await getKey(bucket, 'a'), 'second');
    await restore(await plan(source, bucket, [{ name: 'a', revision: 1n, expectedRevision: 2n }]));
    assert.equal(await getKey(bucket, 'a'), 'first');
  });

  it('lists and reads the same keys live and in a backup, with read-only requests', async () => {
    const { bucket, put, remove } = await createBucket({
      'u.2.mail': 'two',
      'u.1.mail': 'one',
      'u.1.Name': 'x',
      z: 'y',
    });
    await put('u.1.mail', 'uno');
    await remove('del', 'u.1.Name');
    await remove('purge', 'z');
    const backup = { source: await backUp(bucket), bucket };
    const readOnly = { ...live(bucket), settings: { ...live(bucket).settings, readOnly: true } };
    const requests = await watchRequests(url());
    try {
      for (const location of [readOnly, backup]) {
        const first = await list(location, { limit: 3 });
        const second = await list(location, { limit: 3, after: first.next ?? '' });
        assert.deepEqual([first.total, first.entries.length, second.next], [4, 3, undefined]);
        assert.deepEqual(
          [...first.entries, ...second.entries].map(
            ({ name, revision, state, size }) => `${name} ${revision} ${state} ${size}`,
          ),
          ['u.1.Name 6 deleted 0', 'u.1.mail 5 present 3', 'u.2.mail 1 present 3', 'z 7 purged 0'],
        );
        const namesOf = async (filter: string) => (await list(location, { filter })).entries.map(({ name }) => name);
        assert.deepEqual([await namesOf('nAME'), await namesOf('u.*.mail')], [['u.1.Name'], ['u.1.mail', 'u.2.mail']]);
        assert.equal(String(await read(location, 'u.1.mail')), 'uno');
        assert.equal(String(await read(location, 'u.1.mail', 2n)), 'one');
        for (const name of ['z', 'u.1.Name', 'u.*.mail', 'a b', 'a..b'])
          await assert.rejects(read(location, name), { code: 'entryNotFound' }, name);
        await assert.rejects(read(location, 'u.1.mail', 1n), { code: 'entryNotFound' });
      }
      assert.deepEqual((await list(readOnly)).entries, (await list(backup)).entries);
      await requests.connection.flush();
      assert.deepEqual(
        requests.subjects.filter((subject) => subject.includes('CONSUMER')),
        [],
      );
    } finally {
      await requests.connection.close();
    }
  });

  it('lists added, changed and deleted keys by value', async () => {
    const { bucket, put, remove } = await createBucket({
      same: '1',
      rewritten: '2',
      changed: '3',
      deleted: '4',
      revived: '5',
    });
    await remove('del', 'revived');
    const source = await backUp(bucket);
    for (const [key, value] of Object.entries({ rewritten: '2', changed: '9', revived: '5', added: '6', brief: '7' }))
      await put(key, value);
    await remove('del', 'deleted');
    await remove('del', 'brief');
    const compare = async (options = {}) =>
      (await finishRun((ctx) => client.compare({ ...live(bucket), source, ...options }, ctx), signal)).result;
    const { differences, ...counts } = await compare();
    assert.deepEqual(
      differences.map(({ name, change }) => `${name} ${change}`),
      ['added added', 'changed changed', 'deleted deleted', 'revived added'],
    );
    assert.deepEqual(counts, { bucket, added: 2, changed: 1, deleted: 1, unchanged: 2, isTruncated: false });
    assert.deepEqual(await compare({ limit: 1 }), {
      ...counts,
      differences: differences.slice(0, 1),
      isTruncated: true,
    });
    assert.deepEqual((await compare({ filter: 'CHANG' })).differences, differences.slice(1, 2));
  });

  it('lists each revision once across backups and overwritten values', async () => {
    const { bucket, put } = await createBucket({ a: '1' }, 2);
    await put('a', '2');
    const older = await backUp(bucket);
    await put('a', '3');
    const newer = await backUp(bucket);
    await put('a', '4');
    const { savedIn } = await restore(await plan(older, bucket, ['a']));
    const catalog = { locations: [folder('backups')], context: 'test' };
    const { result } = await finishRun(
      (ctx) => client.readHistory({ bucket, name: 'a', source: older, catalog }, ctx),
      signal,
    );
    assert.deepEqual(
      result.revisions.map(({ revision, sources }) => [revision, ...sources]),
      [
        [4n, savedIn],
        [3n, newer],
        [2n, newer, older],
        [1n, older],
      ],
    );
    assert.deepEqual([result.backups, result.unreadable], [3, []]);
  });
}
