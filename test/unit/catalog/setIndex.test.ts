import assert from 'node:assert/strict';
import { existsSync, globSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { basename, join, relative, sep } from 'node:path';
import { gunzipSync, gzipSync } from 'node:zlib';
import { checkStatus, pruneSets } from '../../../src/engine';
import { decodeCatalogSet, encodeCatalogSet, readSetIndex, writeSetIndex } from '../../../src/engine/catalog/setIndex';
import { VerificationLog } from '../../../src/engine/catalog/logs/verificationLog';
import { listBackups } from '../../../src/engine/jobs/unattended/status/listBackups';
import { neverAborted } from '../../../src/engine/util/async/abort';
import { useTempDir } from '../../support/disk/tempDir';
import { createContext } from '../../support/engine/engineRun';
import { withFault } from '../../support/faults/withFault';
import { dayMs, writeSet, type FakeStream } from './catalogSets';

describe('the index of sets', () => {
  const temp = useTempDir();
  const stream = { first: 1, last: 5 };
  const indexFile = () => temp('test', '.catalog', 'index.gz');
  const list = async () => (await listBackups(temp(), 'test', undefined, neverAborted)).sets;
  const status = () => checkStatus({ location: temp(), context: 'test', maxAgeMs: dayMs });
  const indexedNames = async () => [...(await readSetIndex(temp('test'))).keys()].sort();
  const prune = (keepLast: number) => pruneSets({ folders: [temp('test')], rule: { keepLast } }, createContext());
  const archiveOf = (set: string) =>
    join(
      set,
      'data',
      'A',
      readdirSync(join(set, 'data', 'A'))
        .sort()
        .at(-1)!,
    );
  let sets: string[];

  /** Writes ten hourly sets and their index. */
  async function writeHistory(streamsOf: (index: number) => Record<string, FakeStream> = () => ({ A: stream })) {
    sets = [];
    for (let index = 0; index < 10; index++)
      sets.push(await writeSet(temp(), Date.now() - (11 - index) * 3_600_000, streamsOf(index)));
    const listed = await list();
    assert.equal((await indexedNames()).length, 10);
    return listed;
  }

  /** Changes what the index says about a set, without making the entry look outdated. */
  async function falsify(set: string, change: (entry: ReturnType<typeof decodeCatalogSet>) => void) {
    const entries = await readSetIndex(temp('test'));
    const entry = entries.get(basename(set))!;
    const decoded = decodeCatalogSet(set, entry.encoded);
    change(decoded);
    entry.encoded = encodeCatalogSet(decoded);
    await writeSetIndex(temp('test'), entries);
  }

  it('gives the same listing as the manifests, without opening them or being rewritten', async () => {
    const listed = await writeHistory();
    const written = statSync(indexFile()).mtimeMs;
    const fault = { calls: ['open', 'readFile'], place: sets[3]!, nth: 1, effect: () => Promise.resolve() };
    assert.deepEqual(await withFault(fault, list), { value: listed, hit: undefined });
    assert.equal(statSync(indexFile()).mtimeMs, written);
  });

  const edit = (stored: Buffer, text: string | RegExp, replacement: string) =>
    gzipSync(String(gunzipSync(stored)).replaceAll(text, replacement));
  const faults: Record<string, (stored: Buffer) => Buffer> = {
    empty: () => Buffer.alloc(0),
    truncated: (stored) => stored.subarray(0, -9),
    'changed in one bit': (stored) => Buffer.from(stored).fill(stored[200]! ^ 1, 200, 201),
    'from a later release': () => gzipSync('jetstream-backup index 999\n'),
    'edited to have a list of the wrong type': (stored) => edit(stored, '"streams":["A"]', '"streams":null'),
    'edited to have a time of the wrong type': (stored) => edit(stored, /"started":("[^"]+"|\d+)/g, '"started":{}'),
  };
  for (const [name, damage] of Object.entries(faults)) {
    it(`is rebuilt if it is ${name}`, async () => {
      const listed = await writeHistory();
      const entries = await readSetIndex(temp('test'));
      writeFileSync(indexFile(), damage(readFileSync(indexFile())));
      assert.deepEqual(await list(), listed);
      assert.deepEqual(await readSetIndex(temp('test')), entries);
    });
  }

  it('is not needed if it cannot be written', async () => {
    const listed = await writeHistory();
    rmSync(indexFile());
    mkdirSync(join(indexFile(), 'obstacle'), { recursive: true });
    assert.deepEqual(await list(), listed);
    assert.equal((await status()).status, 'ok');
  });

  it('is complete after several readers have written it concurrently', async () => {
    const listed = await writeHistory();
    rmSync(indexFile());
    assert.deepEqual(await Promise.all([list(), list(), list()]), [listed, listed, listed]);
    assert.deepEqual(
      await indexedNames(),
      sets.map((set) => basename(set)),
    );
    assert.deepEqual(
      readdirSync(temp('test', '.catalog')).filter((name) => name.includes('index')),
      ['index.gz'],
    );
  });

  it('follows sets that were added, deleted or replaced', async () => {
    await writeHistory();
    const added = await writeSet(temp(), Date.now() - 60_000, { A: stream });
    rmSync(sets[0]!, { recursive: true });
    writeFileSync(join(sets[1]!, 'manifest.json'), '{"kind":"jetstream-backup-set"');
    assert.deepEqual(
      (await list()).map(({ directory }) => directory),
      [...sets.slice(2), added],
    );
  });

  it('does not cache health', async () => {
    await writeHistory();
    for (const set of [sets[2]!, sets[9]!]) rmSync(archiveOf(set));
    const damaged = (await list()).filter(({ condition }) => condition !== 'good').map(({ directory }) => directory);
    assert.deepEqual(damaged, [sets[2], sets[9]]);
    assert.equal((await status()).status, 'damaged');
  });

  it('does not hide a failed verification behind an earlier one that passed', async () => {
    await writeHistory();
    const record = (set: string, problem?: string) =>
      new VerificationLog().record(set, [
        { file: relative(set, archiveOf(set)).replaceAll(sep, '/'), ...(problem && { problem }) },
      ]);
    for (const set of sets) await record(set);
    await list();
    assert.ok([...(await readSetIndex(temp('test'))).values()].every(({ cleanRecord }) => cleanRecord));
    await record(sets[9]!, 'The hash differs.');
    assert.equal((await status()).status, 'damaged');
  });

  it('is corrected by a status that would rely on a wrong entry', async () => {
    await writeHistory((index) => ({ A: { ...stream, isPartial: index === 9 } }));
    const readEntry = async () => String((await readSetIndex(temp('test'))).get(basename(sets[9]!))?.encoded);
    const entry = await readEntry();
    await falsify(sets[9]!, ({ points }) => (points[0]!.isComplete = true));
    assert.equal((await status()).status, 'incomplete');
    assert.equal(await readEntry(), entry);
  });

  it('does not make a prune delete a set whose entry omits a stream', async () => {
    await writeHistory((index) => (index === 2 ? { A: stream, B: stream } : { A: stream }));
    await falsify(sets[2]!, ({ points }) => points.pop());
    await prune(2);
    assert.deepEqual(sets.filter(existsSync), [sets[8], sets[9]]);
    assertHasLastCopyOfB();
  });

  it('does not make a prune rely on a backup that only the index has', async () => {
    await writeHistory((index) => (index === 2 ? { A: stream, B: stream } : { A: stream }));
    await falsify(sets[8]!, ({ points }) => points.push({ ...points[0]!, stream: 'B' }));
    await prune(1);
    assert.deepEqual(sets.filter(existsSync), [sets[9]]);
    assertHasLastCopyOfB();
  });

  function assertHasLastCopyOfB(): void {
    assert.equal(globSync(`${sets[2]}-0*/data/B/*.s2`).length, 1);
  }
});
