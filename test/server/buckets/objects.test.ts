import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import type { Bucket } from '../../../src/engine';
import { finishRun } from '../../support/engine/engineRun';
import { useBuckets } from '../../support/engine/useBuckets';
import { eachCluster } from '../../support/servers/cluster';
import { eachServerTiered } from '../../support/servers/eachServer';
import { withClient } from '../../support/streams/sampleStreams';

eachServerTiered('objects of an object store', (server) => defineTests(() => server().url, 1));
describe('replicated buckets @full', () => {
  eachCluster('objects of an object store', (cluster) => defineTests(() => cluster().url, 3));
});

function defineTests(url: () => string, replicas: number): void {
  const buckets = useBuckets(url, replicas);
  const { client, signal, folder, nats, create, backUp, live, list, read, putObject, getObject, plan, restore } =
    buckets;

  const countChunks = ({ name }: Bucket) =>
    withClient(url(), async (_, jsm) => {
      const { state } = await jsm.streams.info(`OBJ_${name}`, { subjects_filter: `$O.${name}.C.>` });
      return Object.values(state.subjects ?? {});
    });

  it('restores an overwritten object, purges the old chunks, and can put the overwritten object back @quick', async () => {
    const bucket = await create('object');
    const good = randomBytes(300_000);
    const bad = randomBytes(600_000);
    await putObject(bucket, 'report.pdf', good);
    const source = await backUp(bucket);
    await putObject(bucket, 'report.pdf', bad);
    const { entries, savedIn = '' } = await restore(await plan(source, bucket, ['report.pdf']));
    assert.deepEqual(entries, [{ name: 'report.pdf', outcome: 'restored', revision: 14n, overwritten: 10n }]);
    assert.ok(good.equals(await getObject(bucket, 'report.pdf')));
    assert.deepEqual(await countChunks(bucket), [3]);
    await restore(await plan(savedIn, bucket, ['report.pdf']));
    assert.ok(bad.equals(await getObject(bucket, 'report.pdf')));
  });

  it('restores deleted objects with any name, size and metadata', async () => {
    const bucket = await create('object');
    const objects = Object.entries({
      'a/b c.*>?ü😀~~~': randomBytes(200_000),
      empty: Buffer.alloc(0),
      z: Buffer.from('z'),
    });
    for (const [name, content] of objects)
      await putObject(bucket, name, content, '--description=Kept', '--header=Owner:ops');
    const readInfo = async (name: string) =>
      (await nats('object', 'info', bucket.name, name)).replace(/Modification Time.*/, '');
    const names = objects.map(([name]) => name);
    const infos = await Promise.all(objects.map(([name]) => readInfo(name)));
    const source = await backUp(bucket);
    for (const location of [live(bucket), { source, bucket }]) {
      assert.deepEqual(
        (await list(location)).entries.map(({ name }) => name),
        names,
      );
      assert.deepEqual(
        (await list(location, { after: (await list(location, { limit: 1 })).next ?? '' })).entries.map(
          ({ name }) => name,
        ),
        names.slice(1),
      );
      for (const [name, content] of objects) assert.ok(content.equals(await read(location, name)));
    }
    for (const name of names) await nats('object', 'del', bucket.name, name, '--force');
    assert.deepEqual(new Set((await list(live(bucket))).entries.map(({ state }) => state)), new Set(['deleted']));
    const compare = async () =>
      (await finishRun((ctx) => client.compare({ ...live(bucket), source }, ctx), signal)).result;
    assert.equal((await compare()).deleted, 3);
    const { entries } = await restore(await plan(source, bucket, names));
    assert.deepEqual(
      entries.map(({ outcome }) => outcome),
      ['restored', 'restored', 'restored'],
    );
    for (const [name, content] of objects) assert.ok(content.equals(await getObject(bucket, name)));
    assert.deepEqual(await Promise.all(names.map(readInfo)), infos);
    assert.equal((await compare()).unchanged, 3);
    assert.deepEqual(
      (await plan(source, bucket, names)).entries.map(({ action }) => action),
      ['none', 'none', 'none'],
    );
  });

  it('follows and restores links', async () => {
    const bucket = await create('object');
    const other = await create('object');
    await putObject(bucket, 'near', 'here');
    await putObject(other, 'far', 'there');
    await withClient(url(), async (nc) => {
      const store = await nc.jetstream().views.os(bucket.name);
      const otherStore = await nc.jetstream().views.os(other.name);
      await store.link('toNear', (await store.info('near'))!);
      await store.link('toFar', (await otherStore.info('far'))!);
      await store.linkStore('toStore', otherStore);
    });
    const source = await backUp(bucket, other);
    for (const location of [live(bucket), { source, bucket }]) {
      assert.deepEqual(
        [String(await read(location, 'toNear')), String(await read(location, 'toFar'))],
        ['here', 'there'],
      );
      await assert.rejects(read(location, 'toStore'), { code: 'notSupported' });
    }
    await assert.rejects(
      read({ source: await backUp(bucket), bucket }, 'toFar'),
      /is a link to "far" .* no data of bucket/,
    );
    await putObject(bucket, 'toFar', 'no link');
    await restore(await plan(source, bucket, ['toFar']));
    assert.equal(String(await getObject(bucket, 'toFar')), 'there');
    assert.deepEqual(await countChunks(bucket), [1]);
  });

  it('repairs an object that lost a chunk, and never delivers it from a backup', async () => {
    const bucket = await create('object');
    const content = randomBytes(300_000);
    await putObject(bucket, 'a', content);
    const intact = await backUp(bucket);
    await withClient(url(), (_, jsm) => jsm.streams.deleteMessage(`OBJ_${bucket.name}`, 2, false));
    const damaged = await backUp(bucket);
    writeFileSync(folder('upload'), 'kept');
    const files = readdirSync(folder());
    const save = (source: string) =>
      finishRun((ctx) => client.save({ source, bucket }, { name: 'a' }, folder('upload'), ctx), signal);
    await assert.rejects(save(damaged), { code: 'objectDamaged', message: /2 of 3 chunks/ });
    assert.deepEqual([readFileSync(folder('upload'), 'utf8'), readdirSync(folder())], ['kept', files]);
    assert.equal((await plan(damaged, bucket, ['a'])).entries[0]?.error?.code, 'objectDamaged');
    assert.equal((await restore(await plan(intact, bucket, ['a']))).entries[0]?.outcome, 'restored');
    assert.ok(content.equals(await getObject(bucket, 'a')));
    await save(intact);
    assert.ok(content.equals(readFileSync(folder('upload'))));
  });

  it('saves overwritten objects whose chunks are interleaved', async () => {
    const bucket = await create('object');
    const names = ['a', 'b', 'c'];
    for (const name of names) await putObject(bucket, name, name);
    const source = await backUp(bucket);
    const contents = names.map(() => randomBytes(40_000));
    await withClient(url(), async (nc) => {
      const store = await nc.jetstream().views.os(bucket.name);
      await Promise.all(
        names.map((name, at) => store.putBlob({ name, options: { max_chunk_size: 1000 } }, contents[at]!)),
      );
    });
    const { savedIn = '' } = await restore(await plan(source, bucket, names));
    for (const [at, name] of names.entries())
      assert.ok(contents[at]?.equals(await read({ source: savedIn, bucket }, name)));
  });

  it('keeps the current object and purges its own chunks if the bucket is full @quick', async () => {
    const bucket = await create('object');
    await putObject(bucket, 'a', randomBytes(900_000));
    const source = await backUp(bucket);
    await putObject(bucket, 'a', 'current');
    await nats('stream', 'edit', `OBJ_${bucket.name}`, '--max-bytes=400000', '--force');
    const [result] = (await restore(await plan(source, bucket, ['a']))).entries;
    assert.equal(result?.outcome, 'failed');
    assert.equal(String(await getObject(bucket, 'a')), 'current');
    assert.deepEqual(await countChunks(bucket), [1]);
  });
}
