import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { cpSync, mkdirSync, readdirSync, rmSync, statSync, symlinkSync, truncateSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { readConfigurations } from '../../../src/engine/backupSet/sources/readConfigurations';
import { restore } from '../../../src/engine/jobs/restore/restore';
import { verifyBackup } from '../../../src/engine/jobs/sets/verify/verify';
import { createBackup } from '../../support/disk/backupSetFixtures';
import { useSuiteTempDir, useTempDir } from '../../support/disk/tempDir';
import { finishRun } from '../../support/engine/engineRun';
import { planReplace, runReplace } from '../../support/engine/replaceRun';
import { runNatsCliOrThrow } from '../../support/servers/natsCli';
import { startNatsServer, type NatsServer } from '../../support/servers/natsServer';
import { natsServerVersions } from '../../support/servers/tools';
import { createSampleStreams, deleteStream, readStream } from '../../support/streams/sampleStreams';

describe('a backup that was packed with tar', () => {
  const shared = useSuiteTempDir();
  const temp = useTempDir();
  const signal = new AbortController().signal;
  const originalTmpdir = process.env['TMPDIR'];
  let server: NatsServer;
  let set: string;
  before(async () => {
    server = await startNatsServer({ version: natsServerVersions.at(-1) ?? '' });
    await createSampleStreams(server.url);
    set = await createBackup(server.url, 'test', shared('backups'));
  });
  beforeEach(() => {
    mkdirSync(temp('tmp'));
    process.env['TMPDIR'] = temp('tmp');
  });
  afterEach(() => {
    if (originalTmpdir === undefined) delete process.env['TMPDIR'];
    else process.env['TMPDIR'] = originalTmpdir;
  });
  after(() => server.stop());

  const listCopies = () => readdirSync(temp('tmp')).filter((name) => name.includes('unpacked'));
  const verify = async (source: string) =>
    (await finishRun((ctx) => verifyBackup({ source, parallel: 2 }, ctx), signal)).result;
  const planFrom = (source: string, extra: Parameters<typeof planReplace>[3] = {}) =>
    planReplace(server.url, 'ORDERS', { source, safetyFolder: temp('safety') }, { streams: ['ORDERS'], ...extra });

  function pack(parent: string, name: string, flags = 'czf'): string {
    execFileSync('tar', [flags, temp('backup.tgz'), '-C', parent, name]);
    return temp('backup.tgz');
  }

  it('verifies a set, its contents or its location, and removes the temporary copy', async () => {
    const layouts = [
      [dirname(set), basename(set)],
      [set, '.'],
      [shared(), 'backups', 'cf'],
    ] as const;
    for (const [parent, name, flags] of layouts) {
      const result = await verify(pack(parent, name, flags));
      assert.deepEqual([result.whole, result.source, result.archives.length], [true, temp('backup.tgz'), 3]);
      assert.deepEqual(listCopies(), []);
    }
  });

  it('replaces a stream from a set, and keeps the copy until the last plan has run', async () => {
    const original = await readStream(server.url, 'ORDERS');
    const source = pack(dirname(set), basename(set));
    const replace = await planFrom(source);
    const other = await planFrom(source, { streams: ['EVENTS'], existing: 'skip' });
    assert.equal((await readConfigurations(source)).kind, 'set');
    assert.equal((await runReplace(other)).outcome, 'skipped');
    assert.equal(listCopies().length, 1);
    assert.equal((await runReplace(replace)).replaced?.now, 'replaced');
    assert.deepEqual(await readStream(server.url, 'ORDERS'), original);
    assert.deepEqual(listCopies(), []);
  });

  it('restores a stream folder of the NATS CLI', async () => {
    const original = await readStream(server.url, 'ORDERS');
    await runNatsCliOrThrow(['--server', server.url, 'stream', 'backup', 'ORDERS', temp('orders')]);
    const source = pack(temp(), 'orders');
    await deleteStream(server.url, 'ORDERS');
    assert.equal((await runReplace(await planFrom(source))).outcome, 'restored');
    assert.deepEqual([await readStream(server.url, 'ORDERS'), listCopies()], [original, []]);
  });

  it('deletes no stream if the copy was removed after the plan was created @quick', async () => {
    const { request, plan } = await planFrom(pack(set, '.'));
    rmSync(temp('tmp', listCopies()[0] ?? ''), { recursive: true });
    await assert.rejects(
      finishRun((ctx) => restore(request, plan, ctx), signal),
      { code: 'changedMeanwhile' },
    );
    assert.ok((await readStream(server.url, 'ORDERS')).messages.length > 0);
  });

  it('reports damage inside the set under the name of the packed file', async () => {
    cpSync(set, temp('copy'), { recursive: true });
    writeFileSync(temp('copy', 'config', 'stream_ORDERS.json'), '{}');
    const { whole, problems } = await verify(pack(temp(), 'copy'));
    assert.deepEqual([whole, problems.map(({ file }) => file)], [false, ['copy/config/stream_ORDERS.json']]);
    assert.ok(problems[0]?.message.startsWith(join(temp('backup.tgz'), 'copy')), problems[0]?.message);
  });

  it('reports a set without its manifest as damaged, as for the folder', async () => {
    cpSync(set, temp('copy'), { recursive: true });
    rmSync(temp('copy', 'manifest.json'));
    rmSync(temp('copy', 'data', 'EVENTS'), { recursive: true });
    for (const [parent, name] of [
      [temp(), 'copy'],
      [temp('copy'), '.'],
    ] as const) {
      const { whole, problems } = await verify(pack(parent, name));
      assert.deepEqual([whole, problems.map(({ code }) => code)], [false, ['archiveDamaged']]);
      assert.match(problems[0]?.message ?? '', /manifest\.json is missing/);
    }
  });

  it('rejects a backup that contains a symbolic link, but not a link next to the backup', async () => {
    cpSync(join(set, 'data', 'ORDERS'), temp('account', 'ORDERS'), { recursive: true });
    symlinkSync(join(set, 'data', 'EVENTS'), temp('account', 'EVENTS'));
    const rejection = { code: 'notABackup', message: /symbolic link or special file \(account.EVENTS\)/ };
    await assert.rejects(verify(pack(temp(), 'account')), rejection);
    assert.equal((await verify(pack(temp(), 'account', 'czhf'))).archives.length, 2);
    cpSync(set, temp('context', 'copy'), { recursive: true });
    symlinkSync('copy', temp('context', 'latest'));
    assert.equal((await verify(pack(temp(), 'context'))).whole, true);
    assert.deepEqual((await readConfigurations(temp('backup.tgz'))).problems, []);
  });

  it('reports a symbolic link among configuration files', async () => {
    cpSync(join(set, 'config'), temp('files'), { recursive: true });
    symlinkSync(temp('elsewhere.json'), temp('files', 'stream_PAY.json'));
    const { problems } = await readConfigurations(pack(temp(), 'files'));
    assert.deepEqual(
      problems.map(({ file }) => basename(file)),
      ['stream_PAY.json'],
    );
  });

  it("rejects a context's folder with a set and configuration files as ambiguous, as for the folder", async () => {
    cpSync(set, temp('context', basename(set)), { recursive: true });
    cpSync(join(set, 'config'), temp('context', 'config'), { recursive: true });
    for (const source of [temp('context'), pack(temp(), 'context')]) {
      await assert.rejects(
        readConfigurations(source),
        ({ message }: Error) => message.startsWith(source) && message.includes('and other configuration files'),
      );
    }
  });

  it('reports a truncated file as damaged, even if only its checksum is missing', async () => {
    const source = pack(set, '.');
    for (const size of [statSync(source).size - 4, 200]) {
      truncateSync(source, size);
      const { whole, problems } = await verify(source);
      assert.deepEqual([whole, problems[0]?.code, listCopies()], [false, 'archiveTruncated', []]);
    }
  });

  it('does not call a file with several backups or none damaged', async () => {
    for (const name of ['a', 'b']) cpSync(set, temp('both', name), { recursive: true });
    await assert.rejects(verify(pack(temp(), 'both')), {
      code: 'notABackup',
      message: /contains 2 backups \(both.a, both.b\)/,
    });
    writeFileSync(temp('notes.txt'), 'text');
    await assert.rejects(verify(pack(temp(), 'notes.txt')), {
      code: 'notABackup',
      message: /does not contain a backup/,
    });
    assert.deepEqual(listCopies(), []);
  });
});
