import assert from 'node:assert/strict';
import { createHash, randomUUID } from 'node:crypto';
import { headers } from 'nats';
import type { Bucket } from '../../../src/engine';
import { runDrill, streamOf } from '../../support/engine/drillRun';
import { finishRun } from '../../support/engine/engineRun';
import { useBuckets } from '../../support/engine/useBuckets';
import { eachServerTiered } from '../../support/servers/eachServer';
import { withClient } from '../../support/streams/sampleStreams';

/** Objects in the order of their names, with the last token of the subject that each client gives their metadata. */
const objects = [
  { client: 'nats.c 3.11', name: 'c é?.txt', id: 'YyDDqT8udHh0' },
  { client: 'nats.c 3.11', name: 'c.txt', id: 'Yy50eHQ' },
  { client: 'nats.go 1.16', name: 'go1 old.txt', id: 'go1_old_txt' },
  { client: 'nats.go', name: 'go???é', id: 'Z28_Pz_DqQ==' },
  { client: 'nats.java', name: 'java??é', id: 'amF2YT8/w6k=' },
  { client: 'nats.js 2.12', name: 'js 12.txt1', id: 'anNfMTJfdHh0MQ' },
  { client: 'nats.js 2.15', name: 'js 15.txt1', id: 'anNfMTVfdHh0MQ==' },
  { client: 'nats.js', name: 'résumé.pdf', id: 'culzdW3pLnBkZg==' },
  // This ID is also valid base64.
  { client: 'nats.go 1.16', name: 'test', id: 'test' },
];

eachServerTiered('the names of objects', (server, version) => {
  const { client, signal, create, backUp, live, list, read, putObject, plan, restore } = useBuckets(() => server().url);

  /** Stores an object under a given ID. Its content is its name, unless the caller passes another. */
  function storeObject(bucket: Bucket, { name, id }: { name: string; id: string }, content = name): Promise<void> {
    return withClient(server().url, async (nc) => {
      const nuid = randomUUID();
      const digest = `SHA-256=${createHash('sha256').update(content).digest('base64url')}=`;
      const metadata = { name, bucket: bucket.name, nuid, size: Buffer.byteLength(content), chunks: 1, digest };
      const rollup = headers();
      rollup.set('Nats-Rollup', 'sub');
      await nc.jetstream().publish(`$O.${bucket.name}.C.${nuid}`, content);
      await nc.jetstream().publish(`$O.${bucket.name}.M.${id}`, JSON.stringify(metadata), { headers: rollup });
    });
  }

  it('reads, drills and restores an object to which nats.js gave a name with accents', async () => {
    const bucket = await create('object');
    // The bytes of the second name in Latin-1 are those of "é" in UTF-8.
    const names = ['résumé.pdf', 'Ã©'];
    await withClient(server().url, async (nc) => {
      const store = await nc.jetstream().views.os(bucket.name);
      for (const name of names) await store.putBlob({ name }, Buffer.from(name));
      const source = await backUp(bucket);
      for (const name of names) assert.equal(String(await read({ source, bucket }, name)), name);
      assert.deepEqual(streamOf(await runDrill(source, version), `OBJ_${bucket.name}`).notes, []);
      for (const name of names) await store.delete(name);
      await restore(await plan(source, bucket, names));
      for (const name of names) assert.equal(String(Buffer.from((await store.getBlob(name)) ?? [])), name);
    });
  });

  it('lists, reads and restores the objects of every official client', async () => {
    const bucket = await create('object');
    const names = objects.map(({ name }) => name);
    for (const object of objects) await storeObject(bucket, object);
    const source = await backUp(bucket);
    for (const location of [live(bucket), { source, bucket }]) {
      const { entries } = await list(location);
      assert.deepEqual(
        entries.map(({ name, problem }) => problem ?? name),
        names,
      );
      for (const { name, client: writer } of objects) assert.equal(String(await read(location, name)), name, writer);
      assert.deepEqual(
        (await list(location, { filter: 'SUMÉ' })).entries.map(({ name }) => name),
        ['résumé.pdf'],
      );
    }
    for (const object of objects) await storeObject(bucket, object, 'overwritten');
    const { savedIn = '' } = await restore(await plan(source, bucket, names));
    const { unchanged, differences } = (
      await finishRun((ctx) => client.compare({ ...live(bucket), source }, ctx), signal)
    ).result;
    assert.deepEqual([unchanged, differences], [objects.length, []]);
    for (const name of names) assert.equal(String(await read({ source: savedIn, bucket }, name)), 'overwritten');
  });

  it('does not mistake an object for one whose name an old client would have encoded alike', async () => {
    const bucket = await create('object');
    await putObject(bucket, 'a_b1', 'other');
    await assert.rejects(read(live(bucket), 'a.b1'), { code: 'entryNotFound', message: /There is no object/ });
    await putObject(bucket, 'a.b1', 'requested');
    await putObject(bucket, 'a_b1', 'other and later');
    assert.equal(String(await read(live(bucket), 'a.b1')), 'requested');
  });

  it('does not restore an object over a different one that now has its subject', async () => {
    const bucket = await create('object');
    await storeObject(bucket, { name: 'a.b1', id: 'YV9iMQ==' });
    const source = await backUp(bucket);
    await putObject(bucket, 'a_b1', 'other');
    const [entry] = (await plan(source, bucket, ['a.b1'])).entries;
    assert.equal(entry?.action, 'reject');
    assert.match(entry.error?.message ?? '', /object "a_b1" has the same subject/);
  });
});
