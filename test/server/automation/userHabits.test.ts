import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { existsSync, mkdirSync, readdirSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { promisify } from 'node:util';
import { toolFile, useTool } from '../../support/engine/useTool';
import { startNatsServer, type NatsServer } from '../../support/servers/natsServer';
import { natsCliPath, natsServerPath, natsServerVersions } from '../../support/servers/tools';
import { writeContextFiles } from '../../support/vscode/contextFiles';

const config = `accounts {
  A { jetstream: enabled, users: [{ user: ann, password: secret-of-ann }] }
  B { jetstream: enabled, users: [{ user: bob, password: secret-of-bob }] }
}`;

describe('the command-line tool with the habits of the NATS CLI and restic', () => {
  const { folder, env, run, runWithJson } = useTool();
  let server: NatsServer;
  const execute = async (program: string, ...args: string[]) =>
    (await promisify(execFile)(program, args, { cwd: folder(), env })).stdout;
  const nats = (line: string) => execute(natsCliPath(), ...line.split(' '));
  const deleteStreams = () => Promise.all(['ORDERS', 'LOGS'].map((name) => nats(`stream rm ${name} -f`)));
  const listStreams = async () => (await nats('stream ls --names')).trim().split('\n');

  beforeEach(async () => {
    server = await startNatsServer({ version: natsServerVersions.at(-1) ?? '', config });
    writeContextFiles(folder(), { prod: { url: server.url, user: 'ann', password: 'secret-of-ann' } });
    env['NATS_CONTEXT'] = 'prod';
    for (const name of ['ORDERS', 'LOGS']) await nats(`stream add ${name} --subjects ${name} --defaults`);
    await nats('request ORDERS first');
  });
  afterEach(() => server.stop());

  it('warns of ignored credentials in the plan, the result and the JSON, even with -q', async () => {
    await run(0, 'backup');
    await deleteStreams();
    Object.assign(env, { NATS_USER: 'bob', NATS_PASSWORD: 'secret-of-bob' });
    const { out, log } = await run(0, 'restore', '-q', '--yes');
    assert.ok(out.includes(`at 127.0.0.1:${server.port} as user ann`), out);
    assert.equal(out.match(/^Warning: NATS_USER and NATS_PASSWORD are ignored/gm)?.length, 2, out);
    assert.doesNotMatch(out + log, /secret-of/);
    assert.match((await run(0, 'backup', '-q', '--json')).out, /"warnings": ?\[\s*"NATS_USER and/);
  });

  it('repairs despite ignored credentials only with --context', async () => {
    await run(0, 'backup');
    await deleteStreams();
    Object.assign(env, { NATS_USER: 'bob', NATS_PASSWORD: 'secret-of-bob' });
    assert.match((await run(2, 'repair', '--yes')).log, /are ignored.*pass --context prod/);
    assert.match((await run(0, 'repair', '--yes', '--context=prod')).out, /as user ann[^]*Warning: NATS_USER/);
  });

  it("explains restic's --password-file", async () => {
    writeContextFiles(folder(), { prod: { url: `nats://ann:secret-of-ann@127.0.0.1:${server.port}` } });
    assert.match((await run(0, 'backup', '--password-file=restic.txt')).out, /is ignored.*use --recipient/);
  });

  it('reports a selection that matches nothing, even with --quiet', async () => {
    for (const command of ['backup', 'export', 'apply']) {
      const { out } = await run(0, command, '--quiet', '--stream=*S', '--stream=X*', '--exclude=LOGS,AUDIT');
      assert.match(out, /use --exclude LOGS --exclude AUDIT[^]*X\* selects no stream[^]*AUDIT matches no stream/);
    }
    for (const args of [['repair'], ['restore', '--existing=skip']])
      assert.match((await run(0, ...args, '-q', '--exclude=LOG')).out, /--exclude LOG matches no stream/);
    assert.doesNotMatch((await run(0, 'backup', '--exclude=LOGS')).out, /Warning/);
  });

  it('warns of an exclusion that matches nothing in a drill, a status and a resolution', async () => {
    await run(0, 'backup');
    await nats('backup account of-cli --force');
    const drill = ['drill', '--server-binary', natsServerPath(server.version)];
    for (const args of [drill, [...drill, 'of-cli'], ['status']]) {
      const { log } = await run(0, ...args, '--exclude=LOG', '--exclude=LOGS');
      assert.deepEqual(
        log.match(/--exclude \S+ matches no stream/g),
        ['--exclude LOG matches no stream'],
        args.join(' '),
      );
    }
    const { log } = await run(1, 'restore', '--resolve=finish', '--exclude=LOG');
    assert.match(log, /--exclude LOG matches no stream with an unfinished operation/);
  });

  it('ignores folders and a manifest that cannot belong to a backup of the NATS CLI', async () => {
    await nats('stream add data --subjects data --defaults');
    await nats('backup account of-cli --force');
    for (const name of ['New folder', 'config']) mkdirSync(folder('of-cli', name));
    writeFileSync(folder('of-cli', 'config', 'nats.conf'), 'jetstream {}');
    writeFileSync(folder('of-cli', 'manifest.json'), '["ORDERS", "LOGS", "data"]');
    await deleteStreams();
    await nats('stream rm data -f');
    await run(0, 'restore', 'of-cli', '--yes');
    assert.deepEqual(await listStreams(), ['LOGS', 'ORDERS', 'data']);
    rmSync(folder('of-cli', 'config'), { recursive: true });
    await run(0, 'verify', 'of-cli');
    await run(0, 'apply', 'of-cli', '--dry-run');
    mkdirSync(folder('of-cli', 'CACHE'));
    assert.match((await run(4, 'verify', 'of-cli')).out, /CACHE is empty/);
    await run(0, 'export', '--directory', 'of-cli');
  });

  it('reports the damaged manifest of a renamed set that also contains a backup of the NATS CLI', async () => {
    const { out } = await run(0, 'backup', '--json');
    renameSync((JSON.parse(out) as { result: { directory: string } }).result.directory, folder('kept'));
    await nats('backup stream LOGS kept/LOGS');
    writeFileSync(folder('kept', 'manifest.json'), '[]');
    assert.match((await run(4, 'verify', 'kept')).out, /manifest\.json/);
  });

  it('spells out --keep-deleted, and warns if it is under a day', async () => {
    await run(0, 'backup');
    const prune = async (age: string) => (await run(0, 'prune', '-qy', '--keep-last=1', '--keep-deleted', age)).out;
    assert.match(await prune('6m'), /^Warning: --keep-deleted 6m is 6 minutes\..*six months is 180d/m);
    assert.match(await prune('180d'), /^--keep-deleted 180d is 180 days\.$/m);
  });

  it('creates no folder that is named like a remote location, but uses an existing one', async function () {
    if (process.platform === 'win32') this.skip();
    const before = readdirSync(folder());
    for (const location of [
      'user@host:/srv/backups',
      'sftp:user@host:/srv',
      'rclone:remote:nats',
      'gs:bucket:/path',
      'azure:container:/path',
      'swift:container:/path',
      'nas:/srv',
      '[::1]:/x',
    ])
      assert.match((await run(2, 'backup', '--directory', location)).log, /not created.*s3:\/\/.*rsync.*manual/);
    assert.match((await run(2, 'copy', 'set', 'user@host:/srv')).log, /not created/);
    assert.deepEqual(readdirSync(folder()), before);
    for (const location of ['./nas:/srv', 'nightly-02:30'])
      assert.doesNotMatch((await run(0, 'backup', '--directory', location)).out, /Warning/);
    mkdirSync(folder('gs:bucket:'));
    for (const location of ['nas:/srv', 'gs:bucket:/path', 'prod:nightly', 'box:2026/nats'])
      assert.match((await run(0, 'backup', '-q', '--directory', location)).out, /Warning: .* is a local folder/);
  });

  it('lists what a backup would save, and writes nothing', async () => {
    const { out } = await run(0, 'backup', '--dry-run', '--exclude=LOGS', '--metrics-file=metrics');
    assert.match(out, /as user ann\):\n {2}save ORDERS: 1 message, .*\nDry run: 1 stream/);
    assert.match((await run(3, 'backup', '--dry-run', '--stream=LOGS', '--stream=NOPE')).out, /cannot save NOPE/);
    assert.deepEqual(
      ['jetstream-backups', 'metrics'].filter((name) => existsSync(folder(name))),
      [],
    );
  });

  it('shows a local time in UTC, and quotes an invalid one', async () => {
    await run(0, 'backup');
    await deleteStreams();
    env['TZ'] = 'Asia/Tokyo';
    assert.match(
      (await run(0, 'restore', '--dry-run', '--before', '2999/01/01 9:30:00')).out,
      /is 2999-01-01T00:30:00Z/,
    );
    assert.match((await run(2, 'restore', '--before', 'last night')).log, /not "last night"/);
    assert.match((await run(2, 'list', '--as-of', '2999/01/01 9:30')).log, /'2999.01.01 9:30' is[^]*in the future/);
  });

  it("translates the NATS CLI's backup and restore to commands that work together", async () => {
    const runTranslation = async (line: string, ...args: string[]) => {
      const [, ours = ''] = /^ {2}jetstream-backup (.*)/m.exec((await run(2, ...line.split(' '))).log) ?? [];
      await run(0, ...ours.split(' '), ...args);
    };
    await runTranslation('stream backup ORDERS dir');
    await deleteStreams();
    await runTranslation('stream restore dir', '--yes');
    assert.deepEqual(await listStreams(), ['ORDERS']);
  });

  it('connects with unusual contexts that the NATS CLI saves and uses', async () => {
    delete env['NATS_CONTEXT'];
    writeFileSync(folder('password'), 'secret-of-ann');
    const address = `127.0.0.1:${server.port}`;
    const login = '--user ann --password secret-of-ann';
    const contexts = {
      relativePath: `-s ${address} --user ann --password file://password`,
      certificateWithoutKey: `-s ${address} ${login} --tlscert password`,
      tcp: `-s tcp://${address} ${login}`,
      onlyPort: `-s :${server.port} ${login}`,
      mixedCredentials: `-s nats://localhost:${server.port},nats://ann:secret-of-ann@${address} ${login}`,
    };
    for (const [name, options] of Object.entries(contexts)) {
      await nats(`context add ${name} ${options}`);
      assert.match(await nats(`stream ls --names --context ${name}`), /ORDERS/);
      assert.match((await run(0, 'backup', '--dry-run', '--context', name)).out, /save ORDERS/);
    }
  });

  const foreignFiles = {
    'a manifest that is a list': { 'nats/manifest.json': '["ORDERS"]', 'nats/LOGS/manifest.json': 'LOGS 0' },
    'manifests around it': {
      'manifest.json': '{}',
      'data/db.sql': '',
      'config/app.yml': '',
      'app/manifest.json': '[]',
    },
    'files named backup.json': { 'backup.json': '[]', 'nats/backup.json': '{}', 'nats/job/backup.json': '{"id":1}' },
    'logs and reports': { 'errors.txt': '', 'a/msgs/1.blk': '', 'nats/LOGS/stream_info.json': '{}' },
  };
  for (const [title, files] of Object.entries(foreignFiles)) {
    it(`restores a folder and a tarball of the NATS CLI with ${title}`, async () => {
      await nats('account backup all/nats -f');
      for (const [name, text] of Object.entries(files)) {
        mkdirSync(dirname(folder('all', name)), { recursive: true });
        writeFileSync(folder('all', name), text);
      }
      symlinkSync('run-1.log', folder('all', 'nats', 'latest.log'));
      await execute('tar', '-czf', 'all.tgz', '-C', 'all', ...readdirSync(folder('all')).sort());
      for (const source of ['all/nats', 'all.tgz']) {
        await deleteStreams();
        await runWithJson(0, 'restore', source, '--yes');
        assert.deepEqual(await listStreams(), ['LOGS', 'ORDERS']);
      }
    });
  }

  it('prints one short line for each stream on a terminal, and the full log on request', async function () {
    if (process.platform !== 'linux') this.skip();
    const backUp = (flag = '') =>
      execute('script', '-qec', `stty cols 80; '${process.execPath}' '${toolFile}' backup ${flag}`, '/dev/null');
    const screen = await backUp();
    assert.match(screen, /Saved ORDERS: 1 message, \d+ B\r\n[^]*\] 100%[^]*Backed up and verified 2 streams/);
    assert.doesNotMatch(screen, /info:|Received/);
    for (const flag of ['--verbose', '--no-progress']) assert.match(await backUp(flag), /info: Received/);
  });

  it('prints the undo folder of an export once', async () => {
    await run(0, 'export', 'config');
    await nats('stream edit ORDERS --description edited -f');
    const { out, log } = await run(0, 'export', 'config');
    assert.equal((out + log).split(folder('undo')).length, 2, out + log);
  });
});
