import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { cpSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { detectSetChanges } from '../../../src/engine/backupSet/check/detectSetChanges';
import { readConfigurations } from '../../../src/engine/backupSet/sources/readConfigurations';
import { copySet } from '../../../src/engine/jobs/sets/copySet/copySet';
import { verifyBackup } from '../../../src/engine/jobs/sets/verify/verify';
import { createBackup } from '../../support/disk/backupSetFixtures';
import { useSuiteTempDir, useTempDir } from '../../support/disk/tempDir';
import { textEncodings } from '../../support/disk/textEncodings';
import { finishRun, plainSettings, restoreRequest, runRestore } from '../../support/engine/engineRun';
import { startNatsServer, type NatsServer } from '../../support/servers/natsServer';
import { natsServerVersions } from '../../support/servers/tools';
import { createSampleStreams, deleteStream, readStream } from '../../support/streams/sampleStreams';

describe('a backup set that other software has touched', () => {
  const shared = useSuiteTempDir();
  const temp = useTempDir();
  const signal = new AbortController().signal;
  let server: NatsServer;
  let original: string;
  before(async () => {
    server = await startNatsServer({ version: natsServerVersions.at(-1) ?? '' });
    await createSampleStreams(server.url);
    original = await createBackup(server.url, 'test', shared('backups'));
  });
  beforeEach(() => cpSync(original, temp('set'), { recursive: true }));
  after(() => server.stop());

  async function listProblems(source: string): Promise<string[]> {
    const { result } = await finishRun((ctx) => verifyBackup({ source, parallel: 2 }, ctx), signal);
    return [...result.archives.flatMap(({ problems }) => problems), ...result.problems].map(({ message }) => message);
  }

  async function restoreOrders(source: string) {
    const before = await readStream(server.url, 'ORDERS');
    await deleteStream(server.url, 'ORDERS');
    const { result } = await runRestore(restoreRequest(plainSettings(server.url), source, { streams: ['ORDERS'] }));
    assert.deepEqual(await readStream(server.url, 'ORDERS'), before);
    return result.streams[0];
  }

  /** Adds the set to git, and checks it out as Git for Windows does by default. */
  function checkOutWithAutocrlf(): string {
    const git = (...args: string[]) =>
      execFileSync('git', ['-c', 'core.autocrlf=true', ...args], { cwd: temp('set'), stdio: 'pipe' });
    git('init');
    git('add', '--force', '.');
    git('checkout-index', '--all', `--prefix=${temp('clone')}/`);
    return temp('clone');
  }

  it('keeps its line endings in git, and so does its copy', async () => {
    const { directory } = (await finishRun((ctx) => copySet({ source: original, target: temp('to') }, ctx), signal))
      .result;
    rmSync(temp('set'), { recursive: true });
    renameSync(directory, temp('set'));
    assert.doesNotMatch(readFileSync(join(checkOutWithAutocrlf(), 'data', 'ORDERS', 'backup.json'), 'utf8'), /\r/);
  });

  it('is intact, can be copied and restores after git converted its line endings', async () => {
    rmSync(temp('set', '.gitattributes'));
    const set = checkOutWithAutocrlf();
    assert.match(readFileSync(join(set, 'data', 'ORDERS', 'backup.json'), 'utf8'), /\r\n/);
    assert.deepEqual([await listProblems(set), (await detectSetChanges(set)).problems], [[], []]);
    assert.deepEqual(
      (await readConfigurations(set)).configurations.flatMap(({ warnings }) => warnings ?? []),
      [],
    );
    const { result } = await finishRun((ctx) => copySet({ source: set, target: temp('to') }, ctx), signal);
    assert.equal((await restoreOrders(result.directory))?.compared, 'equal');
  });

  it('is intact after its JSON files were saved in different encodings', async () => {
    const encoders = Object.values(textEncodings).slice(1);
    const names = readdirSync(temp('set'), { recursive: true, encoding: 'utf8' }).filter((name) =>
      name.endsWith('.json'),
    );
    for (const [index, name] of names.entries()) {
      const text = readFileSync(temp('set', name), 'utf8').replaceAll('\n', '\r\n');
      writeFileSync(temp('set', name), encoders[index % encoders.length]?.(text) ?? '');
    }
    assert.deepEqual(await listProblems(temp('set')), []);
  });

  it('is damaged if a value changed together with the line endings', async () => {
    for (const name of ['config/stream_ORDERS.json', 'data/EVENTS/backup.json']) {
      const text = readFileSync(temp('set', name), 'utf8');
      writeFileSync(temp('set', name), text.replace('"old"', '"new"').replaceAll('\n', '\r\n'));
    }
    assert.equal((await listProblems(temp('set'))).length, 2);
  });

  it('is intact with the files and folders that file servers add', async () => {
    for (const folder of ['.', 'config', 'data', 'data/ORDERS']) {
      mkdirSync(temp('set', folder, '@eaDir'));
      mkdirSync(temp('set', folder, '.stfolder'));
      for (const name of ['@eaDir/index', '.DS_Store', '._backup.json']) writeFileSync(temp('set', folder, name), '\0');
    }
    assert.deepEqual([await listProblems(temp('set')), (await detectSetChanges(temp('set'))).problems], [[], []]);
  });

  it('names an invalid value in backup.json, or a file name in the wrong case', async () => {
    const folder = temp('orders');
    renameSync(temp('set', 'data', 'ORDERS'), folder);
    const text = readFileSync(join(folder, 'backup.json'), 'utf8');
    writeFileSync(join(folder, 'backup.json'), text.replace('"max_consumers": -1', '"max_consumers": "n/a"'));
    assert.match((await listProblems(folder)).join(), /invalid value for "max_consumers"/);
    writeFileSync(join(folder, 'backup.json'), text.replace(/"first_seq": (\d+)/, '"first_seq": "$1"'));
    assert.match((await listProblems(folder)).join(), /invalid value for "state\.first_seq"/);
    renameSync(join(folder, 'backup.json'), join(folder, 'Backup.JSON'));
    assert.match((await listProblems(folder)).join(), /Backup\.JSON must be named backup\.json/);
  });

  it('restores with an unreadable manifest, and reports that it was not checked against it', async () => {
    writeFileSync(temp('set', 'manifest.json'), '{');
    const restored = await restoreOrders(temp('set'));
    assert.match(restored?.warnings?.join() ?? '', /could not be checked against its manifest/);
    assert.match(restored?.nextSteps?.join() ?? '', /could not be checked against its manifest/);
  });
});
