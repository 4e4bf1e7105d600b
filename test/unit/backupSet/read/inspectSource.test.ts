import assert from 'node:assert/strict';
import { appendFileSync, cpSync, mkdirSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { inspectSource } from '../../../../src/engine/backupSet/read/inspectSource';
import type { SourceStream } from '../../../../src/engine/backupSet/read/source';
import { useTempDir } from '../../../support/disk/tempDir';
import { skipUnderWine } from '../../../support/skipUnderWine';
import { archiveBytes, buildManifestContent, startSampleSet, writeStreamData } from '../sampleSet';

describe('inspectSource', () => {
  const temp = useTempDir();

  /** Creates a finished set of the given streams. The last stream uses archive format V2. */
  async function createTestSet(...streams: string[]): Promise<string> {
    const set = await startSampleSet(temp('backups'), streams);
    for (const stream of streams) {
      await set.writeConfiguration(stream, { name: stream }, []);
      await writeStreamData(set, stream, stream === streams.at(-1) ? 'v2' : 'v1');
    }
    return await set.finish(buildManifestContent(streams));
  }

  /** Creates a stream folder as the NATS CLI writes it. */
  function createStreamFolder(path: string, name: string, archive = 'stream.tar.s2'): void {
    mkdirSync(path, { recursive: true });
    writeFileSync(join(path, 'backup.json'), JSON.stringify({ config: { name }, state: { messages: 2 }, edit: {} }));
    writeFileSync(join(path, archive), archiveBytes);
  }

  const namesAndProblemCodes = (streams: SourceStream[]) => streams.map(({ name, problem }) => [name, problem?.code]);

  it('reads a set together with the details in its manifest', async () => {
    const path = await createTestSet('ORDERS', 'a:b');
    const source = await inspectSource(path);
    assert.equal(source.kind, 'set');
    assert.equal(source.path, path);
    assert.equal(source.manifest?.context, 'local');
    assert.deepEqual(namesAndProblemCodes(source.streams), [
      ['ORDERS', undefined],
      ['a:b', undefined],
    ]);
    const second = source.streams[1];
    assert.equal(second?.archivePath, join(path, 'data', 'a%3Ab', 'stream.arc.s2'));
    assert.equal(second.archiveBytes, archiveBytes.length);
    assert.equal(second.config?.name, 'a:b');
    assert.deepEqual(second.state, { messages: 3 });
    assert.equal(second.sha256?.length, 64);
    assert.equal(second.manifestEntry?.lastSeq, '18446744073709551615');
  });

  it('resolves a data folder to its set, and a stream folder to that stream of the set', async () => {
    const path = await createTestSet('ORDERS', 'NEW');
    assert.deepEqual(await inspectSource(join(path, 'data')), await inspectSource(path));
    const source = await inspectSource(join(path, 'data', 'ORDERS'));
    assert.equal(source.kind, 'streamFolder');
    assert.deepEqual(source.streams, [(await inspectSource(path)).streams[0]]);
  });

  it('reads a stream folder of any name and takes the stream name from its content', async () => {
    createStreamFolder(temp('anything'), 'ORDERS', 'stream.arc.s2');
    const { kind, manifest, streams } = await inspectSource(temp('anything'));
    assert.equal(kind, 'streamFolder');
    assert.equal(manifest, undefined);
    assert.deepEqual(namesAndProblemCodes(streams), [['ORDERS', undefined]]);
    assert.equal(streams[0]?.archivePath, temp('anything', 'stream.arc.s2'));
  });

  it('reads an account folder and reports the entries that cannot be restored', async () => {
    createStreamFolder(temp('account', 'A'), 'ORDERS');
    createStreamFolder(temp('account', 'B'), 'B');
    writeFileSync(temp('account', 'B', 'stream.arc.s2'), archiveBytes);
    mkdirSync(temp('account', 'MEMORY'));
    createStreamFolder(temp('account', 'OTHER'), 'ORDERS');
    createStreamFolder(temp('account', 'ENDED'), 'ENDED');
    writeFileSync(temp('account', 'ENDED', 'backup.json'), '');
    createStreamFolder(temp('account', 'BARE'), 'BARE');
    rmSync(temp('account', 'BARE', 'backup.json'));
    createStreamFolder(temp('account', 'CUT'), 'CUT');
    rmSync(temp('account', 'CUT', 'stream.tar.s2'));
    mkdirSync(temp('account', 'notes'));
    writeFileSync(temp('account', 'notes', 'readme.md'), '');
    writeFileSync(temp('account', 'readme.md'), '');
    const { kind, streams } = await inspectSource(temp('account'));
    assert.equal(kind, 'accountFolder');
    assert.deepEqual(namesAndProblemCodes(streams), [
      ['ORDERS', 'notABackup'],
      ['B', 'notABackup'],
      ['BARE', 'notABackup'],
      ['CUT', 'notABackup'],
      ['ENDED', 'archiveDamaged'],
      ['MEMORY', 'notABackup'],
      ['ORDERS', 'notABackup'],
    ]);
    const message = (index: number) => streams[index]?.problem?.message ?? '';
    assert.match(message(1), /contains both stream\.tar\.s2 and stream\.arc\.s2/);
    assert.match(message(4), /backup\.json is damaged: it is empty/);
    assert.match(message(5), /MEMORY is empty\. The NATS CLI leaves an empty folder/);
    for (const index of [0, 6]) {
      assert.ok(message(index).includes(temp('account', 'A')) && message(index).includes(temp('account', 'OTHER')));
    }
  });

  it('preserves configuration integers above 2^53', async () => {
    createStreamFolder(temp('A'), 'A');
    writeFileSync(temp('A', 'backup.json'), '{"config":{"name":"A","max_bytes":9223372036854775807},"state":{}}');
    assert.equal((await inspectSource(temp('A'))).streams[0]?.config?.max_bytes, 9223372036854775807n);
  });

  it('lists the streams of a set whose manifest is damaged', async () => {
    const path = await createTestSet('A', 'B');
    writeFileSync(join(path, 'manifest.json'), '{"kind":"jetstream-backup-set"');
    const source = await inspectSource(path);
    assert.equal(source.kind, 'set');
    assert.equal(source.problem?.code, 'archiveDamaged');
    assert.ok(source.problem.message.includes(join(path, 'manifest.json')));
    assert.deepEqual(namesAndProblemCodes(source.streams), [
      ['A', undefined],
      ['B', undefined],
    ]);
    assert.equal((await inspectSource(join(path, 'data', 'A'))).problem?.code, 'archiveDamaged');
  });

  it("does not mistake another program's manifest.json for a set", async () => {
    createStreamFolder(temp('A'), 'A');
    writeFileSync(temp('A', 'manifest.json'), '{"name":"my app"}');
    assert.equal((await inspectSource(temp('A'))).kind, 'streamFolder');
  });

  it('finds the stream folders next to a file that is named like an archive', async () => {
    createStreamFolder(temp('A'), 'A');
    writeFileSync(temp('stream_logs.tgz'), 'text');
    const { streams } = await inspectSource(temp());
    assert.deepEqual(namesAndProblemCodes(streams), [
      ['A', undefined],
      ['logs', 'archiveDamaged'],
    ]);
  });

  it('lists intact and damaged stream folders next to a backup at the top', async () => {
    createStreamFolder(temp(), 'TOP');
    for (const name of ['A', 'CUT', 'TOP']) createStreamFolder(temp(name), name);
    writeFileSync(temp('CUT', 'backup.json'), '{');
    const { streams } = await inspectSource(temp());
    assert.deepEqual(namesAndProblemCodes(streams), [
      ['A', undefined],
      ['CUT', 'archiveDamaged'],
      ['TOP', undefined],
    ]);
    assert.equal(streams[2]?.folder, temp());
  });

  it("ignores a script's backup.json and manifest.json next to a stream named CONFIG", async () => {
    createStreamFolder(temp('CONFIG'), 'CONFIG');
    writeFileSync(temp('backup.json'), '{"state":"done"}');
    writeFileSync(temp('manifest.json'), '[]');
    assert.deepEqual(namesAndProblemCodes((await inspectSource(temp())).streams), [['CONFIG', undefined]]);
  });

  it('reports a problem for each stream whose files do not match the manifest', async () => {
    const path = await createTestSet('CUT', 'LONG', 'SWAPPED', 'LOST', 'RENAMED', 'EDITED', 'LAST');
    const dataPath = (...parts: string[]) => join(path, 'data', ...parts);
    writeFileSync(dataPath('CUT', 'stream.tar.s2'), archiveBytes.subarray(1));
    appendFileSync(dataPath('LONG', 'stream.tar.s2'), 'x');
    cpSync(dataPath('LONG', 'backup.json'), dataPath('SWAPPED', 'backup.json'));
    rmSync(dataPath('LOST'), { recursive: true });
    renameSync(dataPath('RENAMED', 'stream.tar.s2'), dataPath('RENAMED', 'stream.arc.s2'));
    const edited = { config: { name: 'EDITED', max_age: 1 }, state: {} };
    writeFileSync(dataPath('EDITED', 'backup.json'), JSON.stringify(edited));
    createStreamFolder(dataPath('EXTRA'), 'EXTRA');
    assert.deepEqual(namesAndProblemCodes((await inspectSource(path)).streams), [
      ['CUT', 'archiveTruncated'],
      ['LONG', 'archiveMismatch'],
      ['SWAPPED', 'archiveMismatch'],
      ['LOST', 'fileAccess'],
      ['RENAMED', 'archiveMismatch'],
      ['EDITED', 'archiveMismatch'],
      ['LAST', undefined],
      ['EXTRA', 'archiveMismatch'],
    ]);
  });

  if (process.platform !== 'win32') {
    it('does not follow a symlink out of a set', async () => {
      const path = await createTestSet('FILE', 'FOLDER');
      createStreamFolder(temp('elsewhere'), 'FOLDER', 'stream.arc.s2');
      writeFileSync(temp('secret'), archiveBytes);
      rmSync(join(path, 'data', 'FILE', 'stream.tar.s2'));
      symlinkSync(temp('secret'), join(path, 'data', 'FILE', 'stream.tar.s2'));
      rmSync(join(path, 'data', 'FOLDER'), { recursive: true });
      symlinkSync(temp('elsewhere'), join(path, 'data', 'FOLDER'));
      const { streams } = await inspectSource(path);
      assert.equal(streams.length, 2);
      for (const { problem } of streams)
        assert.match(problem?.message ?? '', /is a link to .*, which is outside the backup set/);
    });
  }

  it('does not follow a symlink out of a folder whose manifest is missing or damaged', async function () {
    skipUnderWine(this, 'symbolic links and junctions');
    const set = await createTestSet('FILE');
    createStreamFolder(temp('elsewhere'), 'FOLDER');
    createStreamFolder(temp('account', 'FILE'), 'FILE');
    rmSync(temp('account', 'FILE', 'stream.tar.s2'));
    symlinkSync(temp('elsewhere', 'stream.tar.s2'), temp('account', 'FILE', 'stream.tar.s2'));
    symlinkSync(temp('elsewhere'), temp('account', 'FOLDER'));
    mkdirSync(temp('flat'));
    symlinkSync(temp('elsewhere', 'stream.tar.s2'), temp('flat', 'stream_FILE.tgz'));
    renameSync(join(set, 'data'), temp('away'));
    symlinkSync(temp('away'), join(set, 'data'));
    writeFileSync(join(set, 'manifest.json'), '{');
    for (const path of [temp('account'), temp('account', 'FILE'), temp('flat'), set]) {
      const { streams } = await inspectSource(path);
      assert.ok(streams.length > 0);
      for (const { problem } of streams)
        assert.match(problem?.message ?? path, /is a link to .*, which is outside the backup set/);
    }
  });

  it('reads standalone archives together with the configuration files next to them', async () => {
    createStreamFolder(temp('old'), 'LAST');
    const config = (name: string) => JSON.stringify({ name, subjects: [name] });
    for (const name of ['S2', 'LAST', 'ONLY']) writeFileSync(temp('old', `stream_${name}.json`), config(name));
    writeFileSync(temp('old', 'stream_S2.tgz'), archiveBytes);
    writeFileSync(temp('old', 'stream_GZIP.tgz'), Buffer.from('1f8b0800', 'hex'));
    writeFileSync(temp('old', 'stream_TEXT.tgz'), 'text');
    writeFileSync(temp('old', 'stream_BAD.tgz'), archiveBytes);
    writeFileSync(temp('old', 'stream_BAD.json'), '{');
    writeFileSync(temp('old', 'module-1.0.tgz'), Buffer.from('1f8b0800', 'hex'));
    const { kind, streams, configurationOnly } = await inspectSource(temp('old'));
    assert.equal(kind, 'flatFolder');
    assert.deepEqual(namesAndProblemCodes(streams), [
      ['BAD', 'notABackup'],
      ['GZIP', undefined],
      ['S2', undefined],
      ['TEXT', 'archiveDamaged'],
      ['LAST', undefined],
    ]);
    assert.deepEqual(configurationOnly, ['ONLY']);
    assert.deepEqual(
      streams.map((stream) => stream.config?.name),
      [undefined, undefined, 'S2', undefined, 'LAST'],
    );
    assert.deepEqual(streams[0]?.problemPath, temp('old', 'stream_BAD.json'));
    const singleArchive = await inspectSource(temp('old', 'stream_S2.tgz'));
    assert.deepEqual(
      [singleArchive.kind, singleArchive.path, singleArchive.streams],
      ['flatFolder', temp('old', 'stream_S2.tgz'), [streams[2]]],
    );
    const unrelatedArchive = await inspectSource(temp('old', 'module-1.0.tgz'));
    assert.deepEqual(namesAndProblemCodes(unrelatedArchive.streams), [['module-1.0.tgz', undefined]]);
  });

  it('rejects a path that is not a backup, with an error that describes its contents', async () => {
    const assertNotABackup = async (path: string, text: RegExp) =>
      await assert.rejects(inspectSource(path), (error: Error & { code: string }) => {
        assert.equal(error.code, 'notABackup');
        assert.match(error.message, text);
        assert.ok(error.message.includes(path));
        return true;
      });
    mkdirSync(temp('empty'));
    await assertNotABackup(temp('empty'), /it is empty/);
    mkdirSync(temp('folders', 'a'), { recursive: true });
    await assertNotABackup(temp('folders'), /it contains 0 files and 1 folder \(a\/\)/);
    mkdirSync(temp('config'));
    writeFileSync(temp('config', 'stream_ORDERS.json'), '{}');
    await assertNotABackup(temp('config'), /is a configuration backup \(1 stream_\*\.json file\)/);
    createStreamFolder(temp('one'), 'ONE');
    await assertNotABackup(temp('one', 'stream.tar.s2'), /is an archive file, not a backup folder\. Choose its folder/);
    await assertNotABackup(temp('one', 'backup.json'), /is a JSON file/);
    await assert.rejects(inspectSource(temp('gone')), { code: 'fileAccess' });
  });
});
