import assert from 'node:assert/strict';
import { basename } from 'node:path';
import { findUndoFolder } from '../../../src/engine/backupSet/configuration/findUndoFolder';
import { assertOutsideSets } from '../../../src/engine/backupSet/check/assertOutsideSets';
import { detectSetChanges } from '../../../src/engine/backupSet/check/detectSetChanges';
import { identifySource } from '../../../src/engine/backupSet/manifest/identifySource';
import { findBackups, type FindBackupsOptions } from '../../../src/engine/backupSet/read/findBackups';
import { inspectSource } from '../../../src/engine/backupSet/read/inspectSource';
import { findNewestSet, listContextSets } from '../../../src/engine/backupSet/read/listContextSets';
import { listStreamFiles } from '../../../src/engine/backupSet/read/listStreamFiles';
import { outlineSet } from '../../../src/engine/backupSet/read/outlineSet';
import { writeUploadMarker } from '../../../src/engine/backupSet/location/s3/uploadMarker';
import { readConfigurations } from '../../../src/engine/backupSet/sources/readConfigurations';
import { useRemoteBackups } from '../../support/storage/useRemoteBackups';
import { createBigStream } from '../../support/streams/bigStream';
import { deleteStream } from '../../support/streams/sampleStreams';

describe('listing and inspecting sets in object storage', () => {
  const { s3, proxy, temp, url, backUp, archiveOf, copyIn, flipBit, verify, downloadedStreams } = useRemoteBackups();

  /** Counts distinct requests, because each listing is repeated without TLS. */
  const countRequests = () => new Set(proxy().requests.map(({ key, query }) => `${key} ${query.toString()}`)).size;

  async function find(root: string, options?: FindBackupsOptions): Promise<string[]> {
    const found: string[] = [];
    for await (const { kind, path } of findBackups(root, options)) found.push(`${kind} ${path}`);
    return found;
  }

  it('finds the sets of a location that also has unrelated prefixes named data and config', async () => {
    const location = await s3.newLocation();
    const set = await backUp(location);
    for (const name of ['data', 'config']) await s3.put(`${location}/${name}/other.txt`, 'text');
    assert.deepEqual(await find(location), [`set ${set}`]);
  });

  it('finds the newest set by time, whatever the random suffixes are', async () => {
    const manifest = (await s3.get(`${await backUp()}/manifest.json`)).toString();
    const location = await s3.newLocation();
    const starts = { '00Z-999999999999': '00.900', '01Z-900000000000': '01.100', '01Z-100000000000': '01.700' };
    for (const [name, start] of Object.entries(starts)) {
      const dated = manifest.replace(/"started": "[^"]*"/, `"started": "2026-01-01T00:00:${start}Z"`);
      await s3.put(`${location}/test/2026-01-01T00-00-${name}/manifest.json`, dated);
    }
    assert.equal(basename(await findNewestSet(location, 'test')), '2026-01-01T00-00-01Z-100000000000');
    assert.match((await listContextSets(location, 'test')).at(-1) ?? '', /00Z-9+$/);
  });

  it('neither lists nor reads a set whose upload is unfinished', async () => {
    const location = await s3.newLocation();
    const set = await backUp(location);
    await writeUploadMarker(set, { state: 'incomplete', objects: new Map() });
    await s3.delete(`${set}/manifest.json`);
    assert.deepEqual([await find(location), await listContextSets(location, 'test')], [[], []]);
    await assert.rejects(findNewestSet(location, 'test'), { code: 'notABackup', message: /Create a backup/ });
    await assert.rejects(readConfigurations(location), { code: 'notABackup' });
    for (const path of [set, `${set}/data`, `${set}/data/ORDERS`, `${set}/config`])
      for (const read of [inspectSource, readConfigurations, verify])
        await assert.rejects(read(path), { code: 'notABackup', message: /is not a complete backup set/ });
  });

  it('reports a complete set that has lost its manifest as damaged', async () => {
    const location = await s3.newLocation();
    const set = await backUp(location);
    await s3.delete(`${set}/manifest.json`);
    assert.deepEqual([await find(location), await listContextSets(location, 'test')], [[`damaged ${set}`], [set]]);
    const { problems } = (await verify(set)).result;
    assert.deepEqual(
      problems.map(({ file, code }) => [file, code]),
      [['manifest.json', 'archiveDamaged']],
    );
  });

  it('throws a failure of any one request instead of reporting an empty location or damage', async () => {
    const location = await s3.newLocation();
    const set = await backUp(location);
    const reads = [
      () => find(location),
      () => findNewestSet(location, 'test'),
      () => identifySource(set),
      () => detectSetChanges(set),
      () => inspectSource(set),
      () => inspectSource(`${set}/data/ORDERS`),
      () => readConfigurations(set),
    ];
    for (const read of reads) {
      proxy().inject();
      await read();
      for (const { method, key, query } of [...proxy().requests]) {
        const denied = `${method} ${key} ${query.toString()}`;
        proxy().inject((each) =>
          `${each.method} ${each.key} ${each.query.toString()}` === denied ? 'denied' : undefined,
        );
        await assert.rejects(read(), { code: 'storageDenied' }, `${read.toString()}: ${denied}`);
      }
    }
  });

  it('detects a missing object, a wrong size and a changed small file', async () => {
    const set = await backUp();
    const before = await detectSetChanges(set);
    assert.deepEqual([before.problems, before.added, before.unverified.size], [[], [], 0]);
    assert.equal(await detectSetChanges(set, { previous: before }), before);
    assert.equal(countRequests(), 3);
    assert.equal(proxy().requests.filter(({ key }) => key !== '').length, 2, 'the manifest and the marker, once each');
    await s3.delete(await archiveOf(set, 'ORDERS'));
    await s3.put(await archiveOf(set, 'EVENTS'), 'short');
    await flipBit(await archiveOf(set, 'KV_settings'));
    const { problems } = await detectSetChanges(set, { previous: before });
    assert.deepEqual(problems.map(({ stream, problem }) => `${stream} ${problem.code}`).sort(), [
      'EVENTS archiveTruncated',
      'KV_settings archiveMismatch',
      'ORDERS fileAccess',
    ]);
  });

  it('shows a large archive that another tool copied in as unverified until it is verified', async () => {
    await createBigStream(url(), { name: 'BIG', megabytes: 3 });
    const local = await backUp(temp('local')).finally(() => deleteStream(url(), 'BIG'));
    const set = `${await s3.newLocation()}/test/${basename(local)}`;
    await copyIn(local, set);
    const { problems, unverified } = await detectSetChanges(set);
    assert.deepEqual([problems, [...unverified.keys()]], [[], [await archiveOf(set, 'BIG')]]);
    proxy().inject(({ method }) => (method === 'PUT' ? 'denied' : undefined));
    assert.equal((await verify(set)).result.whole, true, 'with read-only credentials');
    proxy().inject();
    assert.equal((await detectSetChanges(set)).unverified.size, 1);
    await verify(set);
    assert.equal((await detectSetChanges(set)).unverified.size, 0);
    await flipBit(await archiveOf(set, 'BIG'));
    assert.equal((await verify(set)).result.whole, false);
    assert.equal((await detectSetChanges(set)).unverified.size, 1);
  });

  it('describes a set and its parts without downloading an archive', async () => {
    const set = await backUp();
    const archive = await archiveOf(set, 'ORDERS');
    for (const source of [
      await inspectSource(`${set}/`),
      await outlineSet(set),
      await inspectSource(`${set}/data/ORDERS`),
    ]) {
      const { archivePath, problem } = source.streams.find(({ name }) => name === 'ORDERS') ?? {};
      assert.deepEqual([archivePath, problem], [archive, undefined]);
    }
    const files = await listStreamFiles(await outlineSet(set), 'ORDERS', `${set}/data/ORDERS`);
    assert.equal(files.length, 5);
    for (const { path, bytes } of files) assert.equal(bytes, (await s3.get(path)).length);
    const counts = { '': 5, '/config': 5, '/data/ORDERS': 3, '/config/stream_ORDERS_consumer_NEW.json': 1 };
    for (const [part, count] of Object.entries(counts)) {
      const { configurations, problems } = await readConfigurations(set + part);
      assert.deepEqual([configurations.length, problems], [count, []], part);
      assert.equal((await identifySource(set + part)).set?.path, set);
    }
    assert.deepEqual(downloadedStreams(), []);
  });

  it('rejects a location inside a set, and reads nothing above any other location', async () => {
    const set = await backUp();
    for (const part of ['', '/new', '/data/ORDERS'])
      await assert.rejects(assertOutsideSets(set + part), { code: 'invalidOption' });
    const location = `${await s3.newLocation()}/team/nats`;
    proxy().inject(({ key, query }) => ((query.get('prefix') ?? key).includes('team/nats/') ? undefined : 'denied'));
    await assertOutsideSets(location);
  });

  it('chooses a local undo folder for a remote source', async () => {
    const roots = ['s3://bucket/prefix', temp('local')].map((backupFolder) => ({ path: temp(), backupFolder }));
    assert.equal(
      await findUndoFolder('test', ['s3://bucket/prefix/test/config'], roots),
      temp('local', 'test', 'undo'),
    );
  });

  it('asks for the download of a packed or legacy backup, and names a missing path', async () => {
    const location = await s3.newLocation();
    await s3.put(`${location}/stream_ORDERS.tgz`, 'content');
    const expected = { code: 'notSupported', message: /Download it/ };
    await assert.rejects(inspectSource(location), expected);
    for (const read of [inspectSource, readConfigurations, verify]) {
      await assert.rejects(read(`${location}/stream_ORDERS.tgz`), expected);
      await assert.rejects(read(`${location}/other`), { code: 'fileAccess', message: /\/other does not exist/ });
    }
  });
});
