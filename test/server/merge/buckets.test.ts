import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { textOfWarning } from '../../../src/engine/jobs/run/planNotes';
import { useMergeSite } from '../../support/engine/useMergeSite';
import { eachServerTiered } from '../../support/servers/eachServer';

eachServerTiered('a merged bucket', (server) => {
  const site = useMergeSite(() => server().url);

  it('gets its missing keys back for its watchers, while newer values and markers win @quick', async () => {
    const kv = await site.js().views.kv('CONFIG');
    const keys = ['lost', 'changed', 'deleted', 'raced'];
    for (const key of keys) await kv.put(key, 'old');
    const backup = await site.backUp('KV_CONFIG');
    await site.jsm().streams.purge('KV_CONFIG');
    await kv.put('changed', 'new');
    await kv.delete('deleted');
    const watcher = (await kv.watch({ key: 'lost' }))[Symbol.asyncIterator]();
    const planned = await site.plan(backup, { confirmedDeletions: [] });
    assert.deepEqual([planned.merge?.report.returned, planned.merge?.report.behindMarkers], [2, 1]);
    await kv.put('raced', 'new');
    const { outcome, merged, replaced, error, steps } = await planned.run();
    assert.deepEqual([merged?.supersededNames, steps?.[0]?.kind], [['changed', 'deleted'], 'restoreEntries']);
    assert.deepEqual([outcome, merged?.returned, replaced], ['restored', 1, undefined], error?.message);
    const values = await Promise.all(keys.map(async (key) => (await kv.get(key))?.string()));
    assert.deepEqual(values, ['old', 'new', '', 'new']);
    assert.equal((await watcher.next()).done, false);
    await site.assertNothingToMerge(backup);
  });

  it('gets the value of the backup if the server has only an older one', async () => {
    const kv = await site.js().views.kv('CONFIG', { history: 5 });
    await kv.put('key', 'first');
    const earlier = await site.backUp('KV_CONFIG');
    await kv.put('key', 'second');
    const { replaced } = await (
      await site.plan(earlier, { existing: 'replace', confirmedDeletions: ['KV_CONFIG'] })
    ).run();
    assert.match((await site.merge(replaced?.savedIn ?? '')).warnings, /saved and then overwritten: "key"/);
    assert.equal((await kv.get('key'))?.string(), 'second');
  });

  /** Replaces a bucket with an earlier backup, and returns the backup of its later state. */
  const rollBack = async (stream: string, earlier: string) => {
    const { replaced } = await (await site.plan(earlier, { existing: 'replace', confirmedDeletions: [stream] })).run();
    return replaced?.savedIn ?? '';
  };

  it('names the keys whose deletion it has lost, unless they were written since @quick', async () => {
    const kv = await site.js().views.kv('CONFIG');
    const keys = ['revoked', 'rewritten', 'raced'];
    for (const key of [...keys, 'purged']) await kv.put(key, 'old');
    const earlier = await site.backUp('KV_CONFIG');
    await kv.put('lost', 'old');
    for (const key of [...keys, 'absent']) await kv.delete(key);
    await kv.purge('purged');
    const backup = await rollBack('KV_CONFIG', earlier);
    await kv.put('rewritten', 'new');
    const filtered = await site.plan(backup, { filter: { until: { seq: 5n } } });
    assert.deepEqual(filtered.merge?.report.undeletedNames, []);
    const { warnings, run } = await site.plan(backup);
    assert.match(textOfWarning(warnings[0] ?? ''), /keys "revoked", "raced" and "purged" are deleted in the backup/);
    await kv.put('raced', 'new');
    const steps = ['revoked', 'purged'].map((key) => ({ kind: 'deleteKey', bucket: 'CONFIG', key }));
    assert.deepEqual((await run()).advice?.[0]?.steps, steps);
    assert.equal((await kv.get('revoked'))?.string(), 'old');
  });

  it('names an object whose deletion it has lost, even if nothing returns', async () => {
    const store = await site.js().views.os('FILES');
    await store.putBlob({ name: 'secret' }, randomBytes(10));
    const earlier = await site.backUp('OBJ_FILES');
    await store.delete('secret');
    const { outcome, advice } = await (await site.plan(await rollBack('OBJ_FILES', earlier))).run();
    assert.deepEqual(
      [outcome, advice?.[0]?.steps],
      ['skipped', [{ kind: 'deleteObject', bucket: 'FILES', name: 'secret' }]],
    );
    assert.match(advice?.[0]?.text ?? '', /object "secret" is deleted in the backup, but stays readable/);
  });

  it('is merged as a stream if only its name is that of a bucket', async () => {
    await site.create({ name: 'KV_EVENTS' });
    await site.publish(['one', 'two']);
    const backup = await site.backUp('KV_EVENTS');
    await site.jsm().streams.purge('KV_EVENTS');
    const { unit, returned } = await site.merge(backup, { confirmedDeletions: ['KV_EVENTS'] });
    assert.deepEqual([unit, returned], ['message', 2]);
  });

  it('gets only the keys that a filter selects', async () => {
    const kv = await site.js().views.kv('CONFIG');
    for (const key of ['a.1', 'b.1', 'a.2']) await kv.put(key, 'old');
    const backup = await site.backUp('KV_CONFIG');
    await site.jsm().streams.purge('KV_CONFIG');
    const { returned, omitted } = await site.merge(backup, {
      filter: { subjects: ['$KV.CONFIG.a.>'], until: { seq: 2n } },
    });
    assert.deepEqual([returned, omitted.filtered, (await kv.get('a.1'))?.string()], [1, 2, 'old']);
  });

  it('gets back both a missing object and one that has lost a chunk', async () => {
    const store = await site.js().views.os('FILES');
    const content = randomBytes(200_000);
    for (const name of ['missing', 'broken', 'intact']) await store.putBlob({ name }, content);
    const backup = await site.backUp('OBJ_FILES');
    // Each object has two chunks, followed by its metadata.
    await site.jsm().streams.purge('OBJ_FILES', { seq: 5 });
    assert.equal((await site.merge(backup)).returned, 2);
    for (const name of ['missing', 'broken']) assert.ok(content.equals((await store.getBlob(name))!));
  });

  it('is a failure that names a key which cannot return', async () => {
    const kv = await site.js().views.kv('CONFIG');
    await kv.put('large', 'x'.repeat(2000));
    await kv.put('small', 'x');
    const backup = await site.backUp('KV_CONFIG');
    await site.jsm().streams.purge('KV_CONFIG');
    await site.jsm().streams.update('KV_CONFIG', { max_msg_size: 1000 });
    const { outcome, merged, error } = await (await site.plan(backup)).run();
    assert.deepEqual([outcome, merged?.returned], ['failed', 1]);
    assert.match(error?.message ?? '', /still lacks 1 key of its backup: "large"/);
  });
});
