import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { cpSync, mkdirSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import type { ConfigurationSource } from '../../../../src/engine/backupSet/configuration/configurationSource';
import { readConfigurations } from '../../../../src/engine/backupSet/sources/readConfigurations';
import { useTempDir } from '../../../support/disk/tempDir';
import { archiveBytes, buildManifestContent, startSampleSet, writeStreamData } from '../sampleSet';

describe('readConfigurations', () => {
  const temp = useTempDir();
  const relativePathOf = (path: string) => relative(temp(), path).replaceAll('\\', '/');

  function write(path: string, text: string | Buffer | object): void {
    mkdirSync(dirname(temp(path)), { recursive: true });
    writeFileSync(temp(path), typeof text === 'string' || Buffer.isBuffer(text) ? text : JSON.stringify(text));
  }

  const streamConfig = (name: string, overrides: object = {}) => ({ name, subjects: [`${name}.>`], ...overrides });
  const consumerConfig = (name: string) => ({ durable_name: name, ack_policy: 'explicit' });

  function buildEnvelope(type: string, inner: object): object {
    const bytes = Buffer.from(JSON.stringify(inner, null, 2));
    const checksum = createHash('sha256').update(bytes).digest('hex');
    return { type, time: '2022-01-01T00:00:00Z', configuration: bytes.toString('base64'), checksum };
  }

  /** Formats each configuration as `form stream[/consumer]`. */
  const listConfigurations = ({ configurations }: ConfigurationSource) =>
    configurations.map((each) => {
      const name = each.kind === 'stream' ? each.stream : `${each.stream}/${each.consumer}`;
      return `${each.form} ${name}`;
    });
  /** Returns the file, line and code of each problem, and asserts that its message names the file. */
  const listProblems = (source: ConfigurationSource) =>
    source.problems.map(({ file, line, error }) => {
      assert.ok(error.message.includes(file), error.message);
      return [relativePathOf(file), line, error.code];
    });
  const listArchives = (source: ConfigurationSource) =>
    source.archives.map(({ path, stream: name, configurationKnown }) => [
      relativePathOf(path),
      name,
      configurationKnown,
    ]);
  const listWarnings = ({ configurations }: ConfigurationSource) =>
    configurations.flatMap((each) => each.warnings ?? []);

  /** Creates a set in which each stream has a configuration, one consumer and data. */
  async function createTestSet(...streams: string[]): Promise<string> {
    const set = await startSampleSet(temp('backups'), streams);
    for (const name of streams) {
      await set.writeConfiguration(name, { name, subjects: [`${name}.>`] }, [
        { durable_name: 'NEW', ack_policy: 'none' },
      ]);
      await writeStreamData(set, name);
    }
    return await set.finish(buildManifestContent(streams));
  }

  it('reads a flat folder with ambiguous or escaped stream and consumer names', async () => {
    write('f/stream_A.json', streamConfig('A'));
    write('f/stream_A_consumer_B.json', streamConfig('A_consumer_B'));
    write('f/stream_A_consumer_C.json', consumerConfig('C'));
    write('f/stream_A_consumer_B_consumer_D.json', consumerConfig('D'));
    write('f/stream_a%3Ab.json', streamConfig('a:b'));
    write('f/stream_a%3Ab_consumer_x%3Fy.json', consumerConfig('x?y'));
    write('f/notes.md', 'ours');
    write('f/tsconfig.json', '{ // comments\n }');
    write('f/plain.json', streamConfig('PLAIN'));
    const source = await readConfigurations(temp('f'));
    assert.equal(source.kind, 'configurationFolder');
    assert.deepEqual(listConfigurations(source), [
      'plain A',
      'plain A/C',
      'plain A_consumer_B',
      'plain A_consumer_B/D',
      'plain PLAIN',
      'plain a:b',
      'plain a:b/x?y',
    ]);
    assert.deepEqual([listProblems(source), listWarnings(source), listArchives(source)], [[], [], []]);
  });

  it('reads a single file, and takes the stream of a consumer from the adjacent stream file', async () => {
    write('f/stream_A.json', streamConfig('A'));
    write('f/stream_A_consumer_C.json', consumerConfig('C'));
    const singleSource = await readConfigurations(temp('f/stream_A.json'));
    assert.deepEqual([singleSource.kind, ...listConfigurations(singleSource)], ['file', 'plain A']);
    assert.deepEqual(listConfigurations(await readConfigurations(temp('f/stream_A_consumer_C.json'))), ['plain A/C']);
    write('g/backup.json', { config: streamConfig('G'), state: {} });
    assert.deepEqual(listConfigurations(await readConfigurations(temp('g/backup.json'))), ['backupJson G']);
    write('stream_T.tgz', archiveBytes);
    assert.deepEqual(listArchives(await readConfigurations(temp('stream_T.tgz'))), [['stream_T.tgz', 'T', false]]);
  });

  it('accepts JSON whose only identifying field is name as a stream only if the file is named stream_*.json', async () => {
    const other = { name: 'site', description: 'Our web site' };
    write('p/site.json', other);
    write('p/stream_site.json', { ...other, name: 'S' });
    write('p/stream_T.json', { name: 'T' });
    assert.deepEqual(listConfigurations(await readConfigurations(temp('p'))), ['plain S', 'plain T']);
    const singleFileSource = await readConfigurations(temp('p/site.json'));
    assert.deepEqual(
      [listConfigurations(singleFileSource), listProblems(singleFileSource)],
      [[], [['p/site.json', 1, 'notABackup']]],
    );
    assert.match(singleFileSource.problems[0]?.error.message ?? '', /stream_site\.json/);
  });

  it('treats a null in backup.json as an absent field', async () => {
    write('n/backup.json', { config: streamConfig('N', { mirror: null, placement: null }), state: {} });
    for (const path of ['n', 'n/backup.json']) {
      const { configurations } = await readConfigurations(temp(path));
      assert.deepEqual(
        configurations.map(({ config }) => config),
        [streamConfig('N')],
      );
    }
  });

  it('reads a folder written by the old `nats backup`, including its subfolders', async () => {
    write('old/stream_A.json', buildEnvelope('stream', streamConfig('A')));
    write('old/stream_B.json', buildEnvelope('stream', streamConfig('B')));
    const inner = { name: 'C', stream: 'A', config: consumerConfig('C') };
    write('old/stream_A_consumer_C.json', buildEnvelope('consumer', inner));
    write('old/stream_template_T.json', buildEnvelope('stream_template', { name: 'T' }));
    write('old/backup.json', { config: streamConfig('B', { max_age: 0 }), state: {} });
    write('old/stream.tar.s2', archiveBytes);
    write('old/stream_A.tgz', Buffer.from('1f8b0800', 'hex'));
    write('old/below/stream_D.json', buildEnvelope('stream', streamConfig('D')));
    const source = await readConfigurations(temp('old'));
    assert.equal(source.kind, 'configurationFolder');
    assert.deepEqual(listConfigurations(source), ['envelope A', 'envelope A/C', 'envelope B', 'envelope D']);
    assert.deepEqual(listProblems(source), [['old/stream_template_T.json', 1, 'notSupported']]);
    assert.deepEqual([listArchives(source), listWarnings(source)], [[], []]);
  });

  it('reads a stream folder, an account folder, and a folder that contains them', async () => {
    write('x/acc/A/backup.json', { config: streamConfig('A'), state: {} });
    write('x/acc/A/stream.tar.s2', archiveBytes);
    write('x/acc/B/backup.json', '');
    write('x/acc/B/stream.tar.s2', archiveBytes);
    mkdirSync(temp('x/acc/EMPTY'));
    write('x/lone/stream_L.tgz', archiveBytes);
    write('x/lone/stream_not.tgz', 'text');
    const singleSource = await readConfigurations(temp('x/acc/A'));
    assert.deepEqual([singleSource.kind, ...listConfigurations(singleSource)], ['streamFolder', 'backupJson A']);
    assert.deepEqual(listArchives(singleSource), [['x/acc/A/stream.tar.s2', 'A', true]]);
    const account = await readConfigurations(temp('x/acc'));
    assert.deepEqual([account.kind, ...listConfigurations(account)], ['accountFolder', 'backupJson A']);
    assert.deepEqual(listProblems(account), [['x/acc/B/backup.json', undefined, 'archiveDamaged']]);
    write('x/config/stream_C.json', streamConfig('C'));
    const all = await readConfigurations(temp('x'));
    assert.deepEqual([all.kind, ...listConfigurations(all)], ['configurationFolder', 'backupJson A', 'plain C']);
    assert.deepEqual(listArchives(all), [
      ['x/acc/A/stream.tar.s2', 'A', true],
      ['x/acc/B/stream.tar.s2', 'B', false],
      ['x/lone/stream_L.tgz', 'L', false],
    ]);
  });

  it('reads a set from its folder or from any path inside it', async () => {
    const path = await createTestSet('A', 'B');
    const all = ['plain A', 'plain A/NEW', 'plain B', 'plain B/NEW'];
    for (const at of [path, join(path, 'config'), join(path, 'data')]) {
      const source = await readConfigurations(at);
      assert.deepEqual([source.kind, source.path, source.context], ['set', path, 'local']);
      assert.deepEqual([listConfigurations(source), listProblems(source), listWarnings(source)], [all, [], []]);
    }
    const singleSource = await readConfigurations(join(path, 'data', 'A'));
    assert.deepEqual(
      [singleSource.kind, ...listConfigurations(singleSource)],
      ['streamFolder', 'plain A', 'plain A/NEW'],
    );
    const file = await readConfigurations(join(path, 'config', 'stream_B_consumer_NEW.json'));
    assert.deepEqual(listConfigurations(file), ['plain B/NEW']);
  });

  it('reads backup.json if a set has no configuration file, and adds consumers that only the manifest lists', async () => {
    const set = await startSampleSet(temp('backups'), ['A']);
    await writeStreamData(set, 'A');
    const [entry] = buildManifestContent(['A']).streams;
    assert.ok(entry);
    const sequencePair = { consumer: 1n, stream: 1n };
    const position = { delivered: sequencePair, ackFloor: sequencePair, ackPending: 0, redelivered: 0 };
    // A consumer without a durable name is ephemeral, so its configuration is not kept.
    const missing = ['LEFT', ''].map((durable) => ({
      name: durable || 'EPHEMERAL',
      config: { ...consumerConfig(durable), durable_name: durable },
      position,
    }));
    const path = await set.finish({
      ...buildManifestContent(['A']),
      streams: [{ ...entry, missingConsumers: missing }],
    });
    const source = await readConfigurations(path);
    assert.deepEqual(listConfigurations(source), ['backupJson A', 'manifest A/LEFT']);
    assert.equal(source.archives.length, 1);
    assert.deepEqual(listConfigurations(await readConfigurations(join(path, 'data', 'A'))), listConfigurations(source));
  });

  it('reports modified, missing and added files of a set, and reads it even if its manifest is damaged', async () => {
    const path = await createTestSet('A', 'B');
    writeFileSync(join(path, 'config', 'stream_A.json'), JSON.stringify(streamConfig('A', { max_msgs: 5 })));
    writeFileSync(join(path, 'config', 'stream_C.json'), JSON.stringify(streamConfig('C')));
    rmSync(join(path, 'config', 'stream_B_consumer_NEW.json'));
    const source = await readConfigurations(path);
    assert.deepEqual(listConfigurations(source), ['plain A', 'plain A/NEW', 'plain B', 'plain C']);
    assert.deepEqual(listProblems(source), [
      [relativePathOf(join(path, 'config', 'stream_B_consumer_NEW.json')), undefined, 'fileAccess'],
    ]);
    const [changed, added] = listWarnings(source);
    assert.match(changed ?? '', /stream_A\.json has changed since the backup/);
    assert.match(added ?? '', /stream_C\.json is not listed in the manifest/);
    writeFileSync(join(path, 'manifest.json'), '{"kind":"jetstream-backup-set"');
    const damaged = await readConfigurations(path);
    assert.deepEqual(listConfigurations(damaged), listConfigurations(source));
    assert.deepEqual(listProblems(damaged), [
      [relativePathOf(join(path, 'manifest.json')), undefined, 'archiveDamaged'],
    ]);
  });

  if (process.platform !== 'win32') {
    it('does not follow a symlink out of a set', async () => {
      const path = await createTestSet('A', 'B');
      write('elsewhere/stream_A.json', streamConfig('A'));
      rmSync(join(path, 'config', 'stream_A.json'));
      symlinkSync(temp('elsewhere', 'stream_A.json'), join(path, 'config', 'stream_A.json'));
      const linkProblem = [relativePathOf(join(path, 'config', 'stream_A.json')), undefined, 'archiveMismatch'];
      const source = await readConfigurations(path);
      assert.ok(listConfigurations(source).includes('plain B'));
      assert.deepEqual(listProblems(source)[0], linkProblem);
      assert.deepEqual(listProblems(await readConfigurations(join(path, 'config', 'stream_A.json'))), [linkProblem]);
      renameSync(join(path, 'config'), temp('away'));
      symlinkSync(temp('away'), join(path, 'config'));
      const codes = (await readConfigurations(path)).problems.map(({ error }) => error.code);
      assert.deepEqual([...new Set(codes)], ['archiveMismatch']);
    });
  }

  it('reports the location of each invalid file and still reads the valid files', async () => {
    write('f/stream_A.json', streamConfig('A'));
    write('f/stream_BOM.json', `\uFEFF${JSON.stringify(streamConfig('BOM'))}`);
    write('f/stream_UTF16.json', Buffer.from(`\uFEFF${JSON.stringify(streamConfig('U'))}`, 'utf16le'));
    write('f/stream_BYTES.json', Buffer.from('7b226e616d65223a22ff227d', 'hex'));
    write('f/stream_NUL.json', '{"name":\n"A\0"}');
    write('f/stream_TEXT.json', '{\n"name":');
    write('f/stream_YAML.json', 'name: YAML\n');
    write('f/stream_APP.json', { name: 'app', version: '1.0.0' });
    write('f/stream_DOTS.json', streamConfig('../DOTS'));
    write('f/stream_LARGE.json', streamConfig('LARGE', { description: 'x'.repeat(1024 * 1024) }));
    write('f/stream_LOST_consumer_X.json', consumerConfig('X'));
    write('f/stream_TEXT_consumer_Y.json', consumerConfig('Y'));
    write('f/stream_EMPTY.json', '');
    mkdirSync(temp('f/stream_FOLDER.json'));
    const source = await readConfigurations(temp('f'));
    assert.deepEqual(listConfigurations(source), ['plain A', 'plain BOM', 'plain U']);
    assert.deepEqual(listProblems(source), [
      ['f/stream_APP.json', 1, 'notABackup'],
      ['f/stream_BYTES.json', undefined, 'notABackup'],
      ['f/stream_DOTS.json', 1, 'notABackup'],
      ['f/stream_EMPTY.json', undefined, 'notABackup'],
      ['f/stream_LARGE.json', undefined, 'limitExceeded'],
      ['f/stream_NUL.json', undefined, 'notABackup'],
      ['f/stream_TEXT.json', 2, 'notABackup'],
      ['f/stream_YAML.json', 1, 'notABackup'],
      ['f/stream_LOST_consumer_X.json', 1, 'notABackup'],
      ['f/stream_TEXT_consumer_Y.json', 1, 'notABackup'],
    ]);
    const message = (name: string) => source.problems.find(({ file }) => file.endsWith(name))?.error.message ?? '';
    assert.match(
      message('stream_LOST_consumer_X.json'),
      /"X", but its stream is unknown: its folder has no stream file such as stream_LOST\.json/,
    );
    assert.match(message('stream_TEXT_consumer_Y.json'), /the stream file stream_TEXT\.json cannot be used/);
    assert.match(message('stream_BYTES.json'), /not valid UTF-8/);
    assert.match(message('stream_LARGE.json'), /1\.0 MiB/);
  });

  for (const [mistake, text, expected] of [
    ['a trailing comma', '{ "name": "A", "subjects": ["a"], }', ['plain A/X']],
    ['an unterminated name', '{ "subjects": ["a"],\n"name": "A,\n}', []],
    ['a name that is really its origin', '{ "name": "A", "max_age": 0, "mirror": "name": "B" } }', []],
    ['an invalid name', '{ "name": "A.B", "subjects": ["a"] }', []],
  ] as const) {
    it(`${expected.length > 0 ? 'reads' : 'omits'} the consumers of a stream file with ${mistake}`, async () => {
      write('f/stream_A.json', text);
      write('f/stream_A_consumer_X.json', consumerConfig('X'));
      const source = await readConfigurations(temp('f'));
      assert.deepEqual(listConfigurations(source), expected);
      assert.equal(source.problems.length, 2 - expected.length);
    });
  }

  it('rejects two files that define the same stream or consumer, and names both in the error', async () => {
    write('f/stream_A.json', '{\n"name": "A"}');
    write('f/stream_B.json', '{\n"name": "A"}');
    write('f/stream_C.json', streamConfig('C'));
    write('f/stream_C_consumer_D.json', consumerConfig('D'));
    write('f/stream_C_consumer_E.json', '{"ack_policy":"none",\n"durable_name":"D"}');
    const source = await readConfigurations(temp('f'));
    assert.deepEqual(listConfigurations(source), ['plain C']);
    assert.deepEqual(listProblems(source), [
      ['f/stream_B.json', 2, 'notABackup'],
      ['f/stream_C_consumer_E.json', 2, 'notABackup'],
    ]);
    assert.ok(source.problems[0]?.error.message.includes(temp('f/stream_A.json')));
  });

  it('merges identical configurations from two folders, and rejects both if they differ', async () => {
    write('x/1/stream_A.json', streamConfig('A'));
    write('x/2/stream_A.json', streamConfig('A'));
    write('x/1/stream_B.json', streamConfig('B'));
    write('x/2/stream_B.json', streamConfig('B', { max_msgs: 1 }));
    const source = await readConfigurations(temp('x'));
    assert.deepEqual(listConfigurations(source), ['plain A']);
    assert.deepEqual(listProblems(source), [['x/2/stream_B.json', 1, 'notABackup']]);
  });

  it('rejects a folder with several sets, or with a set and configuration files, and names the sets', async () => {
    const first = await createTestSet('A');
    const context = dirname(first);
    assert.deepEqual(listConfigurations(await readConfigurations(context)), ['plain A', 'plain A/NEW']);
    write(relativePathOf(join(context, 'config', 'stream_B.json')), streamConfig('B'));
    const assertRejected = (message: RegExp) =>
      assert.rejects(readConfigurations(context), { code: 'notABackup', message });
    await assertRejected(/contains a backup set \(2026-11-23T12-00-00Z\) and other configuration files\. Choose/);
    rmSync(join(context, 'config'), { recursive: true });
    renameSync(first, join(context, '2026-11-22T12-00-00Z'));
    await createTestSet('A', 'B');
    await assertRejected(/contains 2 backup sets \(2026-11-23T12-00-00Z, 2026-11-22T12-00-00Z\)\. Choose/);
  });

  describe('with a backup location below the folder', () => {
    const readRepository = () => readConfigurations(temp('repo'));
    async function addLocation(location: string) {
      const context = temp('repo', location, 'prod');
      cpSync(await createTestSet('A'), join(context, '2026-11-23T12-00-00Z'), { recursive: true });
      cpSync(join(context, '2026-11-23T12-00-00Z'), join(context, 'renamed'), { recursive: true });
      write(relativePathOf(join(context, 'config', 'stream_EXPORTED.json')), streamConfig('EXPORTED'));
      const overwritten = join(context, 'overwritten', '2026-11-24T12-00-00Z', 'backup.json');
      write(relativePathOf(overwritten), { config: streamConfig('KV_B'), state: {} });
    }

    it('ignores its sets, exports and overwritten values, but no other file in it', async () => {
      await addLocation('backups');
      write('repo/own.json', streamConfig('OWN'));
      write('repo/backups/prod/stray.json', streamConfig('STRAY'));
      write('repo/backups/team/config/stream_TEAM.json', streamConfig('TEAM'));
      assert.deepEqual(listConfigurations(await readRepository()), ['plain OWN', 'plain STRAY', 'plain TEAM']);
    });

    it('does not use a set instead of an invalid file', async () => {
      await addLocation('backups');
      write('repo/stream_OWN.json', '{');
      const source = await readRepository();
      assert.deepEqual([listConfigurations(source), source.problems.length], [[], 1]);
    });

    it('keeps the config folders if the folder itself is the location', async () => {
      await addLocation('.');
      await assert.rejects(readRepository(), /contains 2 backup sets .* and other configuration files/);
      write('repo/own.json', streamConfig('OWN'));
      assert.deepEqual(listConfigurations(await readRepository()), ['plain EXPORTED', 'plain OWN']);
    });
  });

  it('warns if a file name does not match the stream or consumer in the file', async () => {
    write('f/stream_A.json', '{\n"name": "B"}');
    write('f/stream_A_consumer_C.json', consumerConfig('D'));
    const source = await readConfigurations(temp('f'));
    assert.deepEqual(listConfigurations(source), ['plain B', 'plain B/D']);
    const [first, second] = listWarnings(source);
    assert.match(first ?? '', /stream_A\.json, line 2, defines stream B, which does not match the file name/);
    assert.match(
      second ?? '',
      /stream_A_consumer_C\.json, line 1, defines consumer D, which does not match the file name/,
    );
  });

  it('rejects a folder that is missing or has no configuration', async () => {
    mkdirSync(temp('empty'));
    await assert.rejects(readConfigurations(temp('empty')), { code: 'notABackup', message: /the folder is empty/ });
    write('other/readme.md', '');
    await assert.rejects(readConfigurations(temp('other')), {
      code: 'notABackup',
      message: /contain no stream_\*\.json files or stream backups/,
    });
    await assert.rejects(readConfigurations(temp('gone')), { code: 'fileAccess' });
  });
});
